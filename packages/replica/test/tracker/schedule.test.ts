import { VirtualClock } from '@cluster/testkit'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  NO_ACCOUNT,
  NO_FINDINGS,
  newOperation,
  type Operation,
  PLAIN_SHAPE,
  type Target,
} from '../../src/tracker/operation.ts'
import { FULL_PACE, paceAfterBatch, paceAfterCommit } from '../../src/tracker/pace.ts'
import { OperationQueue } from '../../src/tracker/queue.ts'
import { IpfsRequest } from '../../src/tracker/request.ts'
import { newRun } from '../../src/tracker/run.ts'
import { type PinClass, type ScheduleView, schedule } from '../../src/tracker/schedule.ts'
import { Slots } from '../../src/tracker/slots.ts'

const WORK = ['batch', 'local', 'check', 'member', 'search', 'unpin', 'remote'] as const
type Group = readonly [
  count: number,
  work: (typeof WORK)[number],
  traits?: { account?: string; isBulk?: boolean; isDeferred?: boolean },
]

interface Given extends Partial<Omit<ScheduleView, 'queue' | 'slots'>> {
  readonly queued: readonly Group[]
  /** The stalled pins in the `search` slots. */
  readonly stalled?: Group
  readonly concurrentPins?: number
  readonly isMissingContent?: boolean
}

const clock = new VirtualClock()

function setUp({ queued, stalled, concurrentPins = 4, isMissingContent = false, ...fields }: Given) {
  let ranks = 0
  const operationsOf = ([length, work, { account = 'a', isBulk = false, isDeferred = false } = {}]: Group) =>
    Array.from({ length }, (): Operation => {
      const isUnpin = work === 'unpin' || work === 'remote'
      const target: Target = isUnpin
        ? { kind: work, account: NO_ACCOUNT, createdAt: 0, isBulk }
        : { kind: 'pin', account, createdAt: 0, isBulk, shape: PLAIN_SHAPE, allocations: [] }
      const rank = ++ranks
      const findings = { ...NO_FINDINGS, isDeferred }
      return {
        ...newOperation(`${rank}`, target, 0, 0),
        route: isUnpin ? 'local' : work,
        rank,
        priority: true,
        findings,
      }
    })
  const queue = new OperationQueue(2_000, () => {})
  queue.isMissingContent = isMissingContent
  const operations = queued.flatMap(operationsOf)
  for (const operation of operations) queue.push(operation, { isNew: false })
  const slots = {
    local: new Slots(concurrentPins),
    member: new Slots(concurrentPins),
    search: new Slots(concurrentPins),
  }
  const occupy = (pool: PinClass, operation: Operation, isStalled = false) => {
    const { isDeferred } = operation.findings
    const run = newRun({ request: new IpfsRequest().share(), queuedAt: 0, isDeferred, isOffline: false }, clock)
    slots[pool].runs.set({ ...run, stalled: isStalled }, operation)
  }
  for (const operation of stalled ? operationsOf(stalled) : []) occupy('search', operation, true)
  const view = {
    now: 0,
    pace: FULL_PACE,
    tick: 0,
    startsInTick: 0,
    hasSentBatch: false,
    canBatch: true,
    canFetchTogether: false,
    arePinsPaused: false,
    isIpfsUnreachable: false,
    ...fields,
    queue,
    slots,
    running: { ...IDLE, ...fields.running },
  }
  const started: Operation[] = []

  /** Applies the decisions to the view until one says to wait, and describes them. */
  function play(decide = schedule): string[] {
    const decision = decide(view)
    const then = (text: string) => [text, ...play(decide)]
    if (decision.type === 'wait') return decision.until === undefined ? [] : [`wait ${decision.until}`]
    if (decision.type === 'preempt') decision.run.request.abort()
    if (decision.type === 'promote') {
      slots.search.runs.delete(decision.run)
      slots.member.runs.set(decision.run, decision.operation)
    }
    if (!('turn' in decision)) return then(decision.type)
    const { pool, operation } = decision.turn
    view.startsInTick++
    if (pool === 'unpin' || pool === 'remote' || pool === 'check') view.running[pool]++
    else occupy(pool, operation)
    if (decision.type === 'start') {
      started.push(queue.take(decision.turn))
      return then(pool)
    }
    const batch = queue.takeBatch(decision.turn, decision.max)
    started.push(...batch)
    view.pace = paceAfterBatch(view.pace, { size: batch.length, isBulk: operation.target.isBulk }, view.now)
    view.hasSentBatch = true
    if (batch.length > 1) view.running.batch++
    return then(`batch ${batch.length}`)
  }
  return { view, operations, started, play }
}

