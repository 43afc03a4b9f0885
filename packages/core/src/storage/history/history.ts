import { isDeepStrictEqual } from 'node:util'
import type { PinWrite, StateJournal } from '@cluster/interface'
import {
  type AbortOptions,
  type CidText,
  type Clock,
  ClusterError,
  errorText,
  type Logger,
  type Pin,
  PinType,
  pinOf,
} from '@cluster/interface'
import type { Level } from '@cluster/pinset'
import { decodePinRecord, isPart, LevelBatch } from '@cluster/pinset'
import { flushDriveCache } from '@cluster/runtime/files'
import { lru } from '@cluster/runtime/lru'
import * as z from 'zod'
import { SINGLE_COMMANDS } from '../../common/commands.ts'
import { isOnlyRequested, type OwnChange, ownChangeOf } from '../../common/own-pins.ts'
import type { HistorySettings } from '../../common/settings/history.ts'
import { bufferOf, decodeEntry, encodeEntry, entryKey, entryOf, formerPin, type StoredEntry } from './entry.ts'
import { type GracePeriod, GracePeriodStore } from './grace-periods.ts'
import { type Operation, parseOperation } from './operation.ts'
import type { HistoryStores } from './stores.ts'

const META_KEY = Buffer.from('m')
const CHUNK = 500
const TRUNCATED_MAX = 100
const RECENT_MAX = 1_000
const UNPINNED: GracePeriod = {
  isPinned: false,
  index: 0,
  operations: [],
  isForRequest: false,
  until: 0,
  type: PinType.data,
  maxDepth: -1,
}

const Meta = z.object({
  /** The history covers all log entries after this index, except for the range in `gap`. */
  since: z.number(),
  /** The last log index that was seen. */
  through: z.number(),
  bytes: z.number(),
  /** When this record was written, in Unix milliseconds. */
  savedAt: z.number().optional(),
  /**
   * The range of log entries that this peer skipped by installing a snapshot. Their history entries still have to be
   * fetched from other peers.
   */
  gap: z.object({ after: z.number(), through: z.number() }).optional(),
  /**
   * The IDs of the most recent bulk operations whose history is incomplete, because the retention or size limit has
   * dropped some of their entries.
   */
  truncated: z.array(z.string()),
  /**
   * Present if every root that this peer has unpinned got a grace period, as `auto_gc` needs. Releases up to 1.2.0 drop
   * it. The times are in Unix milliseconds.
   */
  autoGc: z
    .object({
      /** Roots that were unpinned without a record may be in their grace period until then. */
      notBefore: z.number().optional(),
      /** From then on, a collection has something to free. */
      dueAt: z.number().optional(),
    })
    .optional(),
})
type Meta = z.infer<typeof Meta>
export type AutoGcState = Readonly<NonNullable<Meta['autoGc']>>

export interface HistoryDeps {
  readonly stores: HistoryStores
  readonly settings: HistorySettings
  readonly clock: Clock
  readonly logger: Logger
}

export interface EntryRange extends AbortOptions {
  readonly after?: number
  readonly through?: number
  readonly isNewestFirst?: boolean
}

/**
 * The undo history (docs/operations/undo.md). It stores the pins that were unpinned or overwritten, keyed by log index,
 * and the grace periods of removed roots. `PinState` flushes the history before writing the pinset to disk. So if a
 * crash loses a history entry, raft replays the log entry and recreates it.
 */
export class History implements StateJournal {
  readonly gracePeriods: GracePeriodStore
  readonly stores: HistoryStores
  readonly #deps: HistoryDeps
  readonly #level: Level
  readonly #meta: Meta
  /** Covers the time for which this peer was off before this start, in Unix milliseconds. */
  readonly #downtime: { readonly from: number; readonly to: number }
  /** Buffered writes by log index. Undefined deletes the entry. */
  #unwritten = new Map<number, Uint8Array | undefined>()
  #isMetaChanged = false
  #writing = Promise.resolve()
  readonly #recent = lru<true>(RECENT_MAX)
  #onChange = () => {}
  #serial = 0
  #onPin: ((pin: Pin, before: Pin | undefined) => void) | undefined
  readonly #onEntersOrLeaves: ((cid: CidText, pin: Pin | undefined) => void)[] = []

