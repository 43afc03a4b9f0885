import { ClusterError, IpfsPinStatus, type PinInfo, PinType, pinOf, TrackerStatus } from '@cluster/interface'
import { MemoryState } from '@cluster/pinset/harness'
import { BatchingIpfs, cidOf, eventually, FakeIpfs, MemoryLogger, settle, VirtualClock } from '@cluster/testkit'
import { beforeEach, describe, expect, it } from 'vitest'
import type { TrackerConfig } from '../../src/tracker/config.ts'
import { defaultTrackerConfig } from '../../src/tracker/config.ts'
import { FRONT_MAX } from '../../src/tracker/fair-queue.ts'
import { MemoryLedger } from '../../src/tracker/memory-ledger.ts'
import type { TestTracker } from '../support/tracker.ts'
import { trackerOf } from '../support/tracker.ts'

const SELF = 'self'
const a = cidOf('a')
const b = cidOf('b')

let state: MemoryState
let ipfs: FakeIpfs
let ledger: MemoryLedger
let clock: VirtualClock
let logger: MemoryLogger
let tracker: TestTracker
/** How many times `ipfsBack` was emitted. */
let returns: number

const newTracker = (config: Partial<TrackerConfig> = {}): TestTracker =>
  trackerOf({
    self: SELF,
    state,
    ipfs,
    ledger,
    clock,
    logger,
    config: { ...defaultTrackerConfig, ...config },
  })

const start = async (config: Partial<TrackerConfig> = {}): Promise<void> => {
  tracker = newTracker(config)
  tracker.events.on('ipfsBack', () => returns++)
  const current = tracker
  state.onChange((changes) => current.apply(changes))
  await tracker.start()
  await settle()
}

const collect = async (lists: AsyncIterable<readonly PinInfo[]>) => (await Array.fromAsync(lists)).flat()
const statusOf = async (cid: string) => (await tracker.status(cid)).status
/**
 * Pins content that has no provider, so that IPFS keeps searching for it. The tracker first tries to pin from local
 * blocks only. That attempt is removed from `ipfs.journal`, so that the journal starts with the network search.
 */
const search = async (cid: string) => {
  ipfs.stuck.add(cid)
  state.pin(pinOf(cid))
  await settle()
  expect(ipfs.journal.splice(0, 2)).toEqual([`pin ${cid}`, `pin ended ${cid}`])
}
const failure = (why: string) => new ClusterError('IPFS_FAILED', { why })

beforeEach(() => {
  state = new MemoryState()
  ipfs = new FakeIpfs()
  ledger = new MemoryLedger()
  clock = new VirtualClock()
  logger = new MemoryLogger()
  returns = 0
})

describe('following the pinset', () => {
  beforeEach(() => start())

  it('pins what is allocated here or everywhere', async () => {
    state.pin(pinOf(a), { ...pinOf(b), allocations: ['other', SELF] })
    await settle()
    expect([...ipfs.pinned.keys()].sort()).toEqual([a, b].sort())
    expect(await statusOf(a)).toBe(TrackerStatus.pinned)
  })

  it('ignores pins allocated elsewhere, without any request to IPFS', async () => {
    state.pin({ ...pinOf(a), allocations: ['other'] })
    await settle()
    expect(ipfs.journal).toEqual([])
    expect(await statusOf(a)).toBe(TrackerStatus.remote)
  })

  it('queues no operation for a pin of other peers that was never here', () => {
    state.pin({ ...pinOf(a), allocations: ['other'] })
    expect(tracker.operations.has(a)).toBe(false)
  })

  it('drops a pin that moved to other peers', async () => {
    state.pin(pinOf(a))
    await settle()
    state.pin({ ...pinOf(a), allocations: ['other'] })
    await settle()
    expect(ipfs.pinned.has(a)).toBe(false)
    expect(await statusOf(a)).toBe(TrackerStatus.remote)
  })

  it('does not let a garbage collection go on once it has stopped pinning local content', async () => {
    await tracker.pause({ untilIdle: true })
    state.pin(pinOf(a))
    const pinning = tracker.pinLocalContent({})
    await tracker.stop()
    await expect(pinning).rejects.toMatchObject({ code: 'GC_MUST_WAIT' })
  })

  it('never pins a meta pin', async () => {
    state.pin({ ...pinOf(a), type: PinType.meta, reference: b })
    await settle()
    expect(ipfs.journal).toEqual([])
    expect(await statusOf(a)).toBe(TrackerStatus.sharded)
  })

  it('unpins a CID that was removed from the pinset', async () => {
    state.pin(pinOf(a))
    await settle()
    state.unpin(a)
    await settle()
    expect(ipfs.pinned.has(a)).toBe(false)
    expect(ledger.marks.size).toBe(0)
    expect(await statusOf(a)).toBe(TrackerStatus.unpinned)
  })

  it('pins direct pins and lists them as pinned', async () => {
    state.pin(pinOf(a, { mode: 'direct' }))
    await settle()
    const [info] = await collect(tracker.statusAll(0))
    expect(info?.status).toBe(TrackerStatus.pinned)
  })

  it('pins again when a direct pin becomes recursive', async () => {
    state.pin(pinOf(a, { mode: 'direct' }))
    await settle()
    state.pin(pinOf(a))
    await settle()
    expect(await tracker.status(a)).toMatchObject({ status: TrackerStatus.pinned })
    expect(ipfs.journal.filter((call) => call === `pin ${a}`)).toHaveLength(2)
  })
})

