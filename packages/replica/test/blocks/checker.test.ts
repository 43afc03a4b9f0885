import { EventEmitter } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ClusterError, type IpfsConnector, IpfsPinStatus, pinOf, TrackerStatus } from '@cluster/interface'
import { completeFake } from '@cluster/peer-kit/harness'
import { MemoryState } from '@cluster/pinset/harness'
import { type JsonFiles, pause, Workers } from '@cluster/runtime'
import { jsonFilesIn } from '@cluster/runtime/files'
import { cidOf, MemoryLogger, SeededRandom, settle, VirtualClock } from '@cluster/testkit'
import { describe, expect, it, onTestFinished } from 'vitest'
import type { CheckOptions } from '../../src/blocks/check/check.ts'
import { ReplicaChecker } from '../../src/blocks/check/checker.ts'
import type { ScrubRecord } from '../../src/blocks/check/record.ts'
import { VerifiedBlocks } from '../../src/blocks/verified.ts'
import type { TrackerEvents } from '../../src/tracker/deps.ts'

const MINUTE = 60_000
const HOUR = 60 * MINUTE
const DAY = 24 * HOUR
const BLOCK_BYTES = 10_000
const withoutInterval = { scrubIntervalMs: 0, scrubBytesPerSecond: BLOCK_BYTES }
const leaf = { cid: cidOf('leaf'), why: 'it does not match its hash' }

const pinEverywhere = (cid: string) => pinOf(cid, { replicationFactorMin: -1, replicationFactorMax: -1 })

/** Advances the clock until `work` is done. */
async function run<T>(clock: VirtualClock, work: Promise<T>): Promise<T> {
  let isOver = false
  const end = () => (isOver = true)
  work.then(end, end)
  await settle()
  while (!isOver) await clock.advance(250)
  return work
}

/** A checker alone, on a disk whose pins have ten blocks each. By default it may read one block per second. */
async function alone(count: number, settings = { scrubIntervalMs: DAY, scrubBytesPerSecond: BLOCK_BYTES }) {
  const [state, clock] = [new MemoryState(), new VirtualClock()]
  state.pin(...Array.from({ length: count }, (_, i) => pinEverywhere(cidOf(`pin ${i}`))))
  const cids = (await Array.fromAsync(state.list())).flat().map(({ cid }) => cid)
  const disk = {
    isAway: false,
    unreadable: new Set<string>(),
    bad: new Set<string>(),
    /** The pins with a bad block that only a whole read finds. */
    badLeaf: new Set<string>(),
    unpinned: new Set<string>(),
    /** How long a whole read takes, unless it is a scrub's, and the pins of those that have begun. */
    wholeMs: 0,
    wholes: [] as string[],
    report: (_block: { cid: string; why: string; isNew?: boolean }) => {},
    blocks: [] as string[],
    paths: [] as string[],
    repairs: [] as string[],
    replaced: [] as string[],
    saved: undefined as ScrubRecord | undefined,
  }
  const readBack: IpfsConnector['readBack'] = async ({ cid }, { resumable, isWhole, copiesOf, signal } = {}) => {
    const isBad = disk.bad.has(cid) || (isWhole === true && disk.badLeaf.has(cid))
    const found = { blocks: 1, bytes: 0, repaired: 0, bad: Number(isBad), why: '' }
    if (copiesOf !== undefined) {
      disk.replaced.push(cid)
      return found
    }
    if (isWhole && resumable === undefined) {
      disk.wholes.push(cid)
      if (disk.wholeMs > 0) await pause(clock, disk.wholeMs, signal)
      return { ...found, bytes: 10 * BLOCK_BYTES }
    }
    if (resumable === undefined) disk.paths.push(cid)
    for (let i = resumable?.from[0] ?? 0; i < 10; i++) {
      if (disk.isAway) throw new Error('socket hang up')
      if (disk.unreadable.has(cid)) throw new Error('too many open files')
      if (resumable === undefined) break
      disk.blocks.push(`${cid}/${i}`)
      await resumable.onBlock(BLOCK_BYTES, [i])
    }
    return found
  }
  const memory: JsonFiles = {
    read: async (_, schema) => {
      const parsed = schema.safeParse(disk.saved)
      return parsed.success ? parsed.data : undefined
    },
    write: async (_, text) => {
      disk.saved = JSON.parse(text)
    },
  }
  const trackerEvents = new EventEmitter<TrackerEvents>()
  const start = async (files = memory) => {
    trackerEvents.removeAllListeners()
    const workers = new Workers({ clock, logger: new MemoryLogger() }).group()
    const checker = new ReplicaChecker({
      workers,
      self: 'self',
      state,
      settings,
      files,
      clock,
      logger: new MemoryLogger(),
      random: new SeededRandom(1),
      capacity: { own: { space: undefined } },
      identity: { ipfsIdentity: async () => ({ id: undefined, addresses: [], error: disk.isAway ? 'refused' : '' }) },
      ipfs: completeFake({
        readBack,
        pinLsCid: async ({ cid }) => (disk.unpinned.has(cid) ? IpfsPinStatus.unpinned : IpfsPinStatus.recursive),
        blockGet: (cid) => Promise.reject(new ClusterError('CONTENT_NOT_HERE', { cid })),
        onBadBlock(listener) {
          disk.report = listener
          return () => {}
        },
      }),
      reader: { copiesOf: () => () => ReadableStream.from([]) },
      verified: new VerifiedBlocks({ ipfs: completeFake(), clock, logger: new MemoryLogger() }),
      trackerEvents,
      tracker: {
        status: async () => ({ status: TrackerStatus.pinned }),
        holding: async (cid) => (disk.unpinned.has(cid) ? 'root' : 'pin'),
        isRepairing: (cid) => disk.badLeaf.has(cid) && disk.repairs.includes(cid),
        async repair(cid) {
          disk.repairs.push(cid)
          trackerEvents.emit('damage', cid)
        },
      },
    })
    onTestFinished(() => checker.stop())
    await checker.load()
    await workers.start()
    await settle()
    return checker
  }
  return { cids, state, disk, clock, settings, trackerEvents, start }
}

