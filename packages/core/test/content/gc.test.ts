import { pinOf } from '@cluster/interface'
import { settle } from '@cluster/testkit'
import { afterEach, describe, expect, it } from 'vitest'
import { cidOf } from '../support/cids.ts'
import type { FakeIpfs } from '../support/fake-ipfs.ts'
import { addOptions, collect, file, upload } from '../support/uploads.ts'
import { PEERS, World } from '../support/world.ts'

const a = cidOf('a')
let world: World
afterEach(() => world.stop())

describe('garbage collection', () => {
  it('runs on one peer at a time, and reports failures per peer', async () => {
    world = await World.start(3)
    for (const { ipfs } of world.peers.values()) ipfs.garbage = [{ key: a, error: '' }]
    world.crash(1)
    const results = await world.first.cluster.repoGc()
    expect(results.map(({ peer, keys, error }) => [peer, keys.length, error === '']).sort()).toEqual(
      [
        [PEERS[0], 1, true],
        [PEERS[1], 0, false],
        [PEERS[2], 1, true],
      ].sort(),
    )
    expect(results.find(({ peer }) => peer === PEERS[1])?.peername).toBe('peer1')
  })

  it('reports each peer before and after its turn, and counts only the blocks that were removed', async () => {
    world = await World.start(2)
    const error = 'cannot remove a block'
    for (const { ipfs } of world.peers.values())
      ipfs.garbage = [
        { key: a, error: '' },
        { key: undefined, error },
      ]
    expect((await Array.fromAsync(world.first.cluster.repoGcWithProgress())).flat()).toMatchObject([
      { isDone: false, left: 2 },
      { isDone: true, left: 1, removed: 1, error },
      { isDone: false, left: 1 },
      { isDone: true, left: 0, removed: 1, error },
    ])
  })

  it('lists at most 50,000 blocks per peer and counts the rest, to keep the reply small', async () => {
    world = await World.start(2)
    const fault = { key: undefined, error: 'cannot remove a block' }
    for (const { ipfs } of world.peers.values())
      ipfs.garbage = [...Array.from({ length: 50_002 }, () => ({ key: a, error: '' })), fault]
    for (const { keys, more, error } of await world.first.cluster.repoGc())
      expect([keys.length, more, error]).toEqual([50_000, 3, fault.error])
  })

  it('blocks pinning while it runs', async () => {
    world = await World.start(1)
    const { cluster, ipfs } = world.first
    const collected = Promise.withResolvers<void>()
    ipfs.repoGc = async function* () {
      this.journal.push('gc')
      await collected.promise
      yield { key: a, error: '' }
    }
    const collecting = cluster.repoGc({ local: true })
    await settle()
    await cluster.pin(pinOf(a))
    await settle()
    collected.resolve()
    await collecting
    await settle()
    expect(ipfs.journal.filter((call) => !call.includes('ended'))).toEqual(['gc', `pin ${a}`])
    expect(ipfs.pinned.has(a)).toBe(true)
  })
})

describe('garbage collection during an add', () => {
  /** Starts an add on the only peer. Its upload continues until `end` is called. */
  const longAdd = async () => {
    world = await World.start(1)
    const end = Promise.withResolvers<void>()
    async function* sources() {
      yield file('one', 'one')
      await end.promise
      yield file('two', 'two')
    }
    const { cluster, ipfs } = world.first
    const adding = collect(cluster.add(sources(), addOptions({ wrap: true })))
    await settle()
    return { adding, cluster, ipfs, end: end.resolve }
  }
  const journalOf = (ipfs: FakeIpfs) => ipfs.journal.filter((call) => !call.includes('ended'))

  it('waits until the content is pinned, and blocks the next add', async () => {
    const { adding, cluster, ipfs, end } = await longAdd()
    const collecting = cluster.repoGc({ local: true })
    await settle()
    const next = collect(cluster.add(upload(file('next', 'next')), addOptions()))
    await world.clock.advance(10_000)
    expect([...ipfs.blocks.values()].some((data) => Buffer.from(data).includes('next'))).toBe(false)
    end()
    await settle()
    const root = (await adding).at(-1)?.cid
    expect(await collecting).toMatchObject([{ error: '' }])
    const [{ cid = '' } = {}] = await next
    await settle()
    const calls = [`pin ${root}`, 'gc', `pin ${cid}`]
    expect(journalOf(ipfs).filter((call) => calls.includes(call))).toEqual(calls)
  })

  it('gives up without side effects when the add takes too long', async () => {
    const { adding, cluster, ipfs, end } = await longAdd()
    const collecting = cluster.repoGc({ local: true })
    await settle()
    await world.clock.advance(60_000)
    expect(await collecting).toMatchObject([{ keys: [], error: expect.stringContaining('files are being added') }])
    end()
    await adding
    await settle()
    expect(journalOf(ipfs)).not.toContain('gc')
    expect(ipfs.pinned.size).toBe(1)
  })
})

