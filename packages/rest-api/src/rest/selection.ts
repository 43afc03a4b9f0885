import { type CidText, ClusterError, errorText, type PeerId, parseTime, type UnixNanos } from '@cluster/interface'
import { parsePeerId } from '@cluster/interface/forms'
import { EXPIRES_BEFORE, SKIP } from '../contract/parameters.ts'
import { parseCidText } from '../http/ids.ts'
import { metadataOf } from '../http/pin-options.ts'
import type { Query } from '../http/query.ts'

/** Selects pins of a list, in addition to its filter. */
export interface Selection {
  /** The most items. Infinite without a limit. */
  readonly limit: number
  /** The last item of the page before. */
  readonly cursor: CidText | undefined
  /** Only pins made at this time or earlier. */
  readonly before: UnixNanos | undefined
  /** False if `matches` is always true. */
  readonly isNarrow: boolean
  matches(item: Selectable): boolean
}

export interface Selectable {
  readonly cid: CidText
  readonly name: string
  readonly metadata: Readonly<Record<string, string>>
  /** When the pin was made. */
  readonly created: UnixNanos | undefined
  /** The peers that hold the pin. An empty list means all peers. */
  readonly allocations: readonly PeerId[]
  /** Undefined: never, or not known. */
  readonly expireAt?: UnixNanos | undefined
}

const bad = (why: string, cause?: unknown): ClusterError => new ClusterError('BAD_REQUEST', { why }, { cause })

const limitOf = (query: Query): number => {
  const text = query.get('limit')
  if (!text) return Number.POSITIVE_INFINITY
  if (!/^\d{1,15}$/.test(text) || Number(text) === 0) throw bad('parameter limit invalid: it is a number above 0')
  return Number(text)
}

/** How many pins are left out before the first one. */
export const skipOf = (query: Query): number => {
  const text = query.get(SKIP.name)
  if (!text) return 0
  if (!/^\d{1,15}$/.test(text)) throw bad(`parameter ${SKIP.name} invalid: it is a number`)
  return Number(text)
}

const holderOf = (query: Query): PeerId | undefined => {
  const text = query.get('holder')
  if (!text) return undefined
  try {
    return parsePeerId(text)
  } catch (err) {
    throw bad(`parameter holder invalid: ${errorText(err)}`, err)
  }
}

const cursorOf = (query: Query): CidText | undefined => {
  const text = query.get('cursor')
  if (!text) return undefined
  try {
    return parseCidText(text)
  } catch (err) {
    throw bad(`error decoding cursor: ${errorText(err)}`, err)
  }
}

const timeOf = (query: Query, name: string): UnixNanos | undefined => {
  const text = query.get(name)
  if (!text) return undefined
  const time = parseTime(text)
  if (time === undefined) throw bad(`parameter ${name} invalid: ${JSON.stringify(text)} is no RFC 3339 time`)
  return time === 'zero' ? undefined : time
}

/** Reads the parameters that select pins of a list. Throws BAD_REQUEST. */
export const parseSelection = (query: Query): Selection => {
  const name = query.get('name') || undefined
  const metadata = Object.entries(metadataOf(query))
  const [after, before] = [timeOf(query, 'after'), timeOf(query, 'before')]
  const search = query.get('search')?.toLowerCase() || undefined
  const holder = holderOf(query)
  const expiresBefore = timeOf(query, EXPIRES_BEFORE.name)
  const hasText = ({ cid, name, metadata }: Selectable, text: string): boolean =>
    [name, cid, ...Object.entries(metadata).flat()].some((each) => each.toLowerCase().includes(text))
  const isInTime = (created: UnixNanos | undefined): boolean =>
    (after === undefined && before === undefined) ||
    (created !== undefined && (after === undefined || created >= after) && (before === undefined || created <= before))
  return {
    limit: limitOf(query),
    cursor: cursorOf(query),
    before,
    isNarrow:
      metadata.length > 0 || [name, search, holder, after, before, expiresBefore].some((each) => each !== undefined),
    matches: (item) =>
      (name === undefined || item.name === name) &&
      metadata.every(([key, value]) => Object.hasOwn(item.metadata, key) && item.metadata[key] === value) &&
      isInTime(item.created) &&
      (search === undefined || hasText(item, search)) &&
      (holder === undefined || item.allocations.length === 0 || item.allocations.includes(holder)) &&
      (expiresBefore === undefined || (item.expireAt !== undefined && item.expireAt <= expiresBefore)),
  }
}

/** Yields only items that match, up to `limit`. */
export async function* selected<T>(
  chunks: AsyncIterable<readonly T[]>,
  { limit, isNarrow, matches }: Selection,
  selectable: (item: T) => Selectable,
): AsyncIterable<readonly T[]> {
  let left = limit
  for await (const chunk of chunks) {
    const matching = isNarrow ? chunk.filter((item) => matches(selectable(item))) : chunk
    if (matching.length > 0) yield matching.length > left ? matching.slice(0, left) : matching
    left -= matching.length
    if (left <= 0) return
  }
}