  private constructor(deps: HistoryDeps, level: Level, meta: Meta, gracePeriods: GracePeriodStore) {
    this.#deps = deps
    this.#level = level
    this.#meta = meta
    this.#downtime = { from: meta.savedAt ?? Infinity, to: deps.clock.now() }
    this.stores = deps.stores
    this.gracePeriods = gracePeriods
  }

  /** Throws DISK_FAILED. */
  static async open(deps: HistoryDeps): Promise<History> {
    const level = await deps.stores.open((why) =>
      deps.logger.warn('the history is corrupt; fetching it again from other peers', { why }),
    )
    try {
      const stored = await level.get(META_KEY)
      const empty = { since: 0, through: 0, bytes: 0, truncated: [] }
      const meta = stored === undefined ? empty : Meta.parse(JSON.parse(bufferOf(stored).toString()))
      return new History(deps, level, meta, await GracePeriodStore.open(level))
    } catch (err) {
      await level.close()
      throw err
    }
  }

  async close(): Promise<void> {
    this.#isMetaChanged = true
    await this.flush().finally(() => this.#level.close())
  }

  /**
   * Sets the change listener. It is called when this peer skips log entries by installing a snapshot, and when a grace
   * period starts or ends.
   */
  onChange(listener: () => void): void {
    this.#onChange = listener
  }

  /** Adds a listener that is called when a CID enters the pinset, or leaves it (without `pin`). */
  onEntersOrLeaves(listener: (cid: CidText, pin: Pin | undefined) => void): void {
    this.#onEntersOrLeaves.push(listener)
  }

  /** Sets the listener that is called when a pin is written, with the pin that it overwrites. */
  onPin(listener: (pin: Pin, before: Pin | undefined) => void): void {
    this.#onPin = listener
  }

  /** Returns a new serial number. It distinguishes operations that this peer starts in the same millisecond. */
  nextSerial(): number {
    return this.#serial++
  }

  get gap(): Meta['gap'] {
    return this.#meta.gap
  }

  get autoGc(): AutoGcState | undefined {
    return this.#meta.autoGc
  }

  /** While this is set, every removal starts a grace period. */
  set autoGc(state: AutoGcState | undefined) {
    this.#isMetaChanged ||= state !== this.#meta.autoGc
    this.#meta.autoGc = state
  }

  /**
   * Whether IPFS must keep the pin of a removed CID, so that the unpin can be undone. While history entries are missing, this is
   * true for every CID, because a missing entry could start a grace period for any of them.
   */
  isInGracePeriod(cid: CidText): boolean {
    return this.#meta.gap !== undefined || this.gracePeriods.getPinned(cid) !== undefined
  }

  /** Returns the former pin of a CID in its grace period, with only the fields that IPFS needs. */
  formerPin(cid: CidText): Pin | undefined {
    const period = this.gracePeriods.getPinned(cid)
    return period && { ...pinOf(cid), maxDepth: period.maxDepth }
  }

  graceIndex(cid: CidText): number | undefined {
    return this.gracePeriods.getPinned(cid)?.index
  }

  endGrace(cid: CidText): void {
    if (this.gracePeriods.end(cid, Number.POSITIVE_INFINITY)) this.#onChange()
  }

  /** Whether this peer has seen every log entry after `index`. */
  isCompleteAfter(index: number): boolean {
    return this.#meta.since <= index && this.#meta.gap === undefined
  }

  isTruncated(operation: string): boolean {
    return this.#meta.truncated.includes(operation)
  }

  /** Whether a running operation has written at least one history entry. */
  hasRecorded(operation: string): boolean {
    return this.#recent.has(operation)
  }

  opened(applied: number): void {
    // Treat a brand-new history as missing all entries up to log index `applied`. Assume that an existing history is
    // complete, even if its `through` index is lower than `applied`: that index is saved only when a history entry is
    // written.
    if (this.#meta.through === 0) this.skipped(0, applied)
  }

  skipped(after: number, through: number): void {
    const meta = this.#meta
    if (through <= meta.through) return
    meta.gap = { after: meta.gap?.after ?? Math.max(after, meta.through), through }
    meta.through = through
    this.#isMetaChanged = true
    this.#onChange()
  }

  record(write: PinWrite, before: Uint8Array | undefined): void {
    const { index, cid } = write
    const meta = this.#meta
    if (before === undefined || write.pin === undefined)
      for (const listener of this.#onEntersOrLeaves) listener(cid, write.pin)
    if (write.pin !== undefined) this.#onPin?.(write.pin, before && decodePinRecord(before, cid))
    // After a crash, raft may replay a log entry that is already recorded. Skip it: recording it again would restart
    // its grace period, which a purge may have ended in the meantime.
    if (index <= meta.through && this.#hasEntryFor(write)) return
    // On the first write, save the `through` index. Otherwise the history would be mistaken for a new one after a
    // restart.
    this.#isMetaChanged ||= meta.through === 0
    meta.through = Math.max(meta.through, index)
    const own = ownChangeOf(write, before)
    if (this.#takesOverGracePeriod(cid, own)) this.#endPinned(cid, index)
    const entry = before && entryOf(write, before, own, Math.round(this.#deps.clock.now()))
    if (entry !== undefined) {
      this.#put(entry)
      this.#recent.set(entry.operation.id, true)
      if (entry.change === 'unpin' && this.#pinForGrace(cid, entry)) return
    }
    if (before !== undefined && write.pin === undefined)
      this.#spareRemoved(cid, index, entry?.operation ?? parseOperation(write.operation ?? ''))
  }

  /** The deadline stays, since this peer may have an unpinned copy that the new pin does not take over. */
  #endPinned(cid: CidText, index: number): void {
    const until = this.gracePeriods.get(cid)?.until
    if (!this.gracePeriods.end(cid, index)) return
    if (this.#meta.autoGc !== undefined && until) this.spare(cid, until)
    this.#onChange()
  }

  #spareRemoved(cid: CidText, index: number, operation: Operation | undefined): void {
    if (this.#meta.autoGc === undefined) return
    const operations = operation === undefined ? [] : [operation.id]
    this.gracePeriods.add(cid, { ...UNPINNED, index, operations, until: this.#deadlineOf(operation) })
  }

  /** Has automatic collections spare a root until a deadline, unless it is pinned for a grace period anyway. */
  spare(cid: CidText, until = this.#deadlineOf()): void {
    const period = this.gracePeriods.get(cid) ?? UNPINNED
    if (!period.isPinned) this.gracePeriods.add(cid, { ...period, until })
  }

  /**
   * A period starts now, so that a wrong clock on another peer cannot shorten it. The exception is a removal from this
   * peer's downtime: otherwise the versions that it has missed would all take room for another period.
   */
  #deadlineOf(removal?: Operation): number {
    const start = removal !== undefined && this.#wasOffDuring(removal) ? removal.time : this.#deps.clock.now()
    return Math.round(start + this.#deps.settings.gracePeriodMs)
  }

  #wasOffDuring({ time }: Operation): boolean {
    return time > this.#downtime.from && time < this.#downtime.to
  }

  /** An index alone does not identify a write: a crdt store that has lost its latest writes reuses their indexes. */
  #hasEntryFor({ index, cid, operation }: PinWrite): boolean {
    const value = this.#level.getSync(entryKey(index))
    const entry = value && decodeEntry(entryKey(index), value)
    if (entry === undefined || formerPin(entry).cid !== cid) return false
    return (parseOperation(operation ?? '') ?? entry.operation).id === entry.operation.id
  }

  /**
   * Adds a missing history entry that was fetched from another peer. `heldMs` is the entry's remaining grace period.
   */
  fill(entry: StoredEntry, heldMs: number): void {
    const { index } = entry
    if (this.#unwritten.get(index) === undefined && this.#level.getSync(entryKey(index)) === undefined) this.#put(entry)
    const pin = formerPin(entry)
    const until = Math.round(this.#deps.clock.now() + Math.min(heldMs, this.#deps.settings.gracePeriodMs))
    if (heldMs > 0) this.gracePeriods.add(pin.cid, gracePeriodOf(entry, pin, until))
    else if (entry.change === 'unpin') this.fillRemoval(pin.cid, index, entry.operation)
  }

  /** Dates a removal that this peer has skipped while it was off. Any other gets its deadline when it is unpinned. */
  fillRemoval(cid: CidText, index: number, operation: Operation): void {
    if (this.#wasOffDuring(operation)) this.#spareRemoved(cid, index, operation)
  }

  /**
   * Starts a grace period for a CID that the snapshot at `index` removed from the pinset. Returns false if the CID
   * already has one.
   */
  keepUnexplained(cid: CidText, index: number): boolean {
    if (this.gracePeriods.getPinned(cid) !== undefined) return false
    this.gracePeriods.set(cid, {
      ...UNPINNED,
      isPinned: true,
      index,
      operations: ['snapshot'],
      until: this.#deadlineOf(),
    })
    return true
  }

  /**
   * Records that the history entries missing up to `through` have been fetched. Does nothing if another snapshot has
   * skipped more entries in the meantime.
   */
  async closeGap(through: number, { isComplete, truncated }: { isComplete: boolean; truncated: readonly string[] }) {
    const meta = this.#meta
    if (meta.gap?.through !== through) return
    meta.gap = undefined
    if (!isComplete) meta.since = through
    for (const operation of truncated) this.#truncate(operation)
    this.#isMetaChanged = true
    await this.flush()
    this.#onChange()
  }

  get truncated(): readonly string[] {
    return this.#meta.truncated
  }

  /**
   * Resolves when all buffered changes are on disk. After one DISK_FAILED, every later call throws too, because a torn
   * write would make later writes unreadable.
   */
  flush(): Promise<void> {
    this.#writing = this.#writing.then(() => this.#write())
    return this.#writing
  }

  async *entries({ after = 0, through, isNewestFirst, signal }: EntryRange = {}): AsyncGenerator<StoredEntry[]> {
    await this.flush()
    const range = { gt: entryKey(after), lte: entryKey(through ?? Number.MAX_SAFE_INTEGER) }
    await using iterator = this.#level.iterator({ ...range, reverse: isNewestFirst === true })
    for (let chunk = await iterator.nextv(CHUNK); chunk.length > 0; chunk = await iterator.nextv(CHUNK)) {
      signal?.throwIfAborted()
      yield chunk.map(([key, value]) => decodeEntry(key, value))
    }
  }

  /**
   * Ends the grace periods that `matches` selects, and yields the CIDs that IPFS may unpin as a result, in chunks. Shards are handled
   * last, because several roots can share a shard. The shard must be kept while any of those roots is still in its grace
   * period.
   */
  async *release(
    matches: (period: GracePeriod, operation: string) => boolean,
    options: AbortOptions,
  ): AsyncGenerator<readonly CidText[]> {
    const { gracePeriods } = this
    for (const areParts of [false, true]) {
      await this.flush()
      for await (const chunk of gracePeriods.list(options)) {
        const ended: CidText[] = []
        for (const [cid, period] of chunk) {
          if (isPart(period) === areParts && this.#release(cid, period, matches)) ended.push(cid)
        }
        await this.flush()
        if (ended.length === 0) continue
        this.#onChange()
        yield ended
      }
    }
  }

  /** Returns whether the CID no longer has to stay pinned. */
  #release(cid: CidText, listed: GracePeriod, matches: (period: GracePeriod, operation: string) => boolean): boolean {
    const { gracePeriods } = this
    const { autoGc } = this.#meta
    if (!listed.isPinned && autoGc === undefined && !gracePeriods.getPinned(cid)) gracePeriods.end(cid, listed.index)
    const isDue = (period: GracePeriod, operation: string) => period.until === 0 || matches(period, operation)
    const period = listed.operations.some((operation) => isDue(listed, operation)) ? gracePeriods.get(cid) : undefined
    if (period?.index !== listed.index) return false
    const operations = period.operations.filter((operation) => !isDue(period, operation))
    if (operations.length > 0) gracePeriods.set(cid, { ...period, operations })
    else if (!gracePeriods.mayBeShared(period)) {
      const until = Math.min(period.until, Math.round(this.#deps.clock.now()))
      // The record outlasts the pin, since a root that is unpinned without one gets a new period.
      if (autoGc !== undefined && until > 0) gracePeriods.set(cid, { ...UNPINNED, index: period.index, until })
      else gracePeriods.end(cid, period.index)
      return period.isPinned
    } else if (period.until !== 0) gracePeriods.set(cid, { ...period, until: 0 })
    return false
  }

  /** Deletes the records of the unpinned roots that `isOver` selects. */
  async forgetUnpinned(
    isOver: (cid: CidText, period: GracePeriod) => Promise<boolean>,
    options: AbortOptions,
  ): Promise<void> {
    const { gracePeriods } = this
    await this.flush()
    for await (const chunk of gracePeriods.list(options)) {
      for (const [cid, period] of chunk)
        if (!period.isPinned && (await isOver(cid, period)) && isDeepStrictEqual(gracePeriods.get(cid), period))
          gracePeriods.end(cid, period.index)
      await this.flush()
    }
    await gracePeriods.summarize(options)
  }

  /** Drops the oldest entries that exceed the limits. Returns how many were dropped early because of the size limit. */
  async prune(now: number, isPending: (cid: CidText) => Promise<boolean>, options: AbortOptions): Promise<number> {
    const { retentionMs, gracePeriodMs, maxBytes } = this.#deps.settings
    const meta = this.#meta
    let early = 0
    let dropped: string | undefined
    for await (const chunk of this.entries(options)) {
      for (const entry of chunk) {
        const isOld = entry.recordedAt + Math.max(retentionMs, gracePeriodMs) <= now
        // Without its entry, a pending unpin would be taken for a lost pin at the next start.
        const isNeeded = !isOld || (entry.change === 'unpin' && (await isPending(formerPin(entry).cid)))
        // A group of single commands is never marked as truncated, so its entries are dropped together.
        if (isNeeded && meta.bytes <= maxBytes && entry.operation.id !== dropped) return this.flush().then(() => early)
        early += Number(!isOld && meta.bytes > maxBytes)
        this.#unwritten.set(entry.index, undefined)
        meta.bytes = Math.max(meta.bytes - encodeEntry(entry).length, 0)
        if (SINGLE_COMMANDS.has(entry.operation.command)) dropped = entry.operation.id
        else this.#truncate(entry.operation.id)
      }
      await this.flush()
    }
    return early
  }

  #truncate(operation: string): void {
    const meta = this.#meta
    if (!meta.truncated.includes(operation)) meta.truncated = [...meta.truncated, operation].slice(-TRUNCATED_MAX)
  }

  #put(entry: StoredEntry): void {
    const value = encodeEntry(entry)
    this.#unwritten.set(entry.index, value)
    this.#meta.bytes += value.length
  }

  /**
   * Whether an administrator has pinned all of the held content again, with this write or one that a snapshot has
   * skipped. An account's request does not end a grace period, because it may be removed, or fail its quota, a moment
   * later.
   */
  #takesOverGracePeriod(cid: CidText, { before, after }: OwnChange): boolean {
    const period = this.gracePeriods.getPinned(cid)
    if (period === undefined) return false
    const covers = (pin: Pin | undefined) => pin !== undefined && (pin.maxDepth !== 0 || period.maxDepth === 0)
    return covers(before) ? !period.isForRequest : covers(after)
  }

  /** Returns whether the removal keeps its root pinned for a grace period. */
  #pinForGrace(cid: CidText, entry: StoredEntry): boolean {
    const { gracePeriodMs } = this.#deps.settings
    const { index, operation } = entry
    const pin = formerPin(entry, cid)
    const { type } = pin
    // While history entries are missing, assume that any shard may belong to a root that is in its grace period.
    const mayBeShared =
      this.gracePeriods.mayBeShared({ type, index }) || (isPart({ type }) && this.#meta.gap !== undefined)
    if (gracePeriodMs === 0 || !(operation.hasGrace || mayBeShared)) return false
    this.gracePeriods.add(cid, gracePeriodOf(entry, pin, operation.hasGrace ? this.#deadlineOf(operation) : 0))
    this.#onChange()
    return true
  }

  async #write(): Promise<void> {
    if (this.#unwritten.size === 0 && !this.gracePeriods.hasUnwritten && !this.#isMetaChanged) return
    const entries = this.#unwritten
    this.#unwritten = new Map()
    this.#isMetaChanged = false
    try {
      const batch = new LevelBatch(this.#level)
      for (const [index, value] of entries) {
        if (value === undefined) batch.del(entryKey(index))
        else batch.put(entryKey(index), value)
      }
      const written = this.gracePeriods.writeTo(batch)
      // Write with fsync: the pinset store and the raft log may be compacted at any time, independently of the history.
      const options = { sync: true }
      await batch
        .put(META_KEY, Buffer.from(JSON.stringify({ ...this.#meta, savedAt: this.#deps.clock.now() })))
        .write(options)
      await flushDriveCache(this.#level)
      written()
    } catch (err) {
      throw new ClusterError('DISK_FAILED', { file: 'the history', why: errorText(err) }, { cause: err })
    }
  }
}

const gracePeriodOf = ({ index, operation }: StoredEntry, pin: Pin, until: number): GracePeriod => ({
  isPinned: true,
  index,
  operations: [operation.id],
  isForRequest: isOnlyRequested(pin),
  until,
  type: pin.type,
  maxDepth: pin.maxDepth,
})