const alertsOf = ({ alerts }: ReplicaChecker) => Object.fromEntries(alerts.map(({ name, value }) => [name, value]))

it('replaces the first 32 blocks that the node reports, before a scrub has found their pins', async () => {
  const { disk, start } = await alone(1)
  await start()
  const blocks = Array.from({ length: 40 }, (_, i) => cidOf(`block ${i}`))
  for (const cid of blocks) for (const isNew of [true, false]) disk.report({ cid, why: 'corrupt', isNew })
  expect(disk.replaced).toEqual(blocks.slice(0, 32))
})

describe('a scrub', () => {
  it('reads every block once per interval, within the limit', async () => {
    const { disk, clock, start } = await alone(10, { scrubIntervalMs: HOUR, scrubBytesPerSecond: BLOCK_BYTES })
    const checker = await start()
    await clock.advance(50_500)
    expect(disk.blocks).toHaveLength(51)
    expect(checker.scrubStatus).toMatchObject({ completedAt: undefined, progress: 0.5 })
    await clock.advance(HOUR - 2 * MINUTE)
    expect([disk.blocks.length, new Set(disk.blocks).size]).toEqual([100, 100])
    expect(checker.scrubStatus).toMatchObject({ completedAt: expect.any(BigInt), progress: undefined })
    await clock.advance(5 * MINUTE)
    expect(disk.blocks).toHaveLength(200)
    expect(checker.alerts).toEqual([])
  })

  it('names the limit that would suffice, and applies a new limit at once', async () => {
    const { clock, settings, start } = await alone(10, { scrubIntervalMs: HOUR, scrubBytesPerSecond: 1 })
    const checker = await start()
    expect(alertsOf(checker).scrub_behind).toContain('Raise scrub_bytes_per_second above 3')
    settings.scrubBytesPerSecond = 100 * BLOCK_BYTES
    await clock.advance(5_000)
    expect(checker.scrubStatus?.completedAt).toBeDefined()
    expect(checker.alerts).toEqual([])
  })

  it('finishes a pin that takes longer than the peer stays up, and is not repeated after a restart', async () => {
    const { disk, clock, start } = await alone(2)
    for (let restarts = 0; restarts < 20; restarts++) {
      const checker = await start()
      await clock.advance(4_500)
      await checker.stop()
    }
    expect(new Set(disk.blocks).size).toBe(20)
    expect(disk.blocks.length).toBeLessThan(30)
    expect((await start()).scrubStatus?.completedAt).toBeDefined()
  })

  it('saves its position while it runs, in case of a crash', async () => {
    const { cids, disk, clock, start } = await alone(5)
    await start()
    await clock.advance(35_000)
    expect(disk.saved?.scrub?.after).toBeOneOf(cids.slice(2, 4))
  })

  it.each(['{"scrub":', '{"isExtraDue":false,"corruptBlocks":0,"repairedBlocks":0,"quick":{"after":"x"}}'])(
    'starts over if its file is %s',
    async (text) => {
      const { clock, start } = await alone(1)
      const folder = await mkdtemp(join(tmpdir(), 'scrub-'))
      onTestFinished(() => rm(folder, { recursive: true }))
      await writeFile(join(folder, 'scrub.json'), text)
      const file = jsonFilesIn(folder)
      const checker = await start({ ...file, write: () => Promise.reject(new Error('the disk is full')) })
      await clock.advance(MINUTE)
      expect(checker.scrubStatus?.completedAt).toBeDefined()
    },
  )

  it('waits out an IPFS outage, which is no corruption, and then samples many pins', async () => {
    const { cids, disk, clock, start } = await alone(20)
    const checker = await start()
    await clock.advance(15_000)
    disk.isAway = true
    await clock.advance(HOUR)
    expect(checker.scrubStatus).toMatchObject({ completedAt: undefined, corruptBlocks: 0 })
    Object.assign(disk, { isAway: false, paths: [] })
    await clock.advance(5_000)
    expect(disk.paths.toSorted()).toEqual(cids.toSorted())
    await clock.advance(5 * MINUTE)
    expect(new Set(disk.blocks).size).toBe(200)
    expect(checker.scrubStatus?.completedAt).toBeDefined()
    expect(disk.repairs).toEqual([])
  })

  it('is incomplete until a pin that IPFS failed to read has been read', async () => {
    const { cids, disk, clock, start } = await alone(3)
    disk.unreadable.add(cids[0] ?? '')
    const checker = await start()
    await clock.advance(3 * HOUR)
    expect(disk.blocks).toHaveLength(20)
    expect(checker.scrubStatus?.completedAt).toBeUndefined()
    expect(alertsOf(checker).scrub_behind).toContain('failed to read 1 pin')
    disk.unreadable.clear()
    await clock.advance(HOUR + 2 * MINUTE)
    expect(disk.blocks).toHaveLength(30)
    expect(checker.scrubStatus?.completedAt).toBeDefined()
    expect(checker.alerts).toEqual([])
  })
})

