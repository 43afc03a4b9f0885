import {
  type CidText,
  type Clock,
  ClusterError,
  errorText,
  type ListOptions,
  type Logger,
  type Pin,
  type StateChange,
  type StateReader,
} from '@cluster/interface'
import { cidToBytes } from '@cluster/interface/forms'
import type { Entry, Index, SnapshotMeta, StateMachine } from '@cluster/raft'
import { CidSet } from '../cid-set.ts'
import { WriteBuffer } from '../write-buffer.ts'
import { DamageWatch } from './damage-watch.ts'
import { Digests } from './digest.ts'
import { type StateListener, StateListeners } from './listeners.ts'
import { fillStore, metaPut, readMeta, readRecords, type StoreMeta, sumUp } from './pin-level.ts'
import { decodePinRecord } from './pin-record.ts'
import { type PinsetView, viewOf } from './pinset-view.ts'
import { Places } from './places.ts'
import { type ApplyOutcome, plan, type StateJournal, type Write } from './plan.ts'
import { RecentRecords } from './recent-records.ts'
import { decodeSnapshot, encodeSnapshot } from './snapshot-format.ts'
import { StoreUse } from './store-use.ts'
import type { Level, StateStores } from './stores.ts'

export type { ApplyOutcome, StateListener }

export interface PinStateOptions {
  readonly stores: StateStores
  readonly clock: Clock
  readonly logger: Logger
  readonly journal?: StateJournal
}

type View = ReturnType<Level['snapshot']>

/** Changes are written to the store after so many milliseconds, or so many pins. */
const WAIT_MS = 100
const WAITING_MAX = 2_000
/** Up to so many lookups are made on the event loop. That takes less than a millisecond if they are in memory. */
const LOOKUPS_AT_ONCE = 64

/**
 * The pinset of this peer, on disk, in the order of the bytes of the CIDs. It is never in memory as a whole.
 *
 * Changes are written to the store a moment after they were applied, together with the index up to which they are
 * applied. If a crash takes the last ones away, raft applies them again from its log. That does no harm, since a
 * command does not depend on what was there before.
 *
 * Only the raft node calls `apply`, `skipTo`, `snapshot` and `restore`, one at a time. Reads may run at the same time.
 */
export class PinState implements StateReader, StateMachine {
  readonly #stores: StateStores
  readonly #logger: Logger
  readonly #journal: StateJournal | undefined
  readonly #listeners: StateListeners
  readonly #watch: DamageWatch
  /** Stores that were replaced, and still have readers or are being deleted. */
  readonly #replaced = new Set<StoreUse>()
  readonly #recent = new RecentRecords()
  readonly #places = new Places()
  /** All CIDs that the store has ever had, if it began empty. A lookup of a new one would take longer than to store it. */
  #everHeld: CidSet | undefined
  /** Changes that are applied, and not in the store yet. */
  readonly #unwritten: WriteBuffer<Write>
  #current: StoreUse
  #applied: Index
  /** Up to where the changes are in the store. */
  #stored: Index
  #count: number
  #digests: Digests
  /** The pins at the start, if they have no digest yet, since an earlier release has written them. */
  #unsummed: View | undefined
  #summing: Promise<void> | undefined
  /** Why nothing is written any more. */
  #failure: ClusterError | undefined
  #isClosed = false