describe('operations on one CID', () => {
  beforeEach(() => start())

  it('keeps log order when pin and unpin come in one batch', async () => {
    state.apply({ type: 'pin', pin: pinOf(a) }, { type: 'unpin', cid: a })
    state.apply({ type: 'pin', pin: pinOf(b) }, { type: 'unpin', cid: b }, { type: 'pin', pin: pinOf(b) })
    await settle()
    expect([...ipfs.pinned.keys()]).toEqual([b])
  })

  it('aborts a running pin on unpin, and starts the unpin only after the pin has ended', async () => {
    await search(a)
    expect(await statusOf(a)).toBe(TrackerStatus.pinning)
    state.unpin(a)
    await settle()
    expect(ipfs.journal).toEqual([`pin ${a}`, `pin ended ${a}`, `unpin ${a}`])
  })

  it('lets a running unpin finish before pinning again, since an abort might not stop it', async () => {
    state.pin(pinOf(a))
    await settle()
    ipfs.hung = true
    state.unpin(a)
    await settle()
    // A repeated request restarts a pin that has no block yet, which must not abort the unpin either.
    state.pin(pinOf(a), pinOf(a))
    await settle()
    expect(ipfs.journal.at(-1)).toBe(`unpin ${a}`)
    ipfs.hung = false
    ipfs.release(a)
    await settle()
    expect(ipfs.pinned.has(a)).toBe(true)
    expect(await statusOf(a)).toBe(TrackerStatus.pinned)
  })

  it('does not restart a running pin when it is renamed', async () => {
    await search(a)
    ipfs.progress.get(a)?.({ blocks: 1, bytes: 10 })
    state.pin(pinOf(a, { name: 'new' }))
    await settle()
    expect(ipfs.journal).toEqual([`pin ${a}`])
    expect(await tracker.status(a)).toMatchObject({ name: 'new', attemptCount: 1 })
  })

  it('restarts a pin without progress when it is pinned again, since its content may have been added', async () => {
    await search(a)
    state.pin(pinOf(a))
    await settle()
    expect(ipfs.journal).toEqual([`pin ${a}`, `pin ended ${a}`, `pin ${a}`])
  })

  it('restarts a pin without progress when IPFS connects to another member', async () => {
    await search(a)
    tracker.restartSearches()
    await settle()
    expect(ipfs.journal).toEqual([`pin ${a}`, `pin ended ${a}`, `pin ${a}`])
  })

  it('resets the attempt count when the kind of operation changes', async () => {
    ipfs.failingPins.set(a, failure('no'))
    state.pin(pinOf(a))
    await settle()
    expect(await tracker.status(a)).toMatchObject({ attemptCount: 1 })
    ipfs.failingUnpins.set(a, failure('not now'))
    state.unpin(a)
    await settle()
    expect(await tracker.status(a)).toMatchObject({ status: TrackerStatus.unpinError, attemptCount: 1 })
  })
})

