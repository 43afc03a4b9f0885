import type { PinWrite, StateJournal } from '@cluster/interface'
import {
  type AbortOptions,
  type CidText,
  type Clock,
  ClusterError,
  errorText,
  type Logger,
  type Pin,
} from '@cluster/interface'
import type { HistorySettings } from '@cluster/peer-kit'
import { ownChangeOf, parseOperation, plausibleTimes, SINGLE_COMMANDS } from '@cluster/peer-kit'
import type { Level } from '@cluster/pinset'
import { decodePinRecord, LevelBatch } from '@cluster/pinset'
import { flushDriveCache } from '@cluster/runtime/files'
import { lru } from '@cluster/runtime/lru'
import * as z from 'zod'
import { bufferOf, decodeEntry, encodeEntry, entryKey, entryOf, formerPin, type StoredEntry } from './entry.ts'
import { GracePeriodStore } from './grace-periods.ts'
import { GraceRules } from './grace-rules.ts'
import type { HistoryStores } from './stores.ts'

const META_KEY = Buffer.from('m')
const CHUNK = 500
const TRUNCATED_MAX = 100
const RECENT_MAX = 1_000
const Meta = z.object({
  /** The history covers all log entries after this index, except for the range in `gap`. */
  since: z.number(),
  /** The last log index that was seen. */
  through: z.number(),
  bytes: z.number(),
  /** When this record was written, in Unix milliseconds. */
  savedAt: z.number().optional(),
  /** The latest time that the clock has ever shown. */
  latest: z.number().optional(),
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

/** The entries that have been written to the store of a history. */
export async function* storedEntries(
  level: Level,
  { after = 0, through, isNewestFirst, signal }: EntryRange = {},
): AsyncGenerator<StoredEntry[]> {
  const range = { gt: entryKey(after), lte: entryKey(through ?? Number.MAX_SAFE_INTEGER) }
  await using iterator = level.iterator({ ...range, reverse: isNewestFirst === true })
  for (let chunk = await iterator.nextv(CHUNK); chunk.length > 0; chunk = await iterator.nextv(CHUNK)) {
    signal?.throwIfAborted()
    yield chunk.map(([key, value]) => decodeEntry(key, value))
  }
}

/**
 * The undo history (docs/operations/undo.md). It stores the pins that were unpinned or overwritten, keyed by log index,
 * and the grace periods of removed roots. `PinState` flushes the history before writing the pinset to disk. So if a
 * crash loses a history entry, raft replays the log entry and recreates it.
 */
export class History implements StateJournal {
  readonly gracePeriods: GracePeriodStore
  readonly grace: GraceRules
  readonly stores: HistoryStores
  readonly #deps: HistoryDeps
  readonly #level: Level
  readonly #meta: Meta
  /** Buffered writes by log index. Undefined deletes the entry. */
  #unwritten = new Map<number, Uint8Array | undefined>()
  #isMetaChanged = false
  #writing = Promise.resolve()
  readonly #recent = lru<true>(RECENT_MAX)
  #onChange = () => {}
  #serial = 0
  readonly #onPin: ((pin: Pin, before: Pin | undefined) => void)[] = []
  readonly #onEntersOrLeaves: ((cid: CidText, pin: Pin | undefined) => void)[] = []

  private constructor(deps: HistoryDeps, level: Level, meta: Meta, gracePeriods: GracePeriodStore) {
    this.#deps = deps
    this.#level = level
    this.#meta = meta
    this.stores = deps.stores
    this.gracePeriods = gracePeriods
    const { settings, clock } = deps
    const [flush, onChange] = [() => this.flush(), () => this.#onChange()]
    this.grace = new GraceRules({ periods: gracePeriods, meta, flush, onChange, settings, clock })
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

  /** Adds a listener that is called when a pin is written, with the pin that it overwrites. */
  onPin(listener: (pin: Pin, before: Pin | undefined) => void): void {
    this.#onPin.push(listener)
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
    if (write.pin !== undefined && this.#onPin.length > 0) {
      const overwritten = before && decodePinRecord(before, cid)
      for (const listener of this.#onPin) listener(write.pin, overwritten)
    }
    // After a crash, raft may replay a log entry that is already recorded. Skip it: recording it again would restart
    // its grace period, which a purge may have ended in the meantime.
    if (index <= meta.through && this.#hasEntryFor(write)) return
    // On the first write, save the `through` index. Otherwise the history would be mistaken for a new one after a
    // restart.
    this.#isMetaChanged ||= meta.through === 0
    meta.through = Math.max(meta.through, index)
    const own = ownChangeOf(write, before)
    const entry = before && entryOf(write, before, own, Math.round(this.#deps.clock.now()))
    if (entry !== undefined) {
      this.#put(entry)
      this.#recent.set(entry.operation.id, true)
    }
    this.grace.record(write, { own, entry, wasPinned: before !== undefined })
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
    this.grace.fill(entry, heldMs)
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

  async *entries(range: EntryRange = {}): AsyncGenerator<StoredEntry[]> {
    await this.flush()
    yield* storedEntries(this.#level, range)
  }

  /** Drops the oldest entries that exceed the limits. Returns how many were dropped early because of the size limit. */
  async prune(now: number, isPending: (cid: CidText) => Promise<boolean>, options: AbortOptions): Promise<number> {
    const { retentionMs, gracePeriodMs, maxBytes } = this.#deps.settings
    const meta = this.#meta
    let early = 0
    let dropped: string | undefined
    const timeOf = plausibleTimes(
      this.#deps.clock,
      ({ recordedAt }) => recordedAt,
      () => this.entries(options),
    )
    for await (const chunk of this.entries(options)) {
      for (const entry of chunk) {
        const isOld = (await timeOf(entry)) + Math.max(retentionMs, gracePeriodMs) <= now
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