describe('a lost block', () => {
  it('starts a quick check and one scrub, even without an interval and across a restart', async () => {
    const { cids, disk, clock, start } = await alone(5, withoutInterval)
    const before = await start()
    await clock.advance(HOUR + 1_000)
    expect(disk.blocks).toEqual([])
    disk.paths = []
    before.reportBadBlock({ cid: cidOf('leaf'), pin: cids[3] })
    await settle()
    expect(disk.paths).toEqual(cids)
    await before.stop()
    const checker = await start()
    await clock.advance(DAY + HOUR)
    expect(disk.blocks).toHaveLength(51)
    expect(checker.scrubStatus?.corruptBlocks).toBe(1)
    expect(checker.alerts).toEqual([])
  })

  it('does not keep restarting the checks while the disk keeps failing', async () => {
    const { cids, disk, clock, start } = await alone(20, withoutInterval)
    disk.bad = new Set(cids)
    const checker = await start()
    await clock.advance(HOUR)
    expect(disk.blocks).toHaveLength(200)
    expect(checker.scrubStatus?.completedAt).toBeDefined()
    expect(Object.keys(alertsOf(checker))).toEqual(['corrupt_blocks'])
  })

  it('is counted once, however often its repair is retried', async () => {
    const { cids, trackerEvents, start } = await alone(1)
    const [cid = ''] = cids
    const checker = await start()
    trackerEvents.emit('damage', cid)
    for (const repaired of [1, 0, 0]) trackerEvents.emit('repair', cid, { repaired, bad: 2 })
    expect(checker.scrubStatus).toMatchObject({ corruptBlocks: 3, repairedBlocks: 1 })
    trackerEvents.emit('repair', cid, { repaired: 2, bad: 0 })
    expect(checker.scrubStatus).toMatchObject({ corruptBlocks: 3, repairedBlocks: 3 })
  })
})

