import { type AbortOptions, type CidText, type Pin, PinType } from '@cluster/interface'
import type { Level, LevelBatch } from '@cluster/pinset'
import { CidSet, isPart } from '@cluster/pinset'
import { bufferOf, type StoredEntry } from './entry.ts'

/**
 * A grace period keeps the content of a removed root until one deadline, so that the removal can be undone. Others may
 * have the CID in the pinset meanwhile, directly or on other peers.
 */
export interface GracePeriod {
  /** Whether the root stays pinned in IPFS, so that no collection deletes it. Otherwise only automatic ones spare it. */
  readonly isPinned: boolean
  /** The log index of the latest unpin, or 0 if none has started the period. */
  readonly index: number
  /** The IDs of the operations that can be undone. There are several if several parties had pinned the CID. */
  readonly operations: readonly string[]
  /** One of them has removed an account's request, so the administrator may have the CID pinned all along. */
  readonly isForRequest: boolean
  /**
   * When the grace period ends, in Unix milliseconds. 0 for a shard that has no grace period of its own. Such a shard
   * is kept only because it may belong to a root that is still in its grace period.
   */
  readonly until: number
  /**
   * What `GraceRules.followClock` needs to correct `until`: the length of the period, and its end by the latest time that
   * the clock had shown. Releases up to 1.3.0 do not write it, and ignore it.
   */
  readonly term?: { readonly ms: number; readonly end: number } | undefined
  readonly type: Pin['type']
  readonly maxDepth: number
}

export const isStartedBy = (
  { operations }: GracePeriod,
  { change, operation }: Pick<StoredEntry, 'change' | 'operation'>,
): boolean => change === 'unpin' && operations.includes(operation.id)

const bothPinned = (earlier: GracePeriod, later: GracePeriod): GracePeriod => ({
  ...(later.index >= earlier.index ? later : earlier),
  operations: [...new Set([...earlier.operations, ...later.operations])],
  isForRequest: later.isForRequest || earlier.isForRequest,
  maxDepth: later.maxDepth === 0 ? earlier.maxDepth : later.maxDepth,
})

function laterDeadline(a: GracePeriod, b: GracePeriod): Pick<GracePeriod, 'until' | 'term'> {
  const { until, term } = a.until > b.until ? a : b
  if (a.term === undefined || b.term === undefined) return { until, term }
  return { until, term: { ms: Math.max(a.term.ms, b.term.ms), end: Math.max(a.term.end, b.term.end) } }
}

/** Releases up to 1.2.0 take every record in the first range for a pinned root, and ignore the second. */
const PINNED = { gt: Buffer.from('h'), lt: Buffer.from('i') }
const UNPINNED = { gt: Buffer.from('u'), lt: Buffer.from('v') }
const CHUNK = 500

const keyOf = (cid: CidText, isPinned: boolean): Uint8Array => Buffer.from(`${isPinned ? 'h' : 'u'}${cid}`, 'latin1')

function encode({ index, operations, until, maxDepth, type, isForRequest, term }: GracePeriod): Uint8Array {
  const words = [index, operations.join(), until, maxDepth, type, Number(isForRequest)]
  return Buffer.from([...words, ...(term ? [term.ms, term.end] : [])].join(' '))
}

function decode(value: Uint8Array, isPinned: boolean): GracePeriod {
  const text = bufferOf(value).toString('latin1')
  const [index, operations = '', until, maxDepth, code, isForRequest, ms, end] = text.split(' ')
  const type = Object.values(PinType).find((known) => known === Number(code)) ?? PinType.data
  return {
    isPinned,
    index: Number(index),
    operations: operations.split(',').filter(Boolean),
    isForRequest: isForRequest === '1',
    until: Number(until),
    term: end === undefined ? undefined : { ms: Number(ms), end: Number(end) },
    maxDepth: Number(maxDepth),
    type,
  }
}

type Chunk = readonly (readonly [CidText, GracePeriod])[]

/** What is known of the periods without a lookup. It may cover some that have ended. */
class Summary {
  readonly cids = new CidSet()
  earliestUnpinned = Infinity

  add(cid: CidText, { isPinned, until }: GracePeriod): void {
    this.cids.add(cid)
    if (!isPinned) this.earliestUnpinned = Math.min(this.earliestUnpinned, until)
  }
}

/** One record for each root in its grace period. `History` writes changes in the same batch as its entries. */
export class GracePeriodStore {
  readonly #level: Level
  #summary = new Summary()
  readonly #rebuilding = new Set<Summary>()
  /** The roots of sharded content that are pinned for their grace period, with the log index of their unpin. */
  readonly #roots = new Map<CidText, number>()
  /** Changes that are not on disk yet. An undefined value deletes the CID's entry. */
  readonly #unwritten = new Map<CidText, GracePeriod | undefined>()

  private constructor(level: Level) {
    this.#level = level
  }

