import { IpfsPinStatus, type PinInfo, pinOf, TrackerStatus } from '@cluster/interface'
import { MemoryState } from '@cluster/pinset/harness'
import { defaultTrackerConfig, MemoryLedger, type TrackerConfig } from '@cluster/replica'
import type { TestTracker } from '@cluster/replica/harness'
import { cidOf, FakeIpfs, MemoryLogger, settle, VirtualClock } from '@cluster/testkit'
import { beforeEach, describe, expect, it } from 'vitest'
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
let handover: { held: number; needed: number } | Promise<never>

const newTracker = (config: Partial<TrackerConfig> = {}): TestTracker =>
  trackerOf({
    self: SELF,
    state,
    ipfs,
    ledger,
    clock,
    logger,
    config: { ...defaultTrackerConfig, ...config },
    handover: async () => handover,
  })

const start = async (config: Partial<TrackerConfig> = {}): Promise<void> => {
  tracker = newTracker(config)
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

beforeEach(() => {
  state = new MemoryState()
  ipfs = new FakeIpfs()
  ledger = new MemoryLedger()
  clock = new VirtualClock()
  logger = new MemoryLogger()
  handover = { held: 1, needed: 1 }
})

describe('following the pinset', () => {
  beforeEach(() => start())

  it('keeps a pin that moved to other peers until enough of them hold it', async () => {
    state.pin(pinOf(a))
    await settle()
    handover = { held: 0, needed: 1 }
    state.pin({ ...pinOf(a), allocations: ['other'] })
    await settle()
    expect(ipfs.pinned.has(a)).toBe(true)
    expect(await tracker.status(a)).toMatchObject({
      status: TrackerStatus.remote,
      error: 'replica kept until the allocated peers hold the pin: pinned on 0 of 1',
    })
    handover = { held: 1, needed: 1 }
    await clock.advance(10_000)
    expect(ipfs.pinned.has(a)).toBe(false)
  })

  it('aborts the unpin of a moved pin that moves again, and waits for its new peers', async () => {
    state.pin(pinOf(a))
    await settle()
    const unpin = ipfs.unpin.bind(ipfs)
    const sent = Promise.withResolvers<void>()
    ipfs.unpin = (cid, options) => sent.promise.then(() => options?.signal?.throwIfAborted() ?? unpin(cid, options))
    state.pin({ ...pinOf(a), allocations: ['other'] })
    await settle()
    handover = { held: 0, needed: 1 }
    state.pin({ ...pinOf(a), allocations: ['third'] })
    sent.resolve()
    await settle()
    expect(ipfs.pinned.has(a)).toBe(true)
  })

  it('also keeps a moved pin that was about to be pinned again', async () => {
    state.pin(pinOf(a))
    await settle()
    ipfs.away = true
    state.pin(pinOf(a, { name: 'new' }))
    await settle()
    handover = { held: 0, needed: 1 }
    state.pin({ ...pinOf(a), allocations: ['other'] })
    await settle()
    ipfs.away = false
    await clock.advance(2_000)
    expect(ipfs.pinned.has(a)).toBe(true)
  })

  it('keeps content from a local add until other peers hold it, if the pin moves before IPFS has pinned it', async () => {
    const resume = await tracker.pause({ untilIdle: true })
    ipfs.stuck.add(b)
    state.pin(pinOf(a), pinOf(b))
    await settle()
    handover = { held: 0, needed: 1 }
    state.pin({ ...pinOf(a), allocations: ['other'] }, { ...pinOf(b), allocations: ['other'] })
    await tracker.pinLocalContent({})
    expect([...ipfs.pinned.keys()]).toEqual([a])
    resume()
    await settle()
    expect(await statusOf(a)).toBe(TrackerStatus.remote)
    // None of the content of `b` is local, so the tracker does not keep fetching it.
    expect(ipfs.busy.has(b)).toBe(false)
    handover = { held: 1, needed: 1 }
    await clock.advance(10_000)
    expect(ipfs.pinned.size).toBe(0)
    expect(ledger.marks.size).toBe(0)
  })
})

describe('with unpin_disable', () => {
  beforeEach(async () => {
    ipfs.keepsPins = true
    await start()
    state.pin(pinOf(a), pinOf(b))
    await settle()
    state.unpin(a)
    state.pin({ ...pinOf(b), allocations: ['other'] })
    await settle()
  })

  it('keeps removed and moved pins, without reporting a failure', async () => {
    expect([...ipfs.pinned.keys()].sort()).toEqual([a, b].sort())
    expect(await tracker.explain(a)).toMatchObject({ ledger: 'held', operation: undefined })
    expect(await tracker.explain(b)).toMatchObject({ ledger: 'held', operation: undefined })
    expect(await collect(tracker.recoverAll())).toEqual([])
    expect(ipfs.journal.filter((call) => call.startsWith('unpin'))).toEqual([])
    expect(logger.lines.filter(({ level }) => level === 'warn')).toMatchObject([
      { text: 'unpin_disable is set: pins removed from the pinset stay pinned in IPFS' },
    ])
  })

  it('unpins all of them once unpinning is enabled again', async () => {
    await tracker.stop()
    ipfs.keepsPins = false
    await start()
    await settle()
    expect([...ipfs.pinned.keys()]).toEqual([])
  })
})

describe('operations on one CID', () => {
  beforeEach(() => start())

  it('pins a CID directly right after its recursive pin was removed', async () => {
    state.pin(pinOf(a))
    await settle()
    state.unpin(a)
    state.pin(pinOf(a, { mode: 'direct' }))
    await settle()
    expect(ipfs.pinned.get(a)).toBe(IpfsPinStatus.direct)
    expect(await statusOf(a)).toBe(TrackerStatus.pinned)
  })

  it('unpins again in case an aborted pin has completed late', async () => {
    ipfs.stuck.add(a)
    state.pin(pinOf(a))
    await settle()
    state.unpin(a)
    await settle()
    ipfs.pinned.set(a, 3)
    await collect(tracker.recoverAll())
    await settle()
    expect(ipfs.pinned.has(a)).toBe(false)
    expect(ledger.marks.size).toBe(0)
  })

  it('sends no unpin for a CID that IPFS has not pinned, since a user may be pinning it', async () => {
    ipfs = Object.assign(new FakeIpfs(), { ownerOf: async () => undefined })
    await start()
    await search(a)
    state.unpin(a)
    await settle()
    expect(ipfs.journal).toEqual([`pin ${a}`, `pin ended ${a}`])
    expect(await statusOf(a)).toBe(TrackerStatus.unpinned)
  })
})

describe('concurrency', () => {
  it('unpins immediately, however many moved pins are waiting for confirmation from other peers', async () => {
    await start()
    const moved = Array.from({ length: 20 }, (_, i) => cidOf(`moved ${i}`))
    state.pin(pinOf(a), ...moved.map((cid) => pinOf(cid)))
    await settle()
    await settle()
    handover = new Promise(() => {})
    state.pin(...moved.map((cid) => ({ ...pinOf(cid), allocations: ['hung'] })))
    await settle()
    state.unpin(a)
    await settle()
    expect([...ipfs.pinned.keys()].sort()).toEqual(moved.sort())
    expect((await tracker.explain(moved.at(-1) ?? '')).operation).toMatchObject({ kind: 'remote', queue: 'unpin' })
  })
})

describe('restart', () => {
  it('pins a CID again if it may have been unpinned during the stop', async () => {
    await start()
    state.pin(pinOf(a))
    await settle()
    ipfs.hung = true
    state.unpin(a)
    await settle()
    await tracker.stop()
    ipfs.heal()
    // While this peer was down, the IPFS daemon completed the unpin, and then the CID was pinned again in the cluster.
    ipfs.pinned.delete(a)
    state.pin(pinOf(a))
    await start()
    expect(ipfs.pinned.has(a)).toBe(true)
  })
})