describe('failures', () => {
  beforeEach(() => start())

  it('reports the error, and retries with increasing backoff', async () => {
    ipfs.failingPins.set(a, failure('disk full'))
    state.pin(pinOf(a))
    await settle()
    expect(await tracker.status(a)).toMatchObject({
      status: TrackerStatus.pinError,
      error: 'disk full',
      attemptCount: 1,
      priorityPin: true,
    })
    await clock.advance(10_000)
    expect(await tracker.status(a)).toMatchObject({ status: TrackerStatus.pinError, attemptCount: 2 })
    await clock.advance(29_000)
    expect(await tracker.status(a)).toMatchObject({ attemptCount: 2 })
    ipfs.failingPins.clear()
    await clock.advance(1_000)
    expect(await statusOf(a)).toBe(TrackerStatus.pinned)
  })

  it('retries each pin at its announced time, even while others have longer delays', async () => {
    ipfs.failingPins.set(a, failure('no')).set(b, failure('no'))
    state.pin(pinOf(a))
    await settle()
    // By now the first pin has failed six times.
    await clock.advance(520_000)
    expect(await tracker.status(a)).toMatchObject({ attemptCount: 6 })
    state.pin(pinOf(b))
    await settle()
    expect((await tracker.explain(b)).operation).toMatchObject({ attempts: 1, nextTryAt: clock.now() + 10_000 })
    await clock.advance(10_000)
    expect(await tracker.status(b)).toMatchObject({ attemptCount: 2 })
  })

  it('reports the progress of the last attempt while waiting for a retry', async () => {
    const { progress } = ipfs
    const work = async () => (await tracker.explain(a)).operation
    ipfs.stuck.add(a)
    state.pin(pinOf(a))
    await settle()
    await clock.advance(10_000)
    progress.get(a)?.({ blocks: 300, bytes: 5_000 })
    const lastProgressAt = clock.now()
    await clock.advance(20_000)
    ipfs.failingPins.set(a, failure('no'))
    // Pausing the tracker for garbage collection aborts the running pin attempt. The next attempt then fails.
    const paused = tracker.pause({ untilIdle: true })
    await clock.advance(41_000)
    const resume = await paused
    const reached = { startedAt: undefined, blocks: 300, bytes: 5_000, blockRate: 30, lastProgressAt }
    expect(await work()).toMatchObject({ queue: 'priority', ...reached })
    resume()
    await settle()
    expect(await work()).toMatchObject({ lastError: 'no', blocks: undefined, lastProgressAt: undefined })
  })

  it('retries a failed pin immediately on recover, and keeps its attempt count', async () => {
    ipfs.failingPins.set(a, failure('no'))
    state.pin(pinOf(a))
    await settle()
    await tracker.recover(a)
    await settle()
    expect(await tracker.status(a)).toMatchObject({ status: TrackerStatus.pinError, attemptCount: 2 })
  })

  it('recovers a failed unpin, individually and with recoverAll', async () => {
    state.pin(pinOf(a), pinOf(b))
    await settle()
    ipfs.failingUnpins.set(a, failure('busy')).set(b, failure('busy'))
    state.unpin(a, b)
    await settle()
    expect(await statusOf(a)).toBe(TrackerStatus.unpinError)
    expect((await collect(tracker.statusAll(TrackerStatus.unpinError))).map(({ cid }) => cid).sort()).toEqual(
      [a, b].sort(),
    )
    ipfs.failingUnpins.clear()
    await tracker.recover(a)
    await settle()
    expect(ipfs.pinned.has(a)).toBe(false)
    expect((await collect(tracker.recoverAll())).map(({ cid }) => cid)).toEqual([b])
    await settle()
    expect(ipfs.pinned.size).toBe(0)
  })

  it('pauses while IPFS is unreachable, and resumes everything when it is back', async () => {
    ipfs.away = true
    const cids = Array.from({ length: 50 }, (_, i) => cidOf(`pin ${i}`))
    state.pin(...cids.map((cid) => pinOf(cid)))
    await settle()
    const failed = await collect(tracker.statusAll(TrackerStatus.pinError))
    expect(failed.length).toBeLessThanOrEqual(10)
    expect(failed[0]?.error).toContain('connection refused')
    expect(tracker.pinQueueSize()).toBe(50 - failed.length)
    expect((await tracker.explain(cids[0] ?? '')).ipfsAway?.error).toContain('connection refused')
    await clock.advance(60_000)
    ipfs.away = false
    await clock.advance(31_000)
    await settle()
    expect(ipfs.pinned.size).toBe(50)
  })

  it('backs off on a pin that repeatedly crashes IPFS', async () => {
    const crashes = () => ipfs.journal.filter((call) => call === `pin ${a}`).length
    ipfs.failingPins.set(a, new ClusterError('IPFS_UNREACHABLE', { address: '', why: 'other side closed' }))
    state.pin(pinOf(a))
    // Simulate a supervisor that restarts IPFS immediately after each crash, so the tracker's first probe of IPFS
    // always succeeds.
    await clock.advance(30_000)
    expect(crashes()).toBe(3)
    expect((await tracker.explain(a)).operation?.nextTryAt).toBeGreaterThan(clock.now())
    await clock.advance(600_000)
    expect(crashes()).toBe(6)
  })

  it('pins again what IPFS lost during an outage', async () => {
    state.pin(pinOf(a))
    await settle()
    ipfs.away = true
    ipfs.pinned.delete(a)
    state.pin(pinOf(b))
    await settle()
    ipfs.away = false
    await clock.advance(2_000)
    await settle()
    expect(returns).toBe(1)
    expect([...ipfs.pinned.keys()].sort()).toEqual([a, b].sort())
  })

  it('spreads the start of many pins over several event-loop iterations', async () => {
    await tracker.stop()
    await start({ concurrentPins: 100 })
    const cids = Array.from({ length: 100 }, (_, i) => cidOf(`pin ${i}`))
    for (const cid of cids) ipfs.stuck.add(cid)
    state.pin(...cids.map((cid) => pinOf(cid)))
    await Promise.resolve()
    expect(tracker.pinQueueSize()).toBe(84)
    for (let turn = 0; turn < 14; turn++) await settle()
    expect(ipfs.running).toBe(100)
  })

  it('fails pins that do not fit into the queue, and retries them later', async () => {
    await tracker.stop()
    await start({ maxPinQueueSize: 2, concurrentPins: 1 })
    ipfs.stuck.add(a)
    state.pin(pinOf(a))
    await settle()
    const more = ['1', '2', '3'].map(cidOf)
    state.pin(...more.map((cid) => pinOf(cid)))
    await settle()
    expect(await tracker.status(more[2] ?? '')).toMatchObject({
      status: TrackerStatus.pinError,
      error: 'pin/unpin operation queue is full. Try increasing max_pin_queue_size',
    })
    ipfs.release(a)
    await settle()
    await clock.advance(10_000)
    expect(ipfs.pinned.size).toBe(4)
  })
})