  static async open(level: Level): Promise<GracePeriodStore> {
    const gracePeriods = new GracePeriodStore(level)
    for await (const chunk of gracePeriods.list()) for (const [cid, period] of chunk) gracePeriods.#track(cid, period)
    return gracePeriods
  }

  get hasUnwritten(): boolean {
    return this.#unwritten.size > 0
  }

  isUnwritten(cid: CidText): boolean {
    return this.#unwritten.has(cid)
  }

  /** No period that is not pinned ends earlier. */
  get earliestUnpinned(): number {
    return this.#summary.earliestUnpinned
  }

  getPinned(cid: CidText): GracePeriod | undefined {
    const period = this.get(cid)
    return period?.isPinned ? period : undefined
  }

  get(cid: CidText): GracePeriod | undefined {
    const { cids } = this.#summary
    if (cids.size === 0 || !cids.has(cid)) return undefined
    if (this.#unwritten.has(cid)) return this.#unwritten.get(cid)
    const read = (isPinned: boolean) => {
      const value = this.#level.getSync(keyOf(cid, isPinned))
      return value && decode(value, isPinned)
    }
    return read(true) ?? read(false)
  }

  set(cid: CidText, period: GracePeriod): void {
    this.#track(cid, period)
    this.#unwritten.set(cid, period)
  }

  /** Starts a grace period. If the CID has one, the result keeps as much as either does, and for as long. */
  add(cid: CidText, period: GracePeriod): void {
    const other = this.get(cid) ?? period
    const merged = other.isPinned ? (period.isPinned ? bothPinned(other, period) : other) : period
    this.set(cid, { ...merged, ...laterDeadline(period, other) })
  }

  /**
   * Whether this shard may belong to a root that is still in its grace period. Any root that was unpinned before the
   * shard may own it, because a shared shard stays pinned until the last root that needs it is unpinned.
   */
  mayBeShared(period: Pick<GracePeriod, 'type' | 'index'>): boolean {
    return isPart(period) && this.#roots.values().some((index) => index < period.index)
  }

  #track(cid: CidText, period: GracePeriod): void {
    for (const summary of [this.#summary, ...this.#rebuilding]) summary.add(cid, period)
    if (period.isPinned && period.type === PinType.meta) this.#roots.set(cid, period.index)
    else this.#roots.delete(cid)
  }

  /** Frees the memory of the periods that have ended, and brings `earliestUnpinned` up to date. */
  async summarize(options: AbortOptions): Promise<void> {
    const summary = new Summary()
    this.#rebuilding.add(summary)
    try {
      for (const [cid, period] of this.#unwritten) if (period !== undefined) summary.add(cid, period)
      for await (const chunk of this.list(options)) for (const [cid, period] of chunk) summary.add(cid, period)
      this.#summary = summary
    } finally {
      this.#rebuilding.delete(summary)
    }
  }

  /**
   * Ends a CID's grace period, unless the period was started by a log entry after `index`. Returns whether it ended the
   * period.
   */
  end(cid: CidText, index: number): boolean {
    const period = this.get(cid)
    if (period === undefined || period.index > index) return false
    this.#roots.delete(cid)
    this.#unwritten.set(cid, undefined)
    return true
  }

  /** Adds the buffered changes to a batch. Call the returned function once the batch is written. */
  writeTo(batch: LevelBatch): () => void {
    const changes = [...this.#unwritten]
    for (const [cid, period] of changes)
      for (const isPinned of [true, false]) {
        if (period?.isPinned === isPinned) batch.put(keyOf(cid, isPinned), encode(period))
        else batch.del(keyOf(cid, isPinned))
      }
    return () => {
      for (const [cid, period] of changes) if (this.#unwritten.get(cid) === period) this.#unwritten.delete(cid)
    }
  }

  listPinned(options: AbortOptions = {}): AsyncGenerator<Chunk> {
    return this.#list([PINNED], options)
  }

  /** Lists the CIDs in their grace period as stored on disk, excluding buffered changes. */
  list(options: AbortOptions = {}): AsyncGenerator<Chunk> {
    return this.#list([UNPINNED, PINNED], options)
  }

  async *#list(ranges: readonly (typeof PINNED)[], { signal }: AbortOptions): AsyncGenerator<Chunk> {
    // The iterators are opened together, so that they miss no record that moves from one range to the other.
    await using open = new AsyncDisposableStack()
    for (const [range, iterator] of ranges.map((range) => [range, open.use(this.#level.iterator(range))] as const))
      for (let chunk = await iterator.nextv(CHUNK); chunk.length > 0; chunk = await iterator.nextv(CHUNK)) {
        signal?.throwIfAborted()
        yield chunk.map(
          ([key, value]) => [bufferOf(key).toString('latin1', 1), decode(value, range === PINNED)] as const,
        )
      }
  }
}