describe('garbage collection with pins still in flight', () => {
  it('waits indefinitely for an add whose pin is not committed yet', async () => {
    world = await World.start(1)
    const { cluster, ipfs } = world.first
    const committed = Promise.withResolvers<void>()
    world.beforeRetry = () => committed.promise
    const adding = collect(cluster.add(upload(file('one', 'one')), addOptions()))
    await settle()
    expect(ipfs.blocks.size).toBe(1)
    const collecting = cluster.repoGc({ local: true })
    await world.clock.advance(30_000)
    expect(ipfs.journal).toEqual([])
    committed.resolve()
    const [{ cid = '' } = {}] = await adding
    expect(await collecting).toMatchObject([{ error: '' }])
    expect(ipfs.journal).toEqual([`pin ${cid}`, `pin ended ${cid}`, 'gc', 'gc ended'])
  })

  it('also waits for an add on another peer', async () => {
    world = await World.start(2)
    const committed = Promise.withResolvers<void>()
    world.beforeRetry = () => committed.promise
    const adding = collect(world.first.cluster.add(upload(file('one', 'one')), addOptions()))
    await settle()
    const { cluster, ipfs } = world.peer(1)
    expect(ipfs.blocks.size).toBe(1)
    const collecting = cluster.repoGc({ local: true })
    await world.clock.advance(30_000)
    expect(ipfs.journal).toEqual([])
    committed.resolve()
    const [{ cid = '' } = {}] = await adding
    await world.clock.advance(1_000)
    expect(await collecting).toMatchObject([{ error: '' }])
    expect(ipfs.journal).toEqual([`pin ${cid}`, `pin ended ${cid}`, 'gc', 'gc ended'])
  })

  it('proceeds when an add on another peer is still not pinned after a minute', async () => {
    world = await World.start(2)
    world.beforeRetry = () => new Promise(() => {})
    void collect(world.first.cluster.add(upload(file('one', 'one')), addOptions()))
    await settle()
    const { cluster, ipfs } = world.peer(1)
    const collecting = cluster.repoGc({ local: true })
    await world.clock.advance(61_000)
    expect(await collecting).toMatchObject([{ error: '' }])
    expect(ipfs.journal).toEqual(['gc', 'gc ended'])
  })

  it('waits after a restart while blocks received before it may still get pinned', async () => {
    world = await World.start(2, {}, [], { isRestart: true })
    const { cluster, ipfs } = world.peer(1)
    const collecting = cluster.repoGc({ local: true })
    await world.clock.advance(59_000)
    expect(ipfs.journal).toEqual([])
    await world.clock.advance(2_000)
    expect(await collecting).toMatchObject([{ error: '' }])
  })

  it('does not wait after a restart in a single-peer cluster', async () => {
    world = await World.start(1, {}, [], { isRestart: true })
    const { cluster } = world.first
    expect(await cluster.repoGc({ local: true })).toMatchObject([{ error: '' }])
  })

  it('collects nothing without a leader, since a pin for local blocks may be in flight', async () => {
    world = await World.start(1)
    const { cluster, ipfs } = world.first
    world.hasLeader = false
    expect(await cluster.repoGc({ local: true })).toMatchObject([
      { keys: [], error: expect.stringContaining('cannot catch up with the latest pins') },
    ])
    expect(ipfs.journal).toEqual([])
  })
})