describe('batched pins', () => {
  const cids = Array.from({ length: 250 }, (_, i) => cidOf(`pin ${i}`))

  beforeEach(async () => {
    ipfs = new BatchingIpfs()
    await start({ concurrentPins: 2 })
    await collect(tracker.recoverAll())
  })

  it('are those queued together, up to a hundred, and a batch takes one slot', async () => {
    ipfs.hung = true
    state.pin(...cids.map((cid) => pinOf(cid)))
    await settle()
    expect(ipfs.journal).toEqual([`pin ${cids.slice(0, 100).join(' ')}`, `pin ${cids.slice(100, 200).join(' ')}`])
    expect(tracker.pinQueueSize()).toBe(50)
    ipfs.heal()
    await clock.advance(100)
    expect([...ipfs.pinned.keys()].sort()).toEqual([...cids].sort())
    expect([...ledger.marks.values()]).toEqual(cids.map(() => 'held'))
  })

  it('include pins that arrive one by one in quick succession', async () => {
    for (const cid of cids.slice(0, 5)) {
      state.pin(pinOf(cid))
      await clock.advance(4)
    }
    expect(ipfs.journal.filter((call) => !call.includes('ended'))).toEqual([
      `pin ${cids[0]}`,
      `pin ${cids.slice(1, 5).join(' ')}`,
    ])
  })

  it('are collected for 100 ms under load, and full batches are then sent together', async () => {
    const [first, second, third] = [cids.slice(0, 20), cids.slice(20, 120), cids.slice(120, 220)]
    const requests = () => ipfs.journal.filter((call) => !call.includes('ended'))
    state.pin(...first.map((cid) => pinOf(cid)))
    await clock.advance(40)
    state.pin(...cids.slice(20).map((cid) => pinOf(cid)))
    await clock.advance(59)
    expect(requests()).toEqual([`pin ${first.join(' ')}`])
    await clock.advance(1)
    expect(requests().slice(1)).toEqual([`pin ${second.join(' ')}`, `pin ${third.join(' ')}`])
    await clock.advance(100)
    expect(requests().slice(3)).toEqual([`pin ${cids.slice(220).join(' ')}`])
  })

  it('are sent early once four hundred are queued', async () => {
    state.pin(...cids.slice(0, 20).map((cid) => pinOf(cid)))
    await settle()
    state.pin(...Array.from({ length: 399 }, (_, i) => pinOf(cidOf(`more ${i}`))))
    await settle()
    expect(ipfs.pinned.size).toBe(20)
    state.pin(pinOf(a))
    await settle()
    expect(ipfs.pinned.size).toBeGreaterThanOrEqual(220)
  })

  it('do not delay pins that need their own request', async () => {
    state.pin(...cids.slice(0, 20).map((cid) => pinOf(cid)))
    await settle()
    state.pin(pinOf(a), pinOf(b, { mode: 'direct' }))
    await settle()
    expect(ipfs.journal.filter((call) => !call.includes('ended')).slice(1)).toEqual([`pin ${b}`])
  })

  it('fall back to individual requests if IPFS lacks some of the content', async () => {
    ipfs.stuck.add(b)
    state.pin(pinOf(a), pinOf(b))
    await clock.advance(40)
    expect(ipfs.journal).toEqual([`pin ${a} ${b}`, `pin ended ${a} ${b}`, `pin ${a}`, `pin ${b}`, `pin ended ${a}`])
    expect(await tracker.status(a)).toMatchObject({ status: TrackerStatus.pinned })
    expect(await tracker.status(b)).toMatchObject({ status: TrackerStatus.pinning, attemptCount: 1 })
  })

  it('exclude pins for which IPFS needs more than the CID', async () => {
    const others = [pinOf(a, { mode: 'direct' }), pinOf(b, { origins: ['/ip4/10.0.0.9/tcp/4001'] })]
    state.pin(...others)
    await settle()
    expect(ipfs.journal.filter((call) => !call.includes('ended')).sort()).toEqual([`pin ${a}`, `pin ${b}`].sort())
  })

  it('are unpinned only after the request has ended', async () => {
    ipfs.hung = true
    state.pin(pinOf(a), pinOf(b))
    await settle()
    state.unpin(a)
    await settle()
    expect(ipfs.journal).toEqual([`pin ${a} ${b}`])
    ipfs.heal()
    await clock.advance(40)
    expect([...ipfs.pinned.keys()]).toEqual([b])
    expect(ipfs.overlaps).toEqual([])
  })

  it('fall back to individual requests if one of them is slow', async () => {
    ipfs.hung = true
    for (const cid of [a, b]) ipfs.blocks.set(cid, Uint8Array.of(1))
    state.pin(pinOf(a), pinOf(b))
    await settle()
    // Let new requests through. The batched request that is already hanging keeps hanging.
    ipfs.hung = false
    await clock.advance(11_000)
    expect(ipfs.journal.slice(0, 4)).toEqual([`pin ${a} ${b}`, `pin ended ${a} ${b}`, `pin ${a}`, `pin ${b}`])
    expect(ipfs.pinned.size).toBe(2)
  })

  it('are aborted immediately when none of them is wanted any more', async () => {
    ipfs.hung = true
    state.pin(pinOf(a), pinOf(b))
    await settle()
    state.unpin(a, b)
    await settle()
    expect(ipfs.journal.slice(0, 2)).toEqual([`pin ${a} ${b}`, `pin ended ${a} ${b}`])
  })
})

