import { finderOf, type PinCriteria } from '@cluster/interface'
import { cidFromBytes } from '@cluster/runtime/forms'
import {
  EMPTY,
  FIRST_SECOND,
  isIndexed,
  LAST_KEY,
  LAST_SECOND,
  metadataKey,
  nameKey,
  secondsOfKey,
  TERM_BYTES,
  TIME_BYTES,
  timeKey,
} from './index-keys.ts'
import { chunkSizes, META_KEY, readRecords } from './pin-level.ts'
import { keyOfRecord, searchableOf, secondsOf } from './pin-record.ts'
import type { Level } from './stores.ts'

/** Index entries per read, if their pins are not looked up. */
const KEYS_CHUNK = 1_000

/** Where the index stops being faster than a scan. */
interface SearchLimits {
  /**
   * The most entries that are counted to choose the rarest term, or sorted to list a time range in key order. If more
   * pins match, a scan soon fills a page.
   */
  readonly counted: number
  /** The most pins that are looked up newest first. A lookup takes longer than reading a pin in a scan. */
  readonly walked: number
}

export interface SearchOptions {
  readonly criteria: PinCriteria
  /** Start after this key. */
  readonly gt: Uint8Array
  readonly signal?: AbortSignal | undefined
  readonly isIndexComplete: boolean
  readonly limits?: SearchLimits
}

type Records = AsyncGenerator<readonly Uint8Array[]>
type Range = { readonly gt: Uint8Array; readonly lt: Uint8Array }

/** Yields the records that may meet the criteria, from one consistent view. */
export async function* searchRecords(level: Level, options: SearchOptions): Records {
  const { criteria, gt, signal, isIndexComplete, limits = { counted: 10_000, walked: 50_000 } } = options
  const mayMatch = prefilterOf(criteria)
  await using snapshot = level.snapshot()
  const search = new Search(level, { snapshot, signal }, limits)
  for await (const records of isIndexComplete ? search.candidates(criteria, gt) : search.scan(gt)) {
    const matching = records.filter(mayMatch)
    if (matching.length > 0) yield matching
  }
}

/** Whether the criteria may leave out any pin. */
export const isSearch = ({ metadata = [], ...others }: PinCriteria): boolean =>
  metadata.length > 0 || Object.values(others).some((each) => each !== undefined)

/** Tests a record against the criteria without decoding all of it. */
function prefilterOf({ name, metadata = [], since, until, text }: PinCriteria) {
  const [lowerName, part] = [name?.toLowerCase(), text?.toLowerCase()]
  const [first, last] = secondsIn({ since, until })
  const mayBeInCid = part !== undefined && /^[a-z0-9]*$/.test(part)
  const hasPart = finderOf(text ?? '')
  return (record: Uint8Array): boolean => {
    const pin = searchableOf(record)
    return (
      pin.seconds >= first &&
      pin.seconds <= last &&
      (lowerName === undefined || pin.name.toLowerCase() === lowerName) &&
      metadata.every(([key, value]) => pin.metadata[key] === value) &&
      (part === undefined ||
        hasPart(pin.name) ||
        Object.entries(pin.metadata).some((entry) => entry.some(hasPart)) ||
        (mayBeInCid && hasPart(cidFromBytes(keyOfRecord(record)))))
    )
  }
}

const clamped = (seconds: bigint): bigint =>
  seconds < FIRST_SECOND ? FIRST_SECOND : seconds > LAST_SECOND ? LAST_SECOND : seconds

const secondsIn = ({ since, until }: PinCriteria): readonly [bigint, bigint] => [
  since === undefined ? FIRST_SECOND : clamped(secondsOf(since)),
  until === undefined ? LAST_SECOND : clamped(secondsOf(until)),
]

interface View {
  readonly snapshot: ReturnType<Level['snapshot']>
  readonly signal: AbortSignal | undefined
}

/** Chooses how to find the candidates of one search. */
class Search {
  readonly #level: Level
  readonly #view: View
  readonly #limits: SearchLimits

  constructor(level: Level, view: View, limits: SearchLimits) {
    this.#level = level
    this.#view = view
    this.#limits = limits
  }

