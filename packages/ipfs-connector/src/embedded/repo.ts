import { randomInt } from 'node:crypto'
import type { BlockKey } from '@cluster/connector-kit'
import { type Clock, ClusterError, type Logger, type ScanOptions } from '@cluster/interface'
import { silentLogger, systemClock } from '@cluster/runtime'
import { makeFolder, onDisk } from '@cluster/runtime/files'
import { decodePin, dropOrphans, encodePin, type StoredPin } from './pin-record.ts'
import { type BlockStat, BlockStore, type Check, type OnDamage } from './store/block-store.ts'
import { type Change, Database, TABLE } from './store/database.ts'
import { Maintenance } from './store/maintenance.ts'
import { placeGuard } from './store/place.ts'
import { load } from './store/recovery.ts'
import { scanPacks } from './store/scan.ts'
import { Ballast } from './store/space.ts'
import type { StoredBlock } from './store/stored-block.ts'
import { Sweeper } from './store/sweeper.ts'

/** The codec that `stats` and `recordOf` are about. */
export const DAG_PB = 0x70
const EPOCH = `${TABLE.meta}epoch`
const SOUNDNESS = `${TABLE.meta}soundness`
const EPOCHS = 2 ** 32

export interface RepoOptions {
  clock?: Clock
  log?: Logger
  /** Called when blocks may have reappeared, because a damaged index has been rebuilt. */
  onReindexed?: () => void
  /** The size at which a pack is full. */
  packBytes?: number
}

/** What had gone wrong with the repository when an operation began. */
export interface Outset {
  /** Changes whenever the database is found damaged. */
  readonly epoch: number
  /** Changes whenever a pin is found to lack a block. */
  readonly soundness: number
  readonly lastLoss?: unknown
}

/** The records of `PinnedSubtrees`, by block. A missing record deletes the stored one. */
type Ancestors = Iterable<readonly [key: BlockKey, record?: string]>

const changesOf = (ancestors: Ancestors): Change[] =>
  Array.from(ancestors, ([key, record]) => [TABLE.above + key, record])

interface PinWrite {
  readonly cid: string
  /** Undefined to remove the pin. */
  readonly record: string | undefined
  readonly ancestors?: Ancestors
  /** Throws if the pin must not be written any more. */
  readonly check: () => void
  refusal?: { readonly err: unknown }
}

/** Stores blocks in packs, and their index and the pins in one LevelDB. */
export class Repo {
  /** Call when stored data turns out to be corrupt. */
  readonly reportDamage: OnDamage
  /** Throws IPFS_UNREACHABLE if a disk has been mounted or unmounted at the repository's path. */
  readonly assertInPlace: () => void
  readonly #store: BlockStore
  readonly #maintenance: Maintenance
  readonly #sweeper: Sweeper
  readonly #writePin: (write: PinWrite) => Promise<void>
  readonly #sync: (item: undefined) => Promise<void>
  /** A new epoch starts when the database is damaged. Pins from earlier epochs are suspect: they may lack blocks. */
  #epoch = 0
  #soundness = 0
  #closing: Promise<void> | undefined

  private constructor(store: BlockStore, { onReindexed = () => {} }: RepoOptions) {
    this.#store = store
    this.reportDamage = store.deps.onDamage
    this.assertInPlace = store.deps.assertInPlace
    this.#maintenance = new Maintenance(store, { ...store.deps, onReindexed })
    this.#sweeper = new Sweeper(store, () => this.#maintenance.hasIntactIndex())
    this.#writePin = store.commits.batched((writes) => this.#writePins(writes))
    this.#sync = store.commits.batched(() => store.syncPack())
  }

  /**
   * `onDamage` is called when data is missing or corrupt, either while opening or on a later read. If that happens
   * while opening, all pins become suspect. Throws LOCKED if another process has the repository open, or DISK_FAILED.
   */
  static async open(folder: string, maxSize: number, onDamage: OnDamage = () => {}, options: RepoOptions = {}) {
    const repo = await Repo.#load(folder, maxSize, onDamage, options)
    repo.#maintenance.startReindex()
    repo.#maintenance.startMigration()
    await repo.#maintenance.hasIntactIndex()
    return repo
  }

  afterReindex(): Promise<void> {
    return this.#maintenance.afterReindex()
  }

