import { type CidText, pinOf, withRequesters } from '@cluster/interface'
import * as fc from 'fast-check'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { defaultTrackerConfig } from '../../src/tracker/config.ts'
import { FRONT_MAX } from '../../src/tracker/fair-queue.ts'
import { NO_ACCOUNT, NO_FINDINGS, newOperation, type Operation, PLAIN_SHAPE } from '../../src/tracker/operation.ts'
import { OperationQueue } from '../../src/tracker/queue.ts'
import { Site } from '../support/site.ts'

const all = () => true
const ROUTES = ['batch', 'check', 'member', 'search'] as const
const PLAIN = { kind: 'pin', createdAt: 0, isBulk: false, shape: PLAIN_SHAPE, allocations: [] } as const

function newQueue(config = defaultTrackerConfig) {
  let rank = 0
  const queue = new OperationQueue(config.maxPinQueueSize, (operation) => Object.assign(operation, { rank: ++rank }))
  const push = (account: string, fields: Partial<Operation> = {}) => {
    const fresh = newOperation(`cid ${++rank}`, { ...PLAIN, account }, 0, 0)
    const operation = { ...fresh, priority: true, rank, ...fields }
    return { operation, place: queue.push(operation, { isNew: true }) }
  }
  const next = (route: (typeof ROUTES)[number]) => {
    const turn = route === 'batch' ? queue.nextLocal(all) : queue.next(route)
    const operation = turn && queue.take(turn)
    if (operation !== undefined && route === 'check') queue.delete(operation)
    return operation
  }
  return { queue, push, next }
}

describe('the queue', () => {
  it.each(ROUTES)('serves each account once per round in the route %s, whatever the priority', (route) => {
    const { queue, push, next } = newQueue()
    for (let i = 0; i < 15_000; i++) push('big', { route })
    const { operation } = push('old', { route, priority: false })
    push('retrying', { route, findings: { ...NO_FINDINGS, isDeferred: true } })
    push(NO_ACCOUNT, { route })
    for (let i = 0; i < 15_000; i++) push('big', { route })
    expect(queue.whereIs(operation)).toEqual({ queue: 'normal', position: 3 })
    const served = Array.from({ length: 6 }, () => next(route)?.target.account)
    expect(served).toEqual(['big', 'old', 'retrying', NO_ACCOUNT, 'big', 'big'])
  })

  it('packs the pins of many accounts, and serves them round-robin and in order', () => {
    const { queue, push, next } = newQueue()
    const pushed = Array.from({ length: 30_000 }, (_, i) => push(`account ${i % 200}`))
    expect(pushed.filter(({ place }) => place === 'queued').length).toBeLessThanOrEqual(FRONT_MAX)
    expect(pushed.filter(({ operation }) => next('batch')?.cid !== operation.cid)).toEqual([])
    expect([queue.pins, queue.batchable, ...queue.backlogs.map(({ size }) => size)]).toEqual(Array(11).fill(0))
  })

  it('can unpack the pins of all accounts', () => {
    const { queue, push } = newQueue()
    const pushed = Array.from({ length: 12_000 }, (_, i) => push(`account ${i % 3}`))
    for (const { place } of pushed) if (place === 'packed') queue.unpackSome()
    expect([queue.pins, ...queue.backlogs.map(({ size }) => size)]).toEqual([12_000, ...Array(9).fill(0)])
  })

  it('batches the pins of different accounts', () => {
    const { queue, push } = newQueue()
    for (let i = 0; i < 150; i++) push(`account ${i}`)
    const batchSize = () => {
      const turn = queue.nextLocal(all)
      return turn && queue.takeBatch(turn, 100).length
    }
    expect([batchSize(), batchSize()]).toEqual([100, 50])
  })

  it('refuses only the pins of the account whose queue is full', () => {
    const { push } = newQueue({ ...defaultTrackerConfig, maxPinQueueSize: 2 })
    const places = ['big', 'big', 'big', 'small', NO_ACCOUNT].map((account) => push(account).place)
    expect(places).toEqual(['queued', 'queued', 'full', 'queued', 'queued'])
  })

  it('neither loses nor miscounts a pin', async () => {
    const step = fc.record({
      type: fc.constantFrom('push', 'push', 'delete', 'take'),
      account: fc.constantFrom(NO_ACCOUNT, 'a', 'b'),
      route: fc.constantFrom(...ROUTES),
      priority: fc.boolean(),
    })
    const agrees = fc.property(fc.array(step, { maxLength: 80, size: 'max' }), (steps) => {
      const { queue, push, next } = newQueue()
      const model = new Set<Operation | undefined>()
      for (const { type, account, ...fields } of steps) {
        const own = model.values().find((operation) => operation?.target.account === account)
        if (type === 'push') model.add(push(account, fields).operation)
        else if (type === 'take') model.delete(next(fields.route))
        else if (own !== undefined && model.delete(own)) queue.delete(own)
        expect(queue.pins).toBe(model.size)
        for (const route of ROUTES)
          expect(queue.isWaiting(route === 'batch' ? 'local' : route)).toBe(
            model.values().some((operation) => operation?.route === route),
          )
      }
    })
    await fc.assert(agrees)
  })
})

