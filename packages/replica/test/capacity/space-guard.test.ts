import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  type AbortOptions,
  type CidText,
  ClusterError,
  type IpfsConnector,
  IpfsPinStatus,
  type Pin,
  type PinCallOptions,
  pinOf,
} from '@cluster/interface'
import { completeFake } from '@cluster/peer-kit/harness'
import { pause, Workers, withMethods } from '@cluster/runtime'
import { cidOf, FakeIpfs, file, MemoryLogger, SeededRandom, settle, VirtualClock } from '@cluster/testkit'
import { describe, expect, it, onTestFinished } from 'vitest'
import { Capacity, type CapacityDeps } from '../../src/capacity/capacity.ts'
import { pendingCollectionFile } from '../../src/capacity/pending-collection.ts'
import { Reclaimer, type ReclaimerDeps } from '../../src/capacity/reclaimer.ts'
import { type Dag, dagOf, noise } from './dags.ts'

const DISK = 240_000
const NO_SPACE = { code: 'IPFS_NO_SPACE' }

/** A fake IPFS node with a finite disk, which downloads one block every `blockMs`. */
class SmallIpfs extends FakeIpfs {
  readonly clock = new VirtualClock()
  readonly network = new Map<CidText, Dag>()
  limit = DISK
  blockMs = 1
  downloaded = 0
  fullText = 'pin: write /ipfs/blocks/temp-1: no space left on device'

  get used(): number {
    return [...this.blocks.values()].reduce((sum, { length }) => sum + length, 0)
  }

  offer(dag: Dag): Pin {
    this.network.set(dag.cid, dag)
    return pinOf(dag.cid)
  }

  store({ blocks }: Dag): void {
    for (const [cid, data] of blocks) this.blocks.set(cid, data)
  }

  collect(): void {
    const kept = [...this.pinned.keys()].map((cid) => this.network.get(cid)?.blocks)
    for (const cid of this.blocks.keys()) if (!kept.some((blocks) => blocks?.has(cid))) this.blocks.delete(cid)
  }

  override async repoStat() {
    return { repoSize: BigInt(this.used), storageMax: BigInt(this.limit) }
  }

  override async pin({ cid }: Pin, { signal, isOffline, members, onProgress }: PinCallOptions = {}): Promise<void> {
    const dag = this.network.get(cid)
    if (dag === undefined) {
      await pause(this.clock, 120_000, signal)
      throw new ClusterError('IPFS_NO_PROGRESS', { cid, afterMs: 120_000 })
    }
    let blocks = 0
    for (const [key, data] of dag.blocks) {
      if (!this.blocks.has(key)) {
        if (isOffline && members === undefined) throw new ClusterError('CONTENT_NOT_HERE', { cid })
        await this.#download(key, data, signal)
      }
      onProgress?.({ blocks: ++blocks, bytes: undefined })
    }
    this.pinned.set(cid, IpfsPinStatus.recursive)
  }

  override async blockGet(cid: CidText, options: { isOffline?: boolean } & AbortOptions = {}): Promise<Uint8Array> {
    if (options.isOffline || this.blocks.has(cid)) return super.blockGet(cid, options)
    const data = [...this.network.values()].find(({ blocks }) => blocks.has(cid))?.blocks.get(cid)
    if (data === undefined) await pause(this.clock, 300_000, options.signal)
    else await this.#download(cid, data, options.signal)
    return super.blockGet(cid, options)
  }

  async #download(cid: CidText, data: Uint8Array, signal: AbortSignal | undefined): Promise<void> {
    await pause(this.clock, this.blockMs, signal)
    if (this.used + data.length > this.limit) throw new ClusterError('IPFS_FAILED', { why: this.fullText })
    this.blocks.set(cid, data)
    this.downloaded += data.length
  }
}