describe('concurrency', () => {
  it('sends at most four batches concurrently, since IPFS pins sequentially', async () => {
    ipfs = new BatchingIpfs()
    await start({ concurrentPins: 10 })
    ipfs.hung = true
    const cids = Array.from({ length: 600 }, (_, i) => cidOf(`pin ${i}`))
    state.pin(...cids.map((cid) => pinOf(cid)))
    await clock.advance(200)
    await eventually(() => ipfs.running === 4)
    await settle()
    expect(ipfs.running).toBe(4)
    state.pin(pinOf(a, { origins: ['/ip4/10.0.0.9/tcp/4001'] }))
    await settle()
    expect(ipfs.running).toBe(5)
    ipfs.heal()
    // Advance in steps, since requests also wait for event-loop iterations.
    for (let step = 0; step < 20; step++) await clock.advance(10)
    expect(ipfs.pinned.size).toBe(601)
  })

  it('runs concurrent_pins pins at a time', async () => {
    await start({ concurrentPins: 3 })
    const cids = Array.from({ length: 20 }, (_, i) => cidOf(`pin ${i}`))
    for (const cid of cids) ipfs.stuck.add(cid)
    state.pin(...cids.map((cid) => pinOf(cid)))
    await clock.advance(1_000)
    expect(ipfs.running).toBe(3)
    expect(tracker.pinQueueSize()).toBe(17)
    ipfs.mostRunning = 0
    for (const cid of cids) ipfs.release(cid)
    await settle()
    await settle()
    expect(ipfs.pinned.size).toBe(20)
    expect(ipfs.mostRunning).toBe(3)
  })

  it('runs other pins alongside those without a provider, and reports the stall', async () => {
    await start({ concurrentPins: 2 })
    const stuck = ['s1', 's2'].map(cidOf)
    for (const cid of stuck) ipfs.stuck.add(cid)
    state.pin(...stuck.map((cid) => pinOf(cid)))
    await settle()
    ipfs.stuck.add(a)
    state.pin(pinOf(a))
    await settle()
    ipfs.release(a)
    await settle()
    expect(ipfs.pinned.has(a)).toBe(false)
    await clock.advance(20_000)
    expect(ipfs.pinned.has(a)).toBe(true)
    expect((await tracker.explain(stuck[0] ?? '')).operation).toMatchObject({ stalled: true, blocks: 0, attempts: 1 })
  })

  it('does not consider a pin stalled early if IPFS reports no progress', async () => {
    await start({ concurrentPins: 1 })
    ipfs.stuck.add(a)
    state.pin(pinOf(a, { pinUpdate: b }))
    await settle()
    ipfs.progress.get(a)?.({ blocks: undefined, bytes: undefined })
    ipfs.stuck.add(b)
    state.pin(pinOf(b))
    await settle()
    ipfs.release(b)
    await clock.advance(100_000)
    expect(ipfs.pinned.has(b)).toBe(false)
    expect((await tracker.explain(a)).operation).toMatchObject({ stalled: false, blocks: undefined })
    // Pin `a` reports no progress, so it eventually counts as stalled. Pin `b` therefore does not wait for it forever.
    await clock.advance(21_000)
    expect(ipfs.pinned.has(b)).toBe(true)
  })

  it('rotates the slots when more pins are stalled than may run', async () => {
    await start({ concurrentPins: 2 })
    const stuck = Array.from({ length: 30 }, (_, i) => cidOf(`stuck ${i}`))
    for (const cid of stuck) ipfs.stuck.add(cid)
    state.pin(...stuck.map((cid) => pinOf(cid)), pinOf(a))
    await clock.advance(100_000)
    expect(ipfs.pinned.has(a)).toBe(true)
    expect(ipfs.running).toBeLessThanOrEqual(10)
    for (const cid of stuck) ipfs.release(cid)
    await clock.advance(100_000)
    expect(ipfs.pinned.size).toBe(31)
  })

  it('runs new pins, and eventually old ones, before those that have stalled', async () => {
    await start({ concurrentPins: 2 })
    const stuck = Array.from({ length: 60 }, (_, i) => cidOf(`stuck ${i}`))
    for (const cid of stuck) ipfs.stuck.add(cid)
    state.pin(...stuck.map((cid) => pinOf(cid)))
    // By now every pin has been attempted.
    await clock.advance(1_200_000)
    state.pin(pinOf(a))
    await clock.advance(12_000)
    expect(ipfs.pinned.has(a)).toBe(true)
    const old = Array.from({ length: 30 }, (_, i) => ({ ...pinOf(cidOf(`old ${i}`)), timestamp: 1n }))
    state.pin(...old)
    await clock.advance(300_000)
    expect(ipfs.pinned.size).toBe(31)
  })

  it('runs recent pins before old ones', async () => {
    await start({ concurrentPins: 1, priorityPinMaxAgeMs: 1000 })
    ipfs.hung = true
    state.pin(pinOf(a))
    await settle()
    const at = BigInt(clock.now()) * 1_000_000n
    const [old, young] = ['old', 'young'].map(cidOf) as [string, string]
    state.pin({ ...pinOf(old), timestamp: at - 5_000_000_000n }, { ...pinOf(young), timestamp: at })
    expect((await tracker.explain(old)).operation).toMatchObject({ queue: 'normal', position: 1 })
    ipfs.heal()
    await settle()
    expect(ipfs.journal.filter((call) => call.startsWith('pin b')).map((call) => call.slice(4))).toEqual([
      a,
      young,
      old,
    ])
  })

  it('makes garbage collection wait for a pin as long as it is progressing, while other pins go on', async () => {
    await start()
    ipfs.stuck.add(a)
    state.pin(pinOf(a))
    await settle()
    const ended = tracker.awaitRunning('pins', {})
    state.pin(pinOf(b))
    for (let ms = 0; ms < 600_000; ms += 10_000) {
      ipfs.progress.get(a)?.({ blocks: ms + 1, bytes: undefined })
      await clock.advance(10_000)
    }
    expect([...ipfs.busy]).toEqual([a])
    expect([...ipfs.pinned.keys()]).toEqual([b])
    ipfs.release(a)
    await ended
    expect(ipfs.pinned.size).toBe(2)
  })

  it('requeues stalled pins for garbage collection, later if they already have some blocks', async () => {
    await start()
    ipfs.stuck.add(a)
    ipfs.stuck.add(b)
    state.pin(pinOf(a), pinOf(b))
    await settle()
    ipfs.progress.get(b)?.({ blocks: 7, bytes: undefined })
    await clock.advance(20_000)
    const paused = tracker.awaitRunning('pins', {}).then(() => tracker.pause({ untilIdle: true }))
    ipfs.journal.length = 0
    await settle()
    expect(ipfs.journal.filter((line) => line.includes('ended'))).toEqual([`pin ended ${a}`])
    await clock.advance(41_000)
    const resume = await paused
    expect(ipfs.running).toBe(0)
    resume()
    await settle()
    expect(ipfs.running).toBe(2)
  })

  it('resumes when garbage collection is aborted', async () => {
    await start()
    ipfs.stuck.add(a)
    state.pin(pinOf(a))
    await settle()
    const control = new AbortController()
    const paused = tracker.pause({ untilIdle: true, signal: control.signal })
    state.pin(pinOf(b))
    control.abort(new Error('enough'))
    await expect(paused).rejects.toThrow('enough')
    await settle()
    expect([...ipfs.pinned.keys()]).toEqual([b])
  })

  it('pins only queued content that is already local before garbage collection', async () => {
    await start()
    const resume = await tracker.pause({ untilIdle: true })
    ipfs.stuck.add(a)
    state.pin(pinOf(a), pinOf(b))
    await tracker.pinLocalContent({})
    expect([...ipfs.pinned.keys()]).toEqual([b])
    expect(ipfs.running).toBe(0)
    expect((await tracker.explain(a)).operation).toMatchObject({ queue: 'priority', position: 0, attempts: 0 })
    expect(await ledger.get(b)).toBe('held')
    resume()
    await settle()
    expect([...ipfs.busy]).toEqual([a])
  })

  it('pins content that is waiting for a retry before garbage collection', async () => {
    await start()
    ipfs.failingPins.set(a, failure('too busy'))
    state.pin(pinOf(a))
    await settle()
    expect(await statusOf(a)).toBe(TrackerStatus.pinError)
    ipfs.failingPins.clear()
    const resume = await tracker.pause({ untilIdle: true })
    await tracker.pinLocalContent({})
    expect(ipfs.pinned.has(a)).toBe(true)
    resume()
  })

  it('pins content that the startup comparison has not reached yet before garbage collection', async () => {
    state.pin(pinOf(a), pinOf(b))
    tracker = newTracker()
    await tracker.pause({ untilIdle: true })
    await tracker.pinLocalContent({})
    expect([...ipfs.pinned.keys()].sort()).toEqual([a, b].sort())
  })

  it('blocks garbage collection while a pin fails for a reason other than missing content', async () => {
    await start()
    const resume = await tracker.pause({ untilIdle: true })
    ipfs.failingPins.set(a, failure('too busy'))
    state.pin(pinOf(a), pinOf(b))
    await expect(tracker.pinLocalContent({})).rejects.toMatchObject({
      code: 'GC_MUST_WAIT',
      message: expect.stringContaining(`${a} is not pinned: too busy`),
    })
    ipfs.failingPins.clear()
    resume()
    await settle()
    expect(ipfs.pinned.size).toBe(2)
  })

  it('blocks garbage collection while IPFS cannot list its pins', async () => {
    await start()
    ipfs.failingList = failure('cannot list')
    await expect(tracker.pinLocalContent({})).rejects.toMatchObject({
      code: 'GC_MUST_WAIT',
      message: expect.stringContaining('cannot list'),
    })
  })

  it('makes garbage collection wait for a pin for which IPFS reports no progress', async () => {
    await start()
    ipfs.stuck.add(a)
    state.pin(pinOf(a, { pinUpdate: b }))
    await settle()
    ipfs.progress.get(a)?.({ blocks: undefined, bytes: undefined })
    await clock.advance(20_000)
    const paused = tracker.awaitRunning('pins', {}).then(() => tracker.pause({ untilIdle: true }))
    await clock.advance(20_000)
    ipfs.release(a)
    const resume = await paused
    expect(ipfs.pinned.has(a)).toBe(true)
    resume()
  })

  it('pauses without waiting for running pins if IPFS can collect garbage concurrently', async () => {
    await start()
    ipfs.stuck.add(a)
    state.pin(pinOf(a))
    await settle()
    const resume = await tracker.pause({ untilIdle: false })
    state.pin(pinOf(b))
    await settle()
    expect([...ipfs.busy]).toEqual([a])
    resume()
    await settle()
    expect(ipfs.pinned.has(b)).toBe(true)
    expect(ipfs.busy.has(a)).toBe(true)
  })
})