  static async #load(folder: string, maxSize: number, onDamage: OnDamage, options: RepoOptions): Promise<Repo> {
    const { clock = systemClock, log = silentLogger, packBytes } = options
    let store: BlockStore | undefined
    let loaded: Repo | undefined
    let isIntact = true
    const onIndexDamage = (why: string): void => {
      // While opening, one cause has many symptoms.
      if (isIntact || loaded !== undefined) onDamage(why)
      isIntact = false
      store?.index.distrust()
      if (loaded !== undefined) loaded.#maintenance.startReindex()
    }
    await onDisk(folder, () => makeFolder(folder))
    const assertInPlace = placeGuard(folder, log)
    const ballast = await onDisk(folder, () => Ballast.open(folder))
    const db = await Database.open(folder, onIndexDamage, assertInPlace)
    store = new BlockStore({
      folder,
      db,
      ballast,
      clock,
      log,
      maxSize,
      packBytes,
      assertInPlace,
      onDamage,
      onIndexDamage,
    })
    const repo = new Repo(store, options)
    try {
      if (!isIntact) store.index.distrust()
      // The first attempt may come upon a corrupt table, which a write repairs.
      await load(store).catch(async (err: unknown) => {
        if (isIntact) throw err
        await db.probe()
        await load(repo.#store)
      })
      repo.#epoch = Number((await db.get(EPOCH)) ?? 0) || 0
      repo.#soundness = Number((await db.get(SOUNDNESS)) ?? 0)
      // From this write on, releases before 1.1.0 refuse the repository.
      await ballast.makeRoomFor(() => (isIntact ? repo.#store.flush() : repo.#newEpoch()))
    } catch (err) {
      await repo.#closeFiles()
      throw err
    }
    loaded = repo
    return repo
  }

  /** The total size of all blocks in bytes. */
  get size(): number {
    return this.#store.size
  }

  /** Whether any block has been found corrupt since the start, and is not replaced or removed yet. */
  get hasCorruptBlocks(): boolean {
    return this.#store.hasCorruptBlocks
  }

  isCorrupt(key: BlockKey): boolean {
    return this.#store.isCorrupt(key)
  }

  /** Read it before an operation first stores or looks for a block, and pass it to `sync` or `putPin`. */
  get outset(): Outset {
    return { epoch: this.#epoch, soundness: this.#soundness, lastLoss: this.#store.lastLoss }
  }

  /** For garbage collection. */
  get sweeper(): Sweeper {
    this.#assertOpen()
    return this.#sweeper
  }

  /** Waits for pending writes, then closes the repository. Later calls throw STOPPED. */
  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  async #close(): Promise<void> {
    await Promise.all([this.#maintenance.stop(), this.#sweeper.stop()])
    const { turns } = this.#store
    // Nothing that was acknowledged depends on this. It only saves the next start from reading the end of a pack.
    await turns.run(() => this.#store.flush()).catch(() => {})
    await turns.runUnguarded(() => this.#closeFiles())
  }

  async #closeFiles(): Promise<void> {
    await this.#store.deps.db.close()
    await this.#store.packs.close()
  }

  /**
   * The one test of whether blocks are stored. Has undefined for a block that is missing, is known to be corrupt, or lay
   * in a pack that has been deleted or truncated. It costs one `stat` for each pack, and reads no intact block.
   */
  async stats(keys: readonly BlockKey[]): Promise<(BlockStat | undefined)[]> {
    this.#assertOpen()
    return await this.#store.stats(keys)
  }

  /** `stats` for one block. */
  async has(key: BlockKey): Promise<boolean> {
    return (await this.stats([key]))[0] !== undefined
  }

  /** False if `stats` would find every block of the index. It costs one `stat` for each pack of the repository. */
  async mayHaveLostBlocks(): Promise<boolean> {
    this.#assertOpen()
    return await this.#store.mayHaveLostBlocks()
  }

  /**
   * What the index has recorded about a block, which may have been lost since. The collector needs that to know whether
   * an unreadable block hides others.
   */
  async recordOf(key: BlockKey): Promise<Pick<BlockStat, 'isLeaf'> | undefined> {
    this.#assertOpen()
    const [location] = await this.#store.locate([key])
    return location && { isLeaf: location.leafSince > 0 }
  }

  /**
   * Returns undefined for a missing block, and also for a corrupt one so that it gets stored again. By default, a block
   * that matches its checksum is not hashed.
   */
  async get(key: BlockKey, check?: Check): Promise<Uint8Array | undefined> {
    this.#assertOpen()
    return await this.#store.get(key, check)
  }

  /**
   * Like `get` for the first keys: at least one, and then as many as fit in `bytesMax`, up to 1,024 (fewer during a
   * migration). Blocks that lie together in a pack are views of one buffer, so copy a block to keep it for long.
   */
  async getRun(keys: readonly BlockKey[], bytesMax: number): Promise<(Uint8Array | undefined)[]> {
    this.#assertOpen()
    return await this.#store.getRun(keys, bytesMax)
  }

  /** Verifies all blocks, pack by pack. Returns false if it cannot tell that it has read them all. */
  async scan(options: ScanOptions): Promise<boolean> {
    this.#assertOpen()
    return await scanPacks(this.#store, options)
  }

  /**
   * The caller must have verified the data against the keys, because reads trust a checksum of it. Like all writes,
   * throws IPFS_NO_SPACE, IPFS_READ_ONLY or DISK_FAILED.
   */
  async put(blocks: readonly StoredBlock[]): Promise<void> {
    this.#assertOpen()
    await this.#store.put(blocks)
  }

  /** Resolves once all blocks that were stored or found since `outset` are durable. */
  async sync(outset = this.outset): Promise<void> {
    this.#assertOpen()
    await this.#sync(undefined)
    this.#store.assertNoLossSince(outset.lastLoss)
  }

  async remove(keys: readonly BlockKey[]): Promise<void> {
    this.#assertOpen()
    await this.#store.remove(keys)
  }

  /** Returns the pin whose root is this CID. Does not find indirect pins, or pins of another CID version. */
  async pin(cid: string): Promise<StoredPin | undefined> {
    this.#assertOpen()
    const record = await this.#store.deps.db.get(TABLE.pins + cid)
    return record === undefined ? undefined : this.#pinOf(cid, record)
  }

  /** Whether the CID has a recursive pin, and no pin has been found to lack a block since that one was made. */
  async hasSoundPin(cid: string): Promise<boolean> {
    const pin = await this.pin(cid)
    return pin !== undefined && pin.depth < 0 && !pin.isSuspect && pin.soundness === this.#soundness
  }

  /** Call this when a pin lacks a block, which any other may share. From then on, only newer pins are sound. */
  async distrustPins(): Promise<void> {
    this.#assertOpen()
    this.#soundness = randomInt(1, EPOCHS)
    await this.#writeToFree([[SOUNDNESS, String(this.#soundness)]])
  }

  async ancestorOf(key: BlockKey): Promise<string | undefined> {
    this.#assertOpen()
    return await this.#store.deps.db.get(TABLE.above + key)
  }

  async putAncestors(ancestors: Ancestors): Promise<void> {
    this.#assertOpen()
    await this.#store.commits.run(() => this.#store.index.write(changesOf(ancestors)))
  }

  /** Deletes the records of ancestors for the blocks that a collection has removed. */
  async pruneAncestors(isGarbage: (key: BlockKey) => boolean, signal: AbortSignal): Promise<void> {
    this.#assertOpen()
    for await (const keys of this.#store.deps.db.keys(TABLE.above)) {
      signal.throwIfAborted()
      const removed = keys.filter(isGarbage)
      if (removed.length > 0) await this.#writeToFree(changesOf(removed.map((key) => [key])))
    }
  }

  /** For the writes of a collection, which must succeed on a full disk. */
  #writeToFree(changes: readonly Change[]): Promise<void> {
    const store = this.#store
    return store.turns.run(() => store.deps.ballast.makeRoomFor(() => store.flush(changes)))
  }

  /** Yields all pins in CID order, from a snapshot taken at the time of the call. */
  async *pins(): AsyncGenerator<StoredPin[]> {
    this.#assertOpen()
    for await (const pins of this.#store.deps.db.entries(TABLE.pins)) {
      const found = pins.map(([cid, record]) => this.#pinOf(cid, record))
      yield found.some((pin) => pin.isCorrupt) ? await dropOrphans(found, this) : found
    }
  }

  #pinOf(cid: string, record: string): StoredPin {
    const pin = decodePin(cid, record, this.#epoch)
    if (pin.isCorrupt) this.reportDamage(`the pin record of ${cid} is corrupt`)
    return pin
  }

  /** Marks all pins as suspect, meaning that they may lack blocks. Each stays suspect until it is pinned again. */
  async markPinsSuspect(): Promise<void> {
    this.#assertOpen()
    await this.#store.turns.run(() => this.#newEpoch())
  }

  async #newEpoch(): Promise<void> {
    // Use a random epoch rather than a counter, because the previous value may have been lost.
    const epoch = randomInt(1, EPOCHS)
    await this.#store.flush([[EPOCH, String(epoch)]])
    this.#epoch = epoch
  }

  /**
   * Stores a pin. Resolves once the pin and all previously stored blocks are durable. Writes nothing if `signal` is
   * aborted, because the CID may have been unpinned in the meantime.
   */
  putPin(
    cid: string,
    depth: number,
    signal?: AbortSignal,
    outset = this.outset,
    ancestors: Ancestors = [],
  ): Promise<void> {
    const check = () => {
      signal?.throwIfAborted()
      this.#store.assertNoLossSince(outset.lastLoss)
    }
    return this.#changePin({ cid, record: encodePin(cid, depth, outset.epoch, outset.soundness), ancestors, check })
  }

  removePin(cid: string): Promise<void> {
    return this.#changePin({ cid, record: undefined, check: () => {} })
  }

  async #changePin(write: PinWrite): Promise<void> {
    this.#assertOpen()
    await this.#writePin(write)
    if (write.refusal !== undefined) throw write.refusal.err
  }

  async #writePins(writes: readonly PinWrite[]): Promise<void> {
    const store = this.#store
    await store.syncPack()
    const changes: Change[] = []
    for (const write of writes) {
      try {
        write.check()
        changes.push([TABLE.pins + write.cid, write.record], ...changesOf(write.ancestors ?? []))
      } catch (err) {
        write.refusal = { err }
      }
    }
    // The blocks that have been appended since the fsync belong to later pins.
    const write = () => store.index.write(changes)
    // On a full disk, unpinning is the first step to free space.
    await (writes.some(({ record }) => record === undefined) ? store.deps.ballast.retryWithRoom(write) : write())
  }

  #assertOpen(): void {
    if (this.#closing !== undefined) throw new ClusterError('STOPPED', {})
  }
}