const IDLE = { unpin: 0, remote: 0, check: 0, batch: 0 }
const BULK = { isBulk: true }
const gathering = { ...FULL_PACE, gatherUntil: 20 }
const busyLog = paceAfterCommit(FULL_PACE, 100, 0)
const bulkHeld = { ...busyLog, holdBulkUntil: 250 }
const oneOfEach = WORK.filter((work) => work !== 'batch').map((work): Group => [1, work])
const times = (count: number, text: string) => Array<string>(count).fill(text)
const some = (...group: Group) => [group]

describe('schedule', () => {
  it.each<[string, Given, string[]]>([
    ['sets no timer when idle', { queued: [] }, []],
    [
      'starts unpins, pins, then lookups',
      { queued: oneOfEach },
      ['unpin', 'remote', 'local', 'member', 'search', 'check'],
    ],
    [
      'fetches first in every other tick',
      { queued: oneOfEach, tick: 1 },
      ['unpin', 'remote', 'member', 'search', 'local', 'check'],
    ],
    ['pauses only pins', { queued: oneOfEach, arePinsPaused: true }, ['unpin', 'remote', 'check']],
    ['starts nothing without IPFS', { queued: oneOfEach, isIpfsUnreachable: true }, []],
    ['limits the starts in a tick', { queued: some(30, 'search'), concurrentPins: 30 }, times(16, 'search')],
    ['limits unpins', { queued: some(9, 'unpin') }, times(4, 'unpin')],
    ['limits lookups', { queued: some(9, 'check') }, times(8, 'check')],
    ['sends a lone pin at once', { queued: some(1, 'batch') }, ['batch 1', 'wait 20']],
    ['sends only full batches with the first', { queued: some(250, 'batch') }, ['batch 100', 'batch 100', 'wait 100']],
    ['gathers pins', { queued: some(399, 'batch'), pace: gathering }, ['wait 20']],
    ['stops gathering on time', { queued: some(5, 'batch'), pace: gathering, now: 20 }, ['batch 5', 'wait 120']],
    [
      'stops gathering at four batches',
      { queued: some(400, 'batch'), pace: gathering },
      [...times(4, 'batch 100'), 'wait 100'],
    ],
    ['limits batches', { queued: some(900, 'batch'), running: { ...IDLE, batch: 3 } }, ['batch 100', 'wait 100']],
    [
      'does not gather pins that need their own request',
      { queued: some(1, 'local'), pace: gathering },
      ['local', 'wait 20'],
    ],
    ['sends single pins if IPFS cannot batch', { queued: some(2, 'batch'), canBatch: false }, ['local', 'local']],
    [
      'sends one bulk batch while the log is busy',
      { queued: some(500, 'batch', BULK), pace: busyLog },
      ['batch 100', 'wait 100'],
    ],
    ['holds bulk work until the next period', { queued: some(999, 'batch', BULK), pace: bulkHeld }, ['wait 250']],
    [
      'releases bulk work that fills half the queue',
      { queued: some(1_000, 'batch', BULK), pace: bulkHeld },
      ['batch 100', 'wait 100'],
    ],
    [
      'lets other pins pass held bulk work',
      { queued: [...some(500, 'batch', BULK), [2, 'batch']], pace: bulkHeld },
      ['batch 2', 'wait 100'],
    ],
    ['gives retries half the member slots', { queued: some(9, 'member', { isDeferred: true }) }, times(2, 'member')],
    ['reuses the slots of stalled pins', { queued: some(9, 'search'), stalled: [4, 'search'] }, times(4, 'search')],
    ['preempts one stalled pin at a time', { queued: some(9, 'search'), stalled: [20, 'search'] }, ['preempt']],
    ['preempts only for a waiting pin', { queued: [], stalled: [20, 'search'] }, []],
    ['promotes a search that a member can serve', { queued: [], stalled: [1, 'member'] }, ['promote']],
    ['promotes no retry', { queued: [], stalled: [1, 'member', { isDeferred: true }] }, []],
  ])('%s', (_, given, expected) => {
    expect(setUp(given).play()).toEqual(expected)
  })

  it.each<[string, Group[], string]>([
    ['accounts in turn', [...some(3, 'member'), [2, 'member', { account: 'b' }]], '1 4 2 5 3'],
    ['searches from both ends', some(5, 'search'), '1 5 2 4 3'],
    ['a lower level once in ten turns', [...some(2, 'member', BULK), [10, 'member']], '3 4 5 6 7 8 9 10 1 11 12 2'],
  ])('serves %s', (_, queued, expected) => {
    const { play, started } = setUp({ queued, concurrentPins: 16 })
    play()
    expect(started.map(({ cid }) => cid).join(' ')).toBe(expected)
  })

  it.each([
    [[0], 10, 250],
    [[0], 250, 500],
    [[0, 249], 500, FULL_PACE.holdBulkUntil],
    [[0, 300], 500, 750],
    [[0, 600], 600, 850],
  ])('after large commits at %j and a bulk batch at %d, holds bulk work until %d', (commits, now, expected) => {
    const pace = commits.reduce((before, at) => paceAfterCommit(before, 100, at), FULL_PACE)
    expect(paceAfterBatch(pace, { size: 100, isBulk: true }, now).holdBulkUntil).toBe(expected)
  })
})