describe('restart', () => {
  it('resumes unfinished pins and unpins', async () => {
    await start({ concurrentPins: 1 })
    const cids = Array.from({ length: 10 }, (_, i) => cidOf(`pin ${i}`))
    state.pin(pinOf(a))
    await settle()
    ipfs.failingUnpins.set(a, failure('busy'))
    for (const cid of cids.slice(3)) ipfs.stuck.add(cid)
    state.unpin(a)
    state.pin(...cids.map((cid) => pinOf(cid)))
    await settle()
    await tracker.stop()
    expect(ipfs.running).toBe(0)
    ipfs.failingUnpins.clear()
    ipfs.stuck.clear()
    ipfs.journal.length = 0
    await start()
    await settle()
    expect([...ipfs.pinned.keys()].sort()).toEqual(cids.sort())
    expect(ipfs.journal.filter((call) => call.startsWith('pin b'))).toHaveLength(7)
  })

  it('pins again what IPFS has lost meanwhile, if listing its pins is cheap', async () => {
    await start()
    state.pin(pinOf(a), pinOf(b))
    await settle()
    await tracker.stop()
    ipfs.pinned.delete(a)
    Object.assign(ipfs, { listsAtOnce: true })
    await start()
    expect([...ipfs.pinned.keys()].sort()).toEqual([a, b].sort())
  })

  it('does not take a listed pin for a stored one if IPFS lists pending pins', async () => {
    state.pin(pinOf(a))
    ipfs.pinned.set(a, 3)
    const pending = () => Promise.reject(new Error('pending'))
    Object.assign(ipfs, { listsPendingPins: true, pin: pending, pinLocal: pending })
    await start()
    await settle()
    expect((await tracker.status(a)).status).toBe(TrackerStatus.pinError)
  })

  it('with an empty ledger adopts the existing IPFS pins with a single listing', async () => {
    state.pin(pinOf(a), pinOf(b))
    ipfs.pinned.set(a, 3)
    await start()
    await settle()
    expect(ipfs.journal.filter((call) => call.startsWith('pin bafk'))).toEqual([`pin ${b}`])
    expect(await ledger.get(a)).toBe('adopted')
    expect((await tracker.explain(a)).ledger).toBe('held')
  })

  it('with an empty ledger unpins a CID that is removed before IPFS has listed its pins', async () => {
    state.pin(pinOf(a), pinOf(b))
    ipfs.pinned.set(a, IpfsPinStatus.recursive)
    ipfs.slowList = true
    await start()
    state.unpin(a)
    await settle()
    expect([...ipfs.pinned.keys()]).toEqual([])
  })

  it('with an empty ledger requests each pin if IPFS cannot list its pins', async () => {
    state.pin(pinOf(a), pinOf(b))
    ipfs.pinned.set(a, 3)
    ipfs.failingList = failure('no list')
    await start()
    await settle()
    expect(ipfs.journal.filter((call) => call.startsWith('pin bafk')).sort()).toEqual([`pin ${a}`, `pin ${b}`].sort())
  })

  it('unpins a CID that is removed during the comparison', async () => {
    await start()
    state.pin(pinOf(a))
    await settle()
    await tracker.stop()
    // Record the pin as unconfirmed, as if the tracker had been stopped before the pin finished.
    ledger.marks.set(a, 'started')
    const list = state.list.bind(state)
    const read = Promise.withResolvers<void>()
    state.list = async function* (options) {
      for await (const chunk of list(options)) {
        await read.promise
        yield chunk
      }
    }
    await start()
    ipfs.hung = true
    state.unpin(a)
    await settle()
    read.resolve()
    await settle()
    ipfs.heal()
    await settle()
    expect(ipfs.pinned.has(a)).toBe(false)
    expect(ledger.marks.size).toBe(0)
  })

  it('compares everything after a snapshot', async () => {
    await start()
    state.pin(pinOf(a))
    await settle()
    state.replace([pinOf(b)])
    await settle()
    await settle()
    expect([...ipfs.pinned.keys()]).toEqual([b])
  })
})