function setup(
  change: (ipfs: SmallIpfs) => Partial<
    Omit<CapacityDeps, 'ipfs'> & { ipfs: IpfsConnector } & Pick<ReclaimerDeps, 'pending' | 'autoGc'> & {
        collect(): Promise<void>
      }
  > = () => ({}),
) {
  const ipfs = new SmallIpfs()
  const { clock } = ipfs
  const collections: number[] = []
  const deps = {
    self: 'self',
    ipfs,
    state: { get: async () => undefined },
    remote: { pinSizes: async () => [] },
    config: { gc_when_full: true },
    metrics: () => [],
    isLive: () => false,
    isBusy: () => false,
    collect: async () => {
      collections.push(clock.monotonic())
      ipfs.collect()
    },
    clock,
    random: new SeededRandom(1),
    logger: new MemoryLogger(),
    ...change(ipfs),
  }
  const capacity = new Capacity({ ...deps, workers: new Workers(deps).group(), ipfs: completeFake(deps.ipfs) })
  const content = { collectUnattended: () => deps.collect().then(() => []), isAnyCollectable: async () => false }
  const reclaimer = new Reclaimer({ ...deps, capacity, content, workers: new Workers(deps) })
  /** Resolves to the error, or to undefined if the pin succeeds. */
  const attempt = (pin: Pin, options?: PinCallOptions) =>
    capacity.ipfs.pin(pin, options).then(
      () => undefined,
      (err: unknown) => err,
    )
  const run = async <T>(work: Promise<T>, ms = 10_000): Promise<T> => {
    await settle()
    await clock.advance(ms)
    return work
  }
  return { ipfs, clock, capacity, reclaimer, collections, attempt, run, pin: (pin: Pin) => run(attempt(pin)) }
}

const fileDag = (seed: string, bytes: number) => dagOf(file(seed, noise(seed, bytes)))
/** Returns the same DAG under a root CID from which the size cannot be read. */
const unsized = (dag: Dag): Dag => ({ ...dag, cid: cidOf(dag.cid) })
const asDaemon = (ipfs: IpfsConnector) => withMethods(ipfs, { ownerOf: async () => undefined })