  scan(gt: Uint8Array): Records {
    return readRecords(this.#level, { gt, ...this.#view })
  }

  async *candidates(criteria: PinCriteria, gt: Uint8Array): Records {
    const { name, metadata = [], since, until, oldestWanted } = criteria
    const terms = metadata
      .filter(([key]) => isIndexed(key))
      .map((entry) => (cid: Uint8Array) => metadataKey(entry, cid))
    if (name) terms.unshift((cid) => nameKey(name, cid))
    const ranges = terms.map((keyOf) => ({ gt: keyOf(gt), lt: keyOf(LAST_KEY) }))
    const [first, last] = secondsIn(criteria)
    const times = { gt: timeKey(first, EMPTY), lt: timeKey(last, LAST_KEY) }
    const isNewest = oldestWanted !== undefined && Buffer.compare(gt, META_KEY) === 0
    const hasTimes = !isNewest && (since !== undefined || until !== undefined)
    const hasChoice = isNewest || hasTimes || ranges.length > 1
    const rarest = hasChoice ? await this.#rarest(hasTimes ? [...ranges, times] : ranges) : undefined
    if (rarest?.range === times) return yield* this.#sorted(rarest.keys, gt)
    if (rarest === undefined && isNewest) return yield* this.#newest(times, oldestWanted)
    const range = rarest?.range ?? ranges[0]
    if (range === undefined) return yield* this.scan(gt)
    for await (const keys of this.#keys(range)) yield await this.#lookUp(keys, TERM_BYTES)
  }

  /** The range with the fewest entries, unless all have more than are counted. */
  async #rarest(ranges: readonly Range[]): Promise<{ range: Range; keys: readonly Uint8Array[] } | undefined> {
    let rarest: { range: Range; keys: Uint8Array[] } | undefined
    for (const range of ranges) {
      const limit = rarest?.keys.length ?? this.#limits.counted + 1
      const keys = (await Array.fromAsync(this.#keys({ ...range, limit }, () => KEYS_CHUNK))).flat()
      if (keys.length < limit) rarest = { range, keys }
    }
    return rarest
  }

  /** Yields the pins of entries of the time index in key order. */
  async *#sorted(keys: readonly Uint8Array[], gt: Uint8Array): Records {
    // Strings sort several times faster than buffers.
    const textOf = (bytes: Uint8Array, start: number) =>
      Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1', start)
    const after = textOf(gt, 0)
    const cids = keys
      .map((key) => textOf(key, TIME_BYTES))
      .filter((cid) => cid > after)
      .sort()
    const nextSize = chunkSizes()
    while (cids.length > 0) {
      const chunk = cids.splice(0, nextSize()).map((cid) => Buffer.from(cid, 'latin1'))
      yield await this.#lookUp(chunk, 0)
    }
  }

  /** Yields pins newest first until the caller has enough. If that takes too many, scans for the rest. */
  async *#newest(times: Range, oldestWanted: NonNullable<PinCriteria['oldestWanted']>): Records {
    let walked = 0
    for await (const keys of this.#keys({ ...times, reverse: true })) {
      const [next = EMPTY] = keys
      const [oldest] = secondsIn({ since: oldestWanted() })
      if (secondsOfKey(next) < oldest) return
      if (walked >= this.#limits.walked) {
        const isLeft = (record: Uint8Array) =>
          timeKey(searchableOf(record).seconds, keyOfRecord(record)).compare(next) <= 0
        for await (const records of this.scan(META_KEY)) yield records.filter(isLeft)
        return
      }
      walked += keys.length
      yield await this.#lookUp(keys, TIME_BYTES)
    }
  }

  async *#keys(range: Range & { limit?: number; reverse?: boolean }, nextSize = chunkSizes()): Records {
    await using iterator = this.#level.keys({ ...range, ...this.#view })
    const read = () => iterator.nextv(nextSize())
    for (let keys = await read(); keys.length > 0; keys = await read()) yield keys
  }

  async #lookUp(keys: readonly Uint8Array[], prefixBytes: number): Promise<readonly Uint8Array[]> {
    const { snapshot, signal } = this.#view
    signal?.throwIfAborted()
    const records = await this.#level.getMany(
      keys.map((key) => key.subarray(prefixBytes)),
      { snapshot },
    )
    return records.filter((record) => record !== undefined)
  }
}