describe('the sweep', () => {
  beforeEach(() => start())

  it('finds what IPFS lost and pins it again', async () => {
    state.pin(pinOf(a))
    await settle()
    ipfs.pinned.clear()
    expect(await tracker.status(a)).toMatchObject({
      status: TrackerStatus.unexpectedlyUnpinned,
      error: 'the item should be pinned but it is not',
    })
    const recovered = await collect(tracker.recoverAll())
    expect(recovered.map(({ cid }) => cid)).toEqual([a])
    await settle()
    expect(ipfs.pinned.has(a)).toBe(true)
    expect(await collect(tracker.recoverAll())).toEqual([])
  })

  it('adopts pins that IPFS already has', async () => {
    ipfs.pinned.set(a, 3)
    state.pins.set(a, pinOf(a))
    expect(await collect(tracker.recoverAll())).toEqual([])
    expect(ledger.marks.get(a)).toBe('held')
  })

  it('changes nothing while IPFS is unreachable', async () => {
    state.pin(pinOf(a))
    await settle()
    ipfs.away = true
    await expect(collect(tracker.recoverAll())).rejects.toMatchObject({ code: 'IPFS_UNREACHABLE' })
  })
})

describe('statuses', () => {
  beforeEach(() => start())

  it('have a pin once that is removed during the listing', async () => {
    state.pin(pinOf(a), pinOf(b))
    await settle()
    ipfs.failingUnpins.set(a, failure('busy')).set(b, failure('busy'))
    const listed: string[] = []
    for await (const infos of tracker.statusAll(0)) {
      if (listed.length === 0) state.unpin(a, b)
      await settle()
      listed.push(...infos.map(({ cid }) => cid))
    }
    expect(listed.toSorted()).toEqual([a, b].sort())
  })

  it('are filtered from memory for operations, and from the pinset otherwise', async () => {
    ipfs.failingPins.set(a, failure('no'))
    state.pin(pinOf(a, { name: 'A' }), pinOf(b), { ...pinOf(cidOf('c')), allocations: ['other'] })
    await settle()
    const statuses = async (filter: number) => (await collect(tracker.statusAll(filter))).map(({ status }) => status)
    ipfs.hung = true
    expect(await statuses(TrackerStatus.pinError)).toEqual([TrackerStatus.pinError])
    expect(await statuses(TrackerStatus.remote)).toEqual([TrackerStatus.remote])
    ipfs.hung = false
    expect(await statuses(TrackerStatus.pinned)).toEqual([TrackerStatus.pinned])
    expect(await statuses(TrackerStatus.unexpectedlyUnpinned)).toEqual([])
    expect((await statuses(0)).sort((x, y) => x - y)).toEqual([
      TrackerStatus.pinError,
      TrackerStatus.pinned,
      TrackerStatus.remote,
    ])
  })

  it('are streamed immediately, while a large pin list is still loading', async () => {
    const cids = Array.from({ length: 30 }, (_, i) => cidOf(`pin ${i}`))
    state.pin(...cids.map((cid) => pinOf(cid)))
    await settle()
    ipfs.slowList = true
    const infos = await collect(tracker.statusAll(TrackerStatus.pinned))
    expect(infos.map(({ cid }) => cid).sort()).toEqual(cids.sort())
  })

  it('list errors without scanning the pinset while IPFS is reachable', async () => {
    ipfs.failingPins.set(b, failure('no'))
    state.pin(pinOf(a), pinOf(b))
    await settle()
    const error = TrackerStatus.pinError | TrackerStatus.unpinError | TrackerStatus.clusterError
    const list = state.list.bind(state)
    let walks = 0
    state.list = (options) => {
      walks++
      return list(options)
    }
    expect((await collect(tracker.statusAll(error))).map(({ cid }) => cid)).toEqual([b])
    expect(walks).toBe(0)
    ipfs.away = true
    const infos = await collect(tracker.statusAll(error))
    expect(infos.map(({ cid, status }) => [cid, status]).sort()).toEqual(
      [
        [a, TrackerStatus.clusterError],
        [b, TrackerStatus.pinError],
      ].sort(),
    )
  })

  it('are cluster_error if they depend on IPFS and it is unreachable', async () => {
    state.pin(pinOf(a))
    await settle()
    ipfs.away = true
    expect(await statusOf(a)).toBe(TrackerStatus.clusterError)
    const [info] = await collect(tracker.statusAll(0))
    expect(info).toMatchObject({ status: TrackerStatus.clusterError })
    expect(info?.error).toContain('connection refused')
  })
})