describe('a reported block', () => {
  it('affects only its own pins, which are found within the limit and across a restart', async () => {
    const { cids, disk, clock, start } = await alone(10, withoutInterval)
    const before = await start()
    disk.badLeaf = new Set(cids.slice(7, 9))
    disk.report(leaf)
    await settle()
    expect(disk.saved?.isExtraDue).toBe(true)
    await clock.advance(20_500)
    expect([disk.blocks.length, disk.wholes, disk.repairs]).toEqual([21, [], []])
    await before.stop()
    await start()
    await clock.advance(5 * MINUTE)
    expect([disk.blocks.length, disk.repairs]).toEqual([101, cids.slice(7, 9)])
  })

  it('is searched for soon, even if the search for another has passed its pin', async () => {
    const { cids, disk, clock, start } = await alone(5, withoutInterval)
    await start()
    disk.report({ ...leaf, cid: cidOf('other') })
    await settle()
    await clock.advance(30_000)
    disk.badLeaf = new Set(cids.slice(0, 1))
    disk.report(leaf)
    await clock.advance(3 * MINUTE)
    expect(disk.repairs).toEqual(cids.slice(0, 1))
  })

  it('starts one search, however often its repair runs into it', async () => {
    const { cids, disk, clock, start } = await alone(2, withoutInterval)
    await start()
    disk.badLeaf = new Set(cids.slice(1))
    for (let hour = 0; hour < 26; hour++) {
      disk.report(leaf)
      await clock.advance(HOUR)
    }
    expect(disk.blocks).toHaveLength(20)
  })

  it('is no damage if this peer need not have it', async () => {
    const { cids, state, disk, start } = await alone(1, withoutInterval)
    const direct = pinOf(cidOf('direct'), { mode: 'direct', replicationFactorMin: -1, replicationFactorMax: -1 })
    state.pin(direct)
    disk.unpinned = new Set(cids)
    const checker = await start()
    for (const pin of [direct.cid, cids[0], cidOf('unknown'), undefined]) checker.reportBadBlock({ cid: leaf.cid, pin })
    await settle()
    expect([disk.repairs, checker.alerts]).toEqual([[], []])
  })
})