describe('a tracker', () => {
  let site: Site
  beforeEach(async () => {
    site = await Site.start()
  })
  afterEach(() => site.tracker.stop())

  const request = (accounts: string, cids: readonly CidText[]) =>
    site.state.pin(...cids.map((cid) => withRequesters(pinOf(cid), accounts.split(' '), undefined)))
  const startsOf = (cid: CidText) => site.ipfs.fetches.filter((each) => each === cid).length
  let blocks = 0
  /** Lets time pass while every fetch receives a block each second. */
  const trickle = async (seconds: number) => {
    for (let i = 0; i < seconds; i++) {
      for (const report of site.ipfs.onProgress.values()) report?.({ blocks: ++blocks, bytes: blocks })
      await site.pass(1_000)
    }
  }

  it.each([
    ['local content', () => site.local('a'), 300],
    ['content that a member holds', () => site.onMember('a'), 400],
    ['content on the network', () => site.onMember('a', 'none'), 400],
  ])("pins %s from the middle of another account's unretrievable pins", async (_, make, ms) => {
    site.ipfs.lookup = () => new Promise((resolve) => site.clock.schedule(10, resolve))
    const cid = make()
    request('big', site.unretrievable(6_000, 'before'))
    request('small', [cid])
    request('big', site.unretrievable(1_000, 'after'))
    await site.pass(ms, 10)
    expect(site.ipfs.pinned.has(cid)).toBe(true)
  })

  it('asks a slow member about the pins of each account in turn', async () => {
    site.reply = () => new Promise((resolve) => site.clock.schedule(1_000, resolve))
    const cid = site.nowhere('a')
    site.held.set(cid, 'pin')
    request('big', site.unretrievable(300, 'before'))
    await site.pass(200, 10)
    request('small', [cid])
    await site.pass(200, 10)
    request('big', site.unretrievable(300, 'after'))
    await site.pass(2_000, 50)
    expect((await site.tracker.explain(cid)).operation).toMatchObject({ slot: 'member' })
  })

  it.each([
    [10, [10, 5, 3]],
    [1, [1, 1, 0]],
  ])('gives each account a share of %i slots that slow pins occupy', async (concurrentPins, expected) => {
    site.config = { ...defaultTrackerConfig, concurrentPins }
    await site.restart()
    await site.pass(0)
    const accounts = ['a', 'b', 'c'].map((name) => ({ name, cids: site.unretrievable(20, name) }))
    for (const { name, cids } of accounts) {
      request(name, cids)
      await trickle(10)
    }
    expect(accounts.map(({ cids }) => cids.reduce((sum, cid) => sum + startsOf(cid), 0))).toEqual(expected)
  })

  it('keeps to concurrent_pins when many accounts have one pin each', async () => {
    for (const [i, cid] of site.unretrievable(30).entries()) request(`account${i}`, [cid])
    await trickle(10)
    expect(site.ipfs.fetches).toHaveLength(10)
  })

  it('preempts the stalled pins of the account that has the most', async () => {
    request('big', site.unretrievable(500))
    await site.pass(31_000)
    const cid = site.nowhere('takes a minute to find')
    request('small', [cid])
    await site.pass(60_000)
    expect(startsOf(cid)).toBe(1)
  })

  it.each([
    ['first', ['small', 'big small']],
    ['last', ['big', 'small big']],
  ])('queues a shared pin for the account with the shorter queue, which requested it %s', async (_, requesters) => {
    await site.tracker.pause({ untilIdle: false })
    request('big', site.unretrievable(6_000))
    const cid = site.local('a')
    for (const accounts of requesters) request(accounts, [cid])
    expect((await site.tracker.explain(cid)).operation).toMatchObject({ position: 1 })
    expect(site.tracker.pinQueueSize()).toBe(6_001)
  })
})
