import {
  type CidText,
  type Clock,
  ClusterError,
  type ListOptions,
  type Logger,
  type Pin,
  type Pinset,
  type PinsetView,
  type PinWrite,
  type Row,
  type RowRange,
  type Rows,
  type RowWrite,
  type StateChange,
  type StateJournal,
  type StateListener,
} from '@cluster/interface'
import { yieldToEventLoop } from '@cluster/runtime'
import { cidToBytes } from '@cluster/runtime/forms'
import { CidSet } from './cid-set.ts'
import { DamageWatch } from './damage-watch.ts'
import { Digests } from './digest.ts'
import { isSearch, searchRecords } from './index-search.ts'
import { Listeners } from './listeners.ts'
import { computeDigest, fillStore, readMeta, readRecords } from './pin-level.ts'
import { decodePinRecord } from './pin-record.ts'
import { viewOf } from './pinset-view.ts'
import { PositionCache } from './position-cache.ts'
import { RecentRecords } from './recent-records.ts'
import { rowId, rowKey, rowValue, scanRows } from './rows.ts'
import type { StoreMeta } from './store-meta.ts'
import { StoreUse } from './store-use.ts'
import { type Stored, StoreWriter } from './store-writer.ts'
import type { Level, StateStores } from './stores.ts'
import { WriteBuffer } from './write-buffer.ts'

export interface PinStoreOptions {
  readonly stores: StateStores
  readonly clock: Clock
  readonly logger: Logger
  readonly journal?: StateJournal
}

export interface LoadedStore {
  readonly level: Level
  readonly meta: StoreMeta
}

type View = ReturnType<Level['snapshot']>

/** Buffered changes are flushed to the store after this delay, or when they reach one of these limits. */
const WAIT_MS = 100
const WAITING_MAX = 2_000
const WAITING_BYTES_MAX = 2 << 20
/**
 * Up to this many LevelDB lookups run synchronously. Together they take less than a millisecond if the data is cached.
 */
const SYNC_LOOKUPS_MAX = 64

/**
 * This peer's pinset, stored on disk in the byte order of the CIDs. It is never fully loaded into memory.
 *
 * Changes are written to the store shortly after they are applied, together with the applied index. If a crash loses
 * the latest ones, the consensus provider replays them from that index.
 *
 * Call `commit`, `skipTo` and `replaceWith` one at a time. Reads may run concurrently.
 */