describe('a check', () => {
  const handover: CheckOptions = { depth: 'whole', priority: 'handover' }
  const verify: CheckOptions = { depth: 'whole', priority: 'verify' }
  const quota: CheckOptions = { depth: 'whole', priority: 'quota', maxAgeMs: MINUTE }

  async function withChecker(settings = withoutInterval) {
    const { cids, disk, clock, trackerEvents, start } = await alone(10, settings)
    return { pin: pinOf(cids[0] ?? ''), disk, clock, trackerEvents, checker: await start() }
  }

  it('waits neither for a scrub nor for the long reads of others, which free their slots when aborted', async () => {
    const { pin, disk, checker } = await withChecker({ scrubIntervalMs: DAY, scrubBytesPerSecond: 1 })
    const control = new AbortController()
    disk.wholeMs = HOUR
    const long = Array.from({ length: 40 }, () => checker.check(pin, { ...verify, signal: control.signal }))
    await settle()
    expect(disk.wholes).toHaveLength(8)
    disk.wholeMs = 0
    for (const options of [quota, handover, { ...verify, client: 'other' }]) await checker.check(pin, options)
    control.abort()
    await Promise.allSettled(long)
    await checker.check(pin, verify)
    expect(disk.wholes).toHaveLength(12)
  })

  it('slows a scrub down, but does not stop it', async () => {
    const { pin, disk, clock, checker } = await withChecker({
      scrubIntervalMs: DAY,
      scrubBytesPerSecond: 10 * BLOCK_BYTES,
    })
    for (let i = 0; i < 80; i++) {
      await checker.check(pin, verify)
      await clock.advance(100)
    }
    expect(disk.blocks.length).toBeGreaterThanOrEqual(20)
    expect(disk.blocks.length).toBeLessThan(25)
  })

  it('shares its result with quotas, but not with handovers or verify', async () => {
    const { pin, disk, clock, checker } = await withChecker()
    disk.wholeMs = 2_000
    for (const options of [verify, verify, handover]) await run(clock, checker.check(pin, options))
    disk.wholeMs = 0
    expect(await checker.check(pin, quota)).toMatchObject({ verdict: 'intact', bytes: 10 * BLOCK_BYTES })
    expect(disk.wholes).toHaveLength(3)
    await clock.advance(MINUTE)
    await checker.check(pin, quota)
    expect(disk.wholes).toHaveLength(4)
  })

  it.each([5_000, 15_000])('of 10 s is repeated for a handover if a block is reported after %i ms', async (ms) => {
    const { pin, disk, clock, checker } = await withChecker()
    const poll = () => checker.poll(pin, { ...handover, waitMs: 0 })
    disk.wholeMs = 10_000
    clock.schedule(ms, () => disk.report(leaf))
    for (let i = 0; i < 2; i++) {
      expect(await poll()).toBe('reading')
      await clock.advance(MINUTE)
    }
    expect(await poll()).toMatchObject({ verdict: 'intact' })
  })

  it.each(['tracker', 'node'])('is repeated if a block that the %s has repaired goes bad again', async (repairer) => {
    const { clock, pin, disk, trackerEvents, checker } = await withChecker()
    disk.report(leaf)
    disk.wholeMs = 2_000
    await run(clock, checker.check(pin, handover))
    disk.wholeMs = 0
    disk.report(leaf)
    expect(await checker.check(pin, handover)).toHaveProperty('isCached')
    if (repairer === 'tracker') trackerEvents.emit('repair', pin.cid, { repaired: 1, bad: 0 })
    disk.report({ ...leaf, isNew: repairer === 'node' })
    expect(await checker.check(pin, handover)).not.toHaveProperty('isCached')
  })

  it('is repeated if the tracker runs into damage', async () => {
    const { pin, trackerEvents, checker } = await withChecker()
    await checker.check(pin, quota)
    trackerEvents.emit('damage', pin.cid)
    expect(await checker.check(pin, quota)).not.toHaveProperty('isCached')
  })

  it('keeps its result for a handover while many other pins are verified', async () => {
    const { pin, disk, clock, checker } = await withChecker()
    disk.wholeMs = 2_000
    await run(clock, checker.check(pin, handover))
    await clock.advance(1_000)
    disk.wholeMs = 0
    for (let i = 0; i < 10_001; i++) await checker.check({ cid: `${i}`, maxDepth: -1 }, verify)
    expect(await checker.check(pin, handover)).toHaveProperty('isCached')
  })

  it('takes a missing block for damage only if IPFS has completed the pin', async () => {
    const { pin, disk, checker } = await withChecker()
    for (const set of [disk.badLeaf, disk.unpinned]) set.add(pin.cid)
    expect(await checker.check(pin, handover)).toMatchObject({ verdict: 'incomplete' })
    disk.unpinned.clear()
    expect(await checker.check(pin, handover)).toMatchObject({ verdict: 'damaged' })
    expect(disk.repairs).toEqual([pin.cid])
  })
})