describe('for any queue, schedule', () => {
  const traits = fc.record({ account: fc.constantFrom('a', 'b', 'c'), isBulk: fc.boolean(), isDeferred: fc.boolean() })
  const givens = fc.record({
    queued: fc.array(fc.tuple(fc.nat(120), fc.constantFrom(...WORK), traits), { maxLength: 8 }),
    stalled: fc.tuple(fc.nat(5), fc.constantFrom('search', 'member'), traits),
    concurrentPins: fc.integer({ min: 1, max: 10 }),
    pace: fc.record({ gatherUntil: fc.nat(100), logBusyUntil: fc.nat(500), holdBulkUntil: fc.nat(250) }),
    now: fc.nat(150),
    tick: fc.nat(1),
    canBatch: fc.boolean(),
    isMissingContent: fc.boolean(),
  })
  const always = (check: (given: Given) => void) => () => fc.assert(fc.property(givens, check))

  it(
    'changes nothing by being asked',
    always((given) => {
      const [once, twice] = [setUp(given), setUp(given)]
      expect(twice.play((view) => schedule(view) && schedule(view))).toEqual(once.play())
      expect(twice.started.map(({ cid }) => cid)).toEqual(once.started.map(({ cid }) => cid))
    }),
  )

  it(
    'has nothing to do before the time that it names',
    always((given) => {
      const { view, play } = setUp(given)
      play()
      const decision = schedule(view)
      const until = (decision.type === 'wait' ? decision.until : undefined) ?? Number.MAX_SAFE_INTEGER
      expect(until).toBeGreaterThan(view.now)
      expect(schedule({ ...view, now: until - 1 })).toEqual(decision)
    }),
  )

  it(
    'starts each operation exactly once',
    always((given) => {
      const { view, play, started, operations } = setUp(given)
      for (;;) {
        play()
        // All requests end, and the next tick begins.
        for (const { runs } of Object.values(view.slots)) runs.clear()
        Object.assign(view, { running: { ...IDLE }, tick: view.tick + 1, startsInTick: 0, hasSentBatch: false })
        const decision = schedule(view)
        if (decision.type !== 'wait') continue
        if (decision.until === undefined) break
        view.now = decision.until
      }
      expect(started.map(({ rank }) => rank).sort((a, b) => a - b)).toEqual(operations.map(({ rank }) => rank))
    }),
  )
})