describe('pins that overflow into the backlog', () => {
  const many = Array.from({ length: FRONT_MAX + 300 }, (_, i) => cidOf(`many ${i}`))
  const last = cidOf(`many ${many.length - 1}`)
  const pinned = () => [...ipfs.pinned.keys()]
  const finish = async () => {
    resume()
    for (let turn = 0; turn < many.length && (tracker.pinQueueSize() > 0 || ipfs.running > 0); turn++) await settle()
    await settle()
  }
  let resume: () => void

  beforeEach(async () => {
    await start()
    resume = await tracker.pause({ untilIdle: true })
    state.pin(...many.map((cid) => pinOf(cid)))
  })

  it('all count as queued', async () => {
    expect(await statusOf(last)).toBe(TrackerStatus.pinQueued)
    expect(tracker.operations.has(last)).toBe(true)
    expect(tracker.pinQueueSize()).toBe(many.length)
    expect(await tracker.work()).toMatchObject({ queued: many.length })
    expect((await tracker.explain(last)).operation).toMatchObject({ queue: 'priority', position: many.length - 1 })
  })

  it('are pinned in arrival order, even if one is pinned again', async () => {
    state.pin(pinOf(cidOf(`many ${FRONT_MAX + 1}`)))
    await finish()
    expect(pinned()).toEqual(many)
    expect(tracker.operations.has(last)).toBe(false)
  })

  it('are listed once each, even while the queue advances', async () => {
    const listed: string[] = []
    for await (const infos of tracker.statusAll(TrackerStatus.pinQueued)) {
      listed.push(...infos.map(({ cid }) => cid))
      if (listed.length === 100) for (const cid of many.slice(0, 200)) state.unpin(cid)
    }
    expect(listed.toSorted()).toEqual(many.slice(200).sort())
  })

  it('are skipped if they are unpinned while queued', async () => {
    state.unpin(last)
    await finish()
    expect(pinned()).toEqual(many.slice(0, -1))
  })

  it('are pinned with the options that they have when they run', async () => {
    state.pin({ ...pinOf(last), maxDepth: 0 })
    await finish()
    expect(ipfs.pinned.get(last)).toBe(IpfsPinStatus.direct)
    expect(ipfs.pinned.size).toBe(many.length)
  })

  it('are pinned before garbage collection if their content is local', async () => {
    ipfs.stuck.add(cidOf(`many ${FRONT_MAX + 1}`))
    await tracker.pinLocalContent({})
    expect(pinned().sort()).toEqual(many.toSpliced(FRONT_MAX + 1, 1).sort())
    expect(tracker.pinQueueSize()).toBe(1)
  })

  it('do not exceed the queue size limit', async () => {
    await tracker.stop()
    tracker = newTracker({ maxPinQueueSize: many.length - 1 })
    await tracker.pause({ untilIdle: true })
    tracker.apply(many.map((cid, index) => ({ type: 'pin', index, pin: pinOf(cid) })))
    expect(await tracker.work()).toMatchObject({ queued: many.length - 1, failed: 1 })
    expect(await statusOf(last)).toBe(TrackerStatus.pinError)
  })
})