describe('a pin whose root declares more than the available space', () => {
  it.each([
    ['a file', () => fileDag('a', 300_000)],
    ['small files', () => dagOf(...Array.from({ length: 600 }, (_, i) => file(`${i}`, noise(`${i}`, 500))))],
  ])('is rejected before it fills the disk, also on retries: %s', async (_, make) => {
    const { ipfs, capacity, collections, pin } = setup()
    const large = ipfs.offer(await make())
    expect(await pin(large)).toMatchObject({
      ...NO_SPACE,
      message: expect.stringMatching(/it needs about 3\d\d\.?\d? kB, and the peer has room for \d+/),
    })
    const { downloaded } = ipfs
    expect(downloaded).toBeLessThan(DISK / 4)
    expect(await pin(large)).toMatchObject(NO_SPACE)
    expect([ipfs.downloaded, collections]).toEqual([downloaded, []])
    expect(capacity.own.report()?.no_space).toEqual([
      { at: expect.any(Number), text: expect.stringContaining(large.cid) },
    ])
  })

  it('is not pulled from the members either', async () => {
    const { ipfs, run, attempt } = setup()
    const members = { pull: async () => [], allow: () => 0 }
    expect(await run(attempt(ipfs.offer(await fileDag('a', 300_000)), { members }))).toMatchObject(NO_SPACE)
    expect(ipfs.downloaded).toBeLessThan(DISK / 4)
  })

  it('is pinned once there is space', async () => {
    const { ipfs, pin } = setup()
    const large = ipfs.offer(await fileDag('a', 300_000))
    expect(await pin(large)).toMatchObject(NO_SPACE)
    ipfs.limit = 400_000
    expect(await pin(large)).toBeUndefined()
  })

  it('is judged again once another version has brought most of its blocks', async () => {
    const { ipfs, pin } = setup()
    const older = ipfs.offer(await fileDag('a', 300_000))
    const newer = ipfs.offer(await fileDag('a', 301_000))
    for (const version of [older, newer]) expect(await pin(version)).toMatchObject(NO_SPACE)
    ipfs.limit = 400_000
    for (const version of [older, newer]) expect(await pin(version)).toBeUndefined()
  })

  it('is rejected if it would only fit by using the reserve', async () => {
    const { ipfs, pin } = setup(() => ({ config: { reserve_bytes: 100_000 } }))
    expect(await pin(ipfs.offer(await fileDag('a', 180_000)))).toMatchObject(NO_SPACE)
    expect(await pin(ipfs.offer(await fileDag('b', 100_000)))).toBeUndefined()
  })

  it.each([150_000, 220_000])('is pinned if its %i bytes are already stored, even on a full peer', async (bytes) => {
    const { ipfs, pin } = setup()
    const dag = await fileDag('a', bytes)
    ipfs.store(dag)
    expect(await pin(ipfs.offer(dag))).toBeUndefined()
  })

  it.each([1, 2, 3, 4, 5])('is pinned if it is a new version of stored content: seed %i', async (seed) => {
    const { ipfs, pin } = setup(() => ({ random: new SeededRandom(seed) }))
    const content = noise('a', 600_000)
    ipfs.store(await dagOf(file('a', content)))
    ipfs.limit = ipfs.used + 120_000
    // Change one byte in every 20 kB: every inner node of the DAG changes, but most leaves stay the same.
    const changed = content.map((byte, i) => (i % 20_000 === 0 ? byte ^ 1 : byte))
    expect(await pin(ipfs.offer(await dagOf(file('a', changed))))).toBeUndefined()
  })

  it.each([
    ['zeros', () => [file('zeros', new Uint8Array(1_000_000))]],
    ['copies of a file', () => ['a', 'b', 'c', 'd'].map((name) => file(`${name}/${name}`, noise('same', 100_000)))],
  ])('is pinned if its blocks repeat: %s', async (_, sources) => {
    const { ipfs, pin } = setup()
    expect(await pin(ipfs.offer(await dagOf(...sources())))).toBeUndefined()
  })

  it('is stopped mid-download if its root arrives late', async () => {
    const { ipfs, attempt, run, collections } = setup()
    const dag = await fileDag('a', 300_000)
    ipfs.blockMs = 1_500
    const result = attempt(ipfs.offer(dag))
    await settle()
    ipfs.blockMs = 10
    expect(await run(result)).toMatchObject(NO_SPACE)
    expect(ipfs.downloaded).toBeLessThan(DISK / 3)
    expect([collections.length, ipfs.used]).toEqual([1, 0])
  })

  it('is pinned by a daemon, which does not enforce StorageMax, unless the disk is too small', async () => {
    let onDisk = 10_000_000n
    const { ipfs, pin } = setup((ipfs) => ({
      ipfs: withMethods(asDaemon(ipfs), { repoStat: async () => ({ repoSize: 2_000n, storageMax: 1_000n }) }),
      freeBytes: async () => onDisk,
    }))
    expect(await pin(ipfs.offer(await fileDag('a', 50_000)))).toBeUndefined()
    onDisk = 20_000n
    expect(await pin(ipfs.offer(await fileDag('b', 50_000)))).toMatchObject(NO_SPACE)
  })
})

it('a pin that fits is not blocked by a larger one that retries just before it, on a disk of unknown size', async () => {
  const { ipfs, attempt, run } = setup()
  ipfs.repoStat = async () => ({ repoSize: BigInt(ipfs.used), storageMax: BigInt(100 * DISK) })
  const pins = [await fileDag('large', 400_000), await fileDag('small', 150_000)].map((dag) => ipfs.offer(dag))
  const both = () => run(Promise.all(pins.map((pin) => attempt(pin))))
  expect(await both()).toMatchObject([NO_SPACE, NO_SPACE])
  expect(await both()).toMatchObject([NO_SPACE, undefined])
})

it('a small pin is retried within minutes if something else has filled the disk twice', async () => {
  const { ipfs, clock, attempt, run, pin } = setup()
  const small = ipfs.offer(await fileDag('a', 5_000))
  for (let times = 0; times < 2; times++) {
    expect(await run(attempt(small, { onProgress: () => (ipfs.limit = 0) }))).toMatchObject(NO_SPACE)
    ipfs.limit = DISK
    await clock.advance(60_000)
  }
  expect(await pin(small)).toMatchObject(NO_SPACE)
  await clock.advance(10 * 60_000)
  expect(await pin(small)).toBeUndefined()
})