  private constructor(options: PinStateOptions, level: Level, meta: StoreMeta) {
    this.#stores = options.stores
    this.#logger = options.logger
    this.#journal = options.journal
    this.#journal?.opened(meta.applied)
    this.#listeners = new StateListeners(options.logger)
    this.#watch = new DamageWatch(options.stores, options.clock)
    this.#current = new StoreUse(level)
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

  /** Throws LOCKED, DISK_FAILED. */
  static async open(options: PinStateOptions): Promise<PinState> {
    const onLoss = (why: string) => options.logger.warn('the pin state is damaged and built anew', { why })
    const level = await options.stores.open(onLoss)
    try {
      return new PinState(options, level, await readMeta(level))
    } catch (err) {
      await level.close()
      throw err
    }
  }

  get count(): number {
    return this.#count
  }

  appliedIndex(): Index {
    return this.#applied
  }

  /**
   * A digest of the pinset as it was after a log entry. Peers with the same log have the same one. Undefined if it is
   * not known yet, or not any more.
   */
  digestAt(index: Index): string | undefined {
    const view = this.#unsummed
    this.#unsummed = undefined
    if (view !== undefined) this.#summing = this.#sumUp(view)
    return this.#digests.at(index)
  }

  /** As `digestAt`, but waits while the digest is computed from all pins. That takes seconds for a million. */
  async digestWhenKnown(index: Index): Promise<string | undefined> {
    if (this.digestAt(index) === undefined) await this.#summing
    return this.digestAt(index)
  }

  /** Gives a function that ends the listening. */
  onChange(listener: StateListener): () => void {
    return this.#listeners.add(listener)
  }

  /** Called when the disk has damaged the store. Then reads throw, and the next `open` begins with an empty one. */
  onDamage(listener: (err: ClusterError) => void): void {
    this.#watch.onDamage(listener)
  }

  async get(cid: CidText): Promise<Pin | undefined> {
    try {
      const value = this.#record(cid)
      return value === undefined ? undefined : decodePinRecord(value, cid)
    } catch (err) {
      throw this.#readError(err)
    }
  }

  async *list(options: ListOptions = {}): AsyncGenerator<readonly Pin[]> {
    for await (const records of this.records(options)) yield records.map((record) => decodePinRecord(record))
  }

  /** The same as `list`, but as records that are not decoded. */
  async *records(options: ListOptions = {}): AsyncGenerator<readonly Uint8Array[]> {
    await this.#settle()
    const use = this.#current
    const release = use.acquire()
    try {
      await this.#watch.mustBeWhole(use.level)
      const { after, skip, ...rest } = options
      yield* readRecords(use.level, { gt: await this.#places.find(use.level, this.#applied, options), ...rest })
    } catch (err) {
      options.signal?.throwIfAborted()
      throw this.#readError(err)
    } finally {
      release()
    }
  }

  skipTo(index: Index): void {
    if (index <= this.#applied) return
    this.#applied = index
    this.#digests.advance(index)
  }

  /** Throws DISK_FAILED. A command that is wrong gives the outcome `ignored`. */
  async apply(entries: readonly Entry[]): Promise<readonly ApplyOutcome[]> {
    const outcomes: ApplyOutcome[] = []
    const changes: StateChange[] = []
    const writes: Write[] = []
    let applied = this.#applied
    for (const entry of entries) {
      if (entry.index <= applied) {
        outcomes.push({ type: 'ignored', why: `entry ${entry.index} is applied already`, index: entry.index })
        continue
      }
      applied = entry.index
      outcomes.push(plan(entry, { changes, writes }, this.#logger))
    }
    await this.#take(writes)
    this.#applied = applied
    this.#digests.advance(applied)
    this.#listeners.tell(changes)
    await this.#unwritten.room()
    return outcomes
  }

  /** To be closed by the caller. The files are checked, unless that was done within `trustedMs`. */
  async view(trustedMs?: number): Promise<PinsetView> {
    await this.#settle()
    const use = this.#current
    await this.#watch.mustBeWhole(use.level, trustedMs)
    return viewOf(use)
  }

  async snapshot(): Promise<{ read(): AsyncIterable<Uint8Array>; close(): Promise<void> }> {
    // The peer that gets the snapshot cannot check it, and the log before it is deleted.
    const view = await this.view(0)
    return { read: () => encodeSnapshot(view.records()), close: view.close }
  }

  async restore(meta: SnapshotMeta, data: AsyncIterable<Uint8Array>): Promise<void> {
    await this.replaceWith(meta.index, decodeSnapshot(data))
  }

  /** Fills a new store with `records`, which then replaces the current one. If that fails, the current one stays. */
  async replaceWith(applied: Index, records: AsyncIterable<readonly Uint8Array[]>): Promise<void> {
    // First, since changes that wait belong to the old store, and writing them may fail.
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
    this.#recent.clear()
    this.#everHeld = meta.count === 0 ? new CidSet() : undefined
    this.#applied = applied
    this.#stored = applied
    this.#count = meta.count
    this.#digests = new Digests(meta)
    this.#unsummed = undefined
    this.#listeners.tell([{ type: 'replaced', index: applied }])
    this.#replaced.add(old)
    old.whenUnused(() => void this.#remove(old))
  }

  /** Ends all lists. After that reads throw STOPPED, and nothing else may be called. */
  async close(): Promise<void> {
    this.#isClosed = true
    try {
      await this.#settle()
      await this.#saveDigests()
    } finally {
      await this.#stores.close(this.#current.level)
      await Promise.all([...this.#replaced].map((old) => this.#remove(old)))
    }
  }

  /** With these digests the peer can be compared with others that lag behind, also after its next start. */
  async #saveDigests(): Promise<void> {
    try {
      const { key, value } = metaPut({ applied: this.#applied, count: this.#count, ...this.#digests.allSaved })
      await this.#current.level.put(key, value)
    } catch (err) {
      this.#logger.warn('the digests of the latest log entries are not kept', { err })
    }
  }

  #readError(err: unknown): unknown {
    return this.#isClosed ? new ClusterError('STOPPED', {}, { cause: err }) : err
  }

  async #remove(old: StoreUse): Promise<void> {
    try {
      await old.remove(this.#stores)
    } catch (err) {
      this.#logger.warn('cannot remove the replaced state', { err })
    }
    this.#replaced.delete(old)
  }

  /** Synchronous, since another thread would take five times as long as the lookup itself. */
  #record(cid: CidText): Uint8Array | undefined {
    if (this.#isClosed) throw new Error('the state is closed')
    this.#watch.refuseDamaged()
    const unwritten = this.#unwritten.get(cid)
    if (unwritten !== undefined) return unwritten.value
    if (this.#recent.has(cid)) return this.#recent.get(cid)
    if (this.#everHeld?.has(cid) === false) return undefined
    const value = this.#current.level.getSync(cidToBytes(cid))
    this.#recent.set(cid, value)
    return value
  }

  /** Resolves when everything that is applied is in the store, with its index. */
  async #settle(): Promise<void> {
    if (this.#stored !== this.#applied) await this.#unwritten.flush()
  }

  async #take(writes: readonly Write[]): Promise<void> {
    const records = await this.#recordsOf(writes)
    for (const write of writes) {
      const { index, cid, value } = write
      const before = records.get(cid)
      this.#count += Number(value !== undefined) - Number(before !== undefined)
      this.#digests.change(index, before, value)
      this.#journal?.record(write, before)
      // The same CID may be in the list again.
      records.set(cid, value)
      this.#everHeld?.add(cid)
      this.#unwritten.put(cid, write)
    }
  }

  async #write(writes: ReadonlyMap<CidText, Write>): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure
    const applied = this.#applied
    try {
      // A batch that is filled step by step takes half the processor time of an array of operations.
      const batch = this.#current.level.batch()
      for (const { key, value } of writes.values()) {
        if (value === undefined) batch.del(key)
        else batch.put(key, value)
      }
      const meta = metaPut({ applied, count: this.#count, ...this.#digests.saved })
      await this.#journal?.flush()
      await batch.put(meta.key, meta.value).write()
    } catch (err) {
      // A part of the batch may be in LevelDB's log. Batches after it could be lost at the next start, while the index
      // of a later one hides it. So nothing more is written. After a restart, raft applies the rest again.
      this.#failure = new ClusterError('DISK_FAILED', { file: 'the pin state', why: errorText(err) }, { cause: err })
      throw this.#failure
    }
    for (const [cid, { value }] of writes) this.#recent.set(cid, value)
    this.#stored = applied
  }

  /** The current records of these CIDs. */
  async #recordsOf(writes: readonly Write[]): Promise<Map<CidText, Uint8Array | undefined>> {
    const records = new Map<CidText, Uint8Array | undefined>()
    const unknown: Write[] = []
    for (const write of writes) {
      const { cid } = write
      const unwritten = this.#unwritten.get(cid)
      if (unwritten !== undefined) records.set(cid, unwritten.value)
      else if (this.#recent.has(cid)) records.set(cid, this.#recent.get(cid))
      else if (this.#everHeld?.has(cid) !== false) unknown.push(write)
    }
    const { level } = this.#current
    const keys = unknown.map(({ key }) => key)
    const found = keys.length <= LOOKUPS_AT_ONCE ? keys.map((key) => level.getSync(key)) : await level.getMany(keys)
    for (const [i, { cid }] of unknown.entries()) records.set(cid, found[i])
    return records
  }

  /** Computes the digest of the pins from the start, a millisecond at a time: the start must not wait for it. */
  async #sumUp(view: View): Promise<void> {
    const digests = this.#digests
    try {
      digests.complete((await sumUp(this.#current.level, { snapshot: view })).sum)
      await view.close()
    } catch (err) {
      // The store may have been replaced or closed.
      if (digests === this.#digests && !this.#isClosed) this.#logger.warn('the pins cannot be summed up', { err })
    }
  }
}