export class PinStore implements Pinset {
  /** Other replicated data, which is written atomically with the pins. */
  readonly rows: Rows = { get: (key) => this.#row(key), scan: (range) => this.#scan(range) }
  readonly #stores: StateStores
  readonly #logger: Logger
  readonly #journal: StateJournal | undefined
  readonly #listeners: Listeners<readonly StateChange[]>
  readonly #rowListeners: Listeners<readonly RowWrite[] | undefined>
  #onFailure: (err: ClusterError) => void = () => {}
  readonly #watch: DamageWatch
  /** Stores that were replaced, and still have readers or are being deleted. */
  readonly #replaced = new Set<StoreUse>()
  readonly #recent = new RecentRecords()
  readonly #positions = new PositionCache()
  /**
   * Every CID that was ever stored. This set exists only if the store started empty. For a CID that is not in the set,
   * the LevelDB lookup can be skipped; that lookup takes longer than storing the pin.
   */
  #everHeld: CidSet | undefined
  /** Changes that are applied, but not written to the store yet. */
  readonly #unwritten: WriteBuffer<Stored>
  /** The size of the waiting records, and of those that they replace, which the journal buffers. */
  #waitingBytes = 0
  #current: StoreUse
  #writer: StoreWriter
  /** Set once `buildIndex` has been called. Never rejects. */
  #indexing: Promise<void> | undefined
  #applied: number
  /** The log index up to which changes have been written to the store. */
  #stored: number
  #count: number
  #digests: Digests
  /**
   * A snapshot of the pins at startup, used to compute the pinset digest if a release before 1.0.0 did not store it.
   */
  #unsummed: View | undefined
  #summing: Promise<void> | undefined
  #isClosed = false

  protected constructor(options: PinStoreOptions, { level, meta }: LoadedStore) {
    this.#stores = options.stores
    this.#logger = options.logger
    this.#journal = options.journal
    this.#journal?.opened(meta.applied)
    this.#listeners = new Listeners(options.logger)
    this.#rowListeners = new Listeners(options.logger)
    this.#watch = new DamageWatch(options.stores, options.clock)
    this.#current = new StoreUse(level)
    this.#writer = new StoreWriter(level, meta, (err) => this.#onFailure(err))
    this.#applied = meta.applied
    this.#stored = meta.applied
    this.#count = meta.count
    this.#digests = new Digests(meta)
    this.#unsummed = this.#digests.isComplete ? undefined : level.snapshot()
    this.#everHeld = meta.count === 0 ? new CidSet() : undefined
    this.#unwritten = new WriteBuffer({
      clock: options.clock,
      logger: options.logger,
      waitMs: WAIT_MS,
      max: WAITING_MAX,
      write: (writes) => this.#write(writes),
    })
  }

  /** Opens the pinset on disk. Throws LOCKED, DISK_FAILED. */
  static async open(options: PinStoreOptions): Promise<PinStore> {
    return new PinStore(options, await PinStore.load(options))
  }

  protected static async load({ stores, logger }: PinStoreOptions): Promise<LoadedStore> {
    const level = await stores.open((why) => logger.warn('the pin state is corrupt and will be rebuilt', { why }))
    try {
      return { level, meta: await readMeta(level) }
    } catch (err) {
      await level.close()
      throw err
    }
  }

  get count(): number {
    return this.#count
  }

  appliedIndex(): number {
    return this.#applied
  }

  /**
   * The digest of the pinset after the given log entry. Peers with the same log have the same digest. Undefined if it
   * is not known yet or no longer retained.
   */
  digestAt(index: number): string | undefined {
    const view = this.#unsummed
    this.#unsummed = undefined
    if (view !== undefined) this.#summing = this.#computeDigest(view)
    return this.#digests.at(index)
  }

  /** Like `digestAt`, but waits if the digest is still being computed, which takes seconds for a million pins. */
  async digestWhenKnown(index: number): Promise<string | undefined> {
    if (this.digestAt(index) === undefined) await this.#summing
    return this.digestAt(index)
  }

  /** Returns a function that removes the listener. */
  onChange(listener: StateListener): () => void {
    return this.#listeners.add(listener)
  }

  /** Like `onChange`. The argument is undefined if all rows were replaced. */
  onRows(listener: (writes: readonly RowWrite[] | undefined) => void): () => void {
    return this.#rowListeners.add(listener)
  }

  /**
   * Sets the listener for disk corruption. Once corruption is found, all reads throw, and the next `open` starts with
   * an empty store. The listener also gets a failed write, after which the store is of no use until it is reopened.
   */
  onDamage(listener: (err: ClusterError) => void): void {
    this.#watch.onDamage(listener)
    this.#onFailure = listener
  }

  async get(cid: CidText): Promise<Pin | undefined> {
    return this.getSync(cid)
  }

  getSync(cid: CidText): Pin | undefined {
    try {
      const value = this.#everHeld?.has(cid) === false ? this.#assertReadable() : this.#lookUp(cid, cidToBytes)
      return value === undefined ? undefined : decodePinRecord(value, cid)
    } catch (err) {
      throw this.#readError(err)
    }
  }

  async *list(options: ListOptions = {}): AsyncGenerator<readonly Pin[]> {
    for await (const records of this.records(options)) yield records.map((record) => decodePinRecord(record))
  }

  /** Like `list`, but yields undecoded records. */
  async *records(options: ListOptions = {}): AsyncGenerator<readonly Uint8Array[]> {
    await this.#settle()
    const [use, writer] = [this.#current, this.#writer]
    const release = use.acquire()
    try {
      const { after, skip, criteria, ...rest } = options
      const isSearching = criteria !== undefined && !skip && isSearch(criteria)
      // Verifying the files takes far longer than a search, and nothing is unpinned because a search misses a pin.
      if (isSearching) this.#watch.throwIfDamaged()
      else await this.#watch.verifyIntact(use.level)
      const gt = await this.#positions.find(use.level, this.#applied, options)
      yield* isSearching
        ? searchRecords(use.level, { criteria, gt, isIndexComplete: writer.isIndexComplete, ...rest })
        : readRecords(use.level, { gt, ...rest })
    } catch (err) {
      options.signal?.throwIfAborted()
      throw this.#readError(err)
    } finally {
      release()
    }
  }

  /**
   * Builds the secondary index in the background if the store lacks it, and again after each `replaceWith`.
   * Until then, searches scan the pinset. An interrupted build resumes where it stopped. Never rejects.
   */
  buildIndex(): Promise<void> {
    this.#indexing = this.#indexing?.then(() => this.#buildIndex()) ?? this.#buildIndex()
    return this.#indexing
  }

  skipTo(index: number): void {
    if (index <= this.#applied) return
    this.#applied = index
    this.#digests.advance(index)
  }

  /** Applies writes in the order of their indexes, and advances the applied index to `applied`. Throws DISK_FAILED. */
  async commit(writes: readonly PinWrite[], applied: number, rows: readonly RowWrite[] = []): Promise<void> {
    const records = await this.#recordsOf(writes)
    // No `await` until the index has advanced: a flush in between would store changes that a restart applies again.
    const changes = this.#applyWrites(writes, records)
    for (const { key, value } of rows)
      this.#unwritten.put(rowId(key), { key: rowKey(key), value: value === undefined ? undefined : Buffer.from(value) })
    this.#applied = applied
    this.#digests.advance(applied)
    if (rows.length > 0) this.#rowListeners.notify(rows)
    if (writes.length > 0) this.#listeners.notify(changes)
    await (this.#waitingBytes >= WAITING_BYTES_MAX ? this.#unwritten.flush() : this.#unwritten.room())
  }

  /**
   * Opens a point-in-time view of the pinset, which the caller must close. First verifies the checksums of the store's
   * files, unless they were verified within the last `trustedMs`.
   */
  async view(trustedMs?: number): Promise<PinsetView> {
    await this.#settle()
    const use = this.#current
    await this.#watch.verifyIntact(use.level, trustedMs)
    return viewOf(use)
  }

  /** Fills a new store with `records`, and then switches to it. On failure, the current store stays in use. */
  async replaceWith(applied: number, records: AsyncIterable<readonly Uint8Array[]>): Promise<void> {
    // Flush first: buffered changes belong to the old store, and writing them may fail.
    await this.#settle()
    const fresh = await this.#stores.create()
    let meta: StoreMeta
    let level: Level
    try {
      meta = await fillStore(fresh.level, applied, records)
      this.#journal?.skipped(this.#applied, applied)
      await this.#journal?.flush()
      level = await fresh.adopt()
    } catch (err) {
      await fresh.discard()
      throw err
    }
    const old = this.#current
    this.#current = new StoreUse(level)
    this.#writer = new StoreWriter(level, meta, (err) => this.#onFailure(err))
    this.#recent.clear()
    this.#everHeld = meta.count === 0 ? new CidSet() : undefined
    this.#applied = applied
    this.#stored = applied
    this.#count = meta.count
    this.#digests = new Digests(meta)
    this.#unsummed = undefined
    this.#rowListeners.notify(undefined)
    this.#listeners.notify([{ type: 'replaced', index: applied }])
    this.#replaced.add(old)
    old.whenUnused(() => void this.#remove(old))
    if (this.#indexing !== undefined) void this.buildIndex()
  }

  /** Terminates all listings. Afterwards reads throw STOPPED, and no other method may be called. */
  async close(): Promise<void> {
    this.#isClosed = true
    try {
      await this.#indexing
      await this.#settle()
      await this.#saveDigests()
    } finally {
      await this.#stores.close(this.#current.level)
      await Promise.all([...this.#replaced].map((old) => this.#remove(old)))
    }
  }

  /**
   * Persists the recent pinset digests. After a restart, this peer needs them to compare its pinset with those of
   * lagging peers.
   */
  async #saveDigests(): Promise<void> {
    try {
      await this.#writer.write([], { applied: this.#applied, count: this.#count, ...this.#digests.allSaved })
    } catch (err) {
      this.#logger.warn('cannot save the recent pinset digests to disk', { err })
    }
  }

  async #buildIndex(): Promise<void> {
    const writer = this.#writer
    if (writer.isIndexComplete || this.#isClosed) return
    const release = this.#current.acquire()
    try {
      this.#logger.info('indexing the pinset; searches are slow until that is done', { pins: this.#count })
      writer.startIndex()
      await this.#settle()
      while (!writer.isIndexComplete) {
        if (this.#isClosed || writer !== this.#writer) return
        await writer.indexMore()
        await yieldToEventLoop()
      }
      this.#logger.info('the pinset is indexed')
    } catch (err) {
      this.#logger.error('cannot index the pinset', { err })
    } finally {
      release()
    }
  }

  #readError(err: unknown): unknown {
    return this.#isClosed ? new ClusterError('STOPPED', {}, { cause: err }) : err
  }

  async #remove(old: StoreUse): Promise<void> {
    try {
      await old.remove(this.#stores)
    } catch (err) {
      this.#logger.warn('cannot delete the old copy of the pinset from disk', { err })
    }
    this.#replaced.delete(old)
  }

  /** Looks up a key synchronously, since the thread pool would take five times as long as the lookup. */
  #lookUp(id: string, keyOf: (id: string) => Uint8Array): Uint8Array | undefined {
    this.#assertReadable()
    const unwritten = this.#unwritten.get(id)
    if (unwritten !== undefined) return unwritten.value
    if (this.#recent.has(id)) return this.#recent.get(id)
    const value = this.#current.level.getSync(keyOf(id))
    this.#recent.set(id, value)
    return value
  }

  #assertReadable(): undefined {
    if (this.#isClosed) throw new Error('the state is closed')
    this.#watch.throwIfDamaged()
  }

  #row(key: string): string | undefined {
    try {
      return rowValue(this.#lookUp(rowId(key), () => rowKey(key)))
    } catch (err) {
      throw this.#readError(err)
    }
  }

  async *#scan(range: RowRange): AsyncGenerator<readonly Row[]> {
    await this.#settle()
    const use = this.#current
    const release = use.acquire()
    try {
      // Unlike a missing pin, a row that a scan misses deletes nothing, so the files are not verified first.
      this.#watch.throwIfDamaged()
      yield* scanRows(use.level, range)
    } catch (err) {
      range.signal?.throwIfAborted()
      throw this.#readError(err)
    } finally {
      release()
    }
  }

  /** Resolves when all applied changes and the applied index have been written to the store. */
  async #settle(): Promise<void> {
    if (this.#stored !== this.#applied || !this.#unwritten.isEmpty) await this.#unwritten.flush()
  }

  #applyWrites(writes: readonly PinWrite[], records: Map<CidText, Uint8Array | undefined>): StateChange[] {
    const changes: StateChange[] = []
    for (const write of writes) {
      const { index, cid, key, value } = write
      const before = records.get(cid)
      this.#count += Number(value !== undefined) - Number(before !== undefined)
      this.#digests.change(index, before, value)
      this.#journal?.record(write, before)
      this.#writer.changed(key, before, value)
      // The same CID may appear again later in this batch.
      records.set(cid, value)
      this.#everHeld?.add(cid)
      this.#unwritten.put(cid, write)
      this.#waitingBytes += (before?.length ?? 0) + (value?.length ?? 0)
      changes.push(changeOf(write, before !== undefined))
    }
    return changes
  }

  async #write(writes: ReadonlyMap<string, Stored>): Promise<void> {
    this.#waitingBytes = 0
    const applied = this.#applied
    const meta = { applied, count: this.#count, ...this.#digests.saved }
    await this.#writer.write(writes.values(), meta, () => this.#journal?.flush())
    for (const [cid, { value }] of writes) this.#recent.set(cid, value)
    this.#stored = applied
  }

  /** Returns the records that `writes` are about to overwrite, by CID. */
  async #recordsOf(writes: readonly PinWrite[]): Promise<Map<CidText, Uint8Array | undefined>> {
    const records = new Map<CidText, Uint8Array | undefined>()
    const unknown: PinWrite[] = []
    for (const write of writes) {
      const { cid } = write
      const unwritten = this.#unwritten.get(cid)
      if (unwritten !== undefined) records.set(cid, unwritten.value)
      else if (this.#recent.has(cid)) records.set(cid, this.#recent.get(cid))
      else if (this.#everHeld?.has(cid) !== false) unknown.push(write)
    }
    const { level } = this.#current
    const keys = unknown.map(({ key }) => key)
    const found = keys.length <= SYNC_LOOKUPS_MAX ? keys.map((key) => level.getSync(key)) : await level.getMany(keys)
    for (const [i, { cid }] of unknown.entries()) records.set(cid, found[i])
    return records
  }

  /**
   * Computes the digest of the pins that existed at startup. It runs in the background, a millisecond at a time, so as
   * not to delay startup.
   */
  async #computeDigest(view: View): Promise<void> {
    const digests = this.#digests
    try {
      digests.complete((await computeDigest(this.#current.level, { snapshot: view })).sum)
      await view.close()
    } catch (err) {
      // Do not warn if the computation failed only because the store was replaced or closed meanwhile.
      if (digests === this.#digests && !this.#isClosed) this.#logger.warn('cannot compute the pinset digest', { err })
    }
  }
}

const changeOf = ({ index, cid, pin, operation }: PinWrite, existed: boolean): StateChange =>
  pin === undefined
    ? { type: 'unpin', index, cid, operation }
    : { type: 'pin', index, pin, operation, isUpdate: existed || undefined }