describe('a pin of unknown size that fills the disk', () => {
  it.each([
    'pin: write /ipfs/blocks/temp-1: no space left on device',
    'the embedded IPFS repository is full: 239000 of 240000 bytes (storage_max) are in use',
    'pin: failed to fetch all nodes',
  ])('fails for lack of space, has its blocks freed, and is not downloaded again: %s', async (text) => {
    const { ipfs, pin, collections } = setup()
    ipfs.fullText = text
    const large = ipfs.offer(unsized(await fileDag('a', 300_000)))
    expect(await pin(large)).toMatchObject({ ...NO_SPACE, message: expect.stringContaining(text) })
    const { downloaded } = ipfs
    expect([collections.length, ipfs.used]).toEqual([1, 0])
    expect(await pin(large)).toMatchObject(NO_SPACE)
    expect(ipfs.downloaded).toBe(downloaded)
    expect(await pin(ipfs.offer(await fileDag('later', 5_000)))).toBeUndefined()
  })

  it('keeps its blocks in a shared node if the settings lack gc_when_full, as those of a Go peer do', async () => {
    const { ipfs, pin, collections } = setup(() => ({ config: {} }))
    expect(await pin(ipfs.offer(unsized(await fileDag('a', 400_000))))).toMatchObject(NO_SPACE)
    await ipfs.clock.advance(10 * 60_000)
    expect(collections).toEqual([])
  })

  it('is stopped at the reserve', async () => {
    const { ipfs, pin } = setup(() => ({ config: { reserve_bytes: 100_000, gc_when_full: false } }))
    ipfs.blockMs = 20
    expect(await pin(ipfs.offer(unsized(await fileDag('a', 300_000))))).toMatchObject(NO_SPACE)
    expect(ipfs.used).toBeGreaterThan(140_000)
    expect(ipfs.used).toBeLessThan(170_000)
  })

  it('together with another pin leaves the space to one of them', async () => {
    const { ipfs, attempt, run } = setup()
    const pins = [await fileDag('a', 150_000), await fileDag('b', 150_000)].map((dag) => ipfs.offer(unsized(dag)))
    const both = () => run(Promise.all(pins.map((pin) => attempt(pin))))
    expect(await both()).toMatchObject([NO_SPACE, NO_SPACE])
    expect(await both()).toMatchObject([undefined, NO_SPACE])
  })

  it('keeps its blocks if unpin_disable is set', async () => {
    const { ipfs, pin, collections } = setup()
    ipfs.keepsPins = true
    expect(await pin(ipfs.offer(unsized(await fileDag('a', 300_000))))).toMatchObject(NO_SPACE)
    expect(collections).toEqual([])
  })
})

describe('a batched local pin, for which Kubo would download missing blocks,', () => {
  const withPinLocal = (ipfs: SmallIpfs) => ({
    ipfs: withMethods<IpfsConnector>(ipfs, { pinLocal: ([cid = ''], options) => ipfs.pin(pinOf(cid), options) }),
  })

  it('is rejected if space is tight', async () => {
    const { ipfs, capacity } = setup(withPinLocal)
    const { cid } = ipfs.offer(await fileDag('a', 300_000))
    await expect(capacity.ipfs.pinLocal([cid])).rejects.toMatchObject({ code: 'CONTENT_NOT_HERE' })
    expect(ipfs.downloaded).toBe(0)
  })

  it('runs if there is ample space', async () => {
    const { ipfs, capacity, run } = setup(withPinLocal)
    ipfs.limit = 2e9
    const { cid } = ipfs.offer(await fileDag('a', 20_000))
    await run(capacity.ipfs.pinLocal([cid]))
    expect(ipfs.pinned.has(cid)).toBe(true)
  })
})

describe('the guard', () => {
  it('passes through progress, other errors and pin_timeout', async () => {
    const { ipfs, attempt, run } = setup()
    const dag = await fileDag('a', 5_000)
    const blocks: (number | undefined)[] = []
    await run(attempt(ipfs.offer(dag), { onProgress: (progress) => blocks.push(progress.blocks) }))
    expect(blocks).toEqual([1, 2, 3, 4, 5, 6])
    const nowhere = pinOf((await fileDag('nowhere', 5_000)).cid)
    expect(await run(attempt(nowhere), 121_500)).toMatchObject({ code: 'IPFS_NO_PROGRESS' })
  })

  it('frees the blocks of an add that filled the disk, and retries a garbage collection that has to wait', async () => {
    const full = new ClusterError('IPFS_FAILED', { why: 'no space left on device' })
    let tries = 0
    const { capacity, clock } = setup((ipfs) => ({
      ipfs: withMethods<IpfsConnector>(ipfs, {
        blockPut: (blocks) => Array.fromAsync(blocks).then(() => Promise.reject(full)),
      }),
      collect: async () => {
        if (++tries === 1) throw new ClusterError('GC_MUST_WAIT', { why: 'files are being added on this peer' })
      },
    }))
    const batch = { upload: 'a', blocks: [{ cid: cidOf('a'), size: 10 }], restBytes: 0 }
    const admitted = capacity.uploads.admit(batch, {}, () => capacity.ipfs.blockPut(ReadableStream.from([])))
    await expect(admitted).rejects.toMatchObject({ code: 'PEER_FULL', cause: { cause: full } })
    await clock.advance(600_000)
    expect(tries).toBe(2)
  })
})

it('a full peer collects once an upload from before its start is idle, and again when its lease ends', async () => {
  const { capacity, clock, collections } = setup()
  const stayFull = async (halfMinutes: number) => {
    for (let i = 0; i < halfMinutes; i++) {
      capacity.measured({ used: BigInt(DISK), free: 0n, freeOnDisk: 0n, reserve: 1n })
      await clock.advance(30_000)
    }
    return collections.length
  }
  capacity.uploads.recovered('interrupted')
  expect([await stayFull(2), await stayFull(10)]).toEqual([0, 1])
  capacity.uploads.end({ upload: 'interrupted', bytes: 1 })
  expect(await stayFull(10)).toBe(2)
})

it('a pending collection runs after a restart, and only after one', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'gc-pending-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const boot = () => setup(() => ({ pending: pendingCollectionFile(folder) }))
  const first = boot()
  first.capacity.garbage.roomNeeded()
  await first.reclaimer.stop()
  for (const expected of [1, 0]) {
    const { reclaimer, run, collections } = boot()
    await run(reclaimer.start())
    await reclaimer.stop()
    expect(collections).toHaveLength(expected)
  }
})

describe("a client's download", () => {
  const download = async (capacity: Capacity, { blocks }: Dag) => {
    await capacity.room({})
    for (const cid of blocks.keys()) await capacity.fetchBlock(cid, {})
  }
  const refused = (work: Promise<void>) => expect(work).rejects.toThrow('download through a peer that holds the pin')

  it.each([
    ['at the reserve', 300, DISK - 1_000],
    ['when IPFS rejects a block', 1, DISK],
  ])('stops %s, and its blocks are collected', async (_, blockMs, maxBytes) => {
    const { ipfs, capacity, collections, run } = setup()
    const large = await fileDag('a', 300_000)
    ipfs.offer(large)
    ipfs.blockMs = blockMs
    await run(refused(download(capacity, large)), 100_000)
    expect(ipfs.downloaded).toBeLessThan(maxBytes)
    expect([ipfs.used, collections.length]).toEqual([0, 1])
  })

  it('gets only the stored blocks from a full peer', async () => {
    const { ipfs, capacity, collections, run } = setup()
    const [stored, other] = [await fileDag('a', 232_000), await fileDag('b', 1_000)]
    ipfs.store(stored)
    await ipfs.pin(ipfs.offer(stored))
    ipfs.limit = ipfs.used + 2_000
    ipfs.offer(other)
    await run(download(capacity, stored))
    await run(refused(download(capacity, other)))
    await run(refused(download(capacity, other)))
    expect([ipfs.downloaded, collections.length]).toEqual([0, 1])
  })
})
