import {
  badRequest,
  type CidText,
  errorText,
  holdsOnlyObjects,
  isRecord,
  type PeerId,
  type PinCriteria,
  parseTypedTime,
  pinHasName,
  pinHasText,
  type UnixNanos,
} from '@cluster/interface'
import { EXPIRES_BEFORE, OBJECTS, RECORDS, SKIP } from '@cluster/interface/api'
import { parsePeerId } from '@cluster/runtime/forms'
import { parseCidText } from '../http/ids.ts'
import { metadataOf } from '../http/pin-options.ts'
import type { Query } from '../http/query.ts'

/**
 * The search and pagination parameters of a request that lists pins. They apply in addition to the `filter` parameter.
 */
export interface Selection {
  /** Maximum number of items. Infinity if there is no limit. */
  readonly limit: number
  /** The CID of the last item on the previous page. */
  readonly cursor: CidText | undefined
  /** Only pins created at or before this time. */
  readonly before: UnixNanos | undefined
  /** Whether any search criterion is set. If false, `matches` rejects only hidden records. */
  readonly isNarrow: boolean
  readonly hidesRecords: boolean
  /** The part of `matches` that a listing can evaluate itself. */
  readonly criteria: PinCriteria
  matches(item: Selectable): boolean
}

export interface Selectable {
  readonly cid: CidText
  readonly name: string
  readonly metadata: Readonly<Record<string, string>>
  /** When the pin was created. */
  readonly created: UnixNanos | undefined
  /** The peers that the pin is allocated to. An empty list means all peers. */
  readonly allocations: readonly PeerId[]
  /** Undefined if the pin never expires, or its expiry is unknown. */
  readonly expireAt?: UnixNanos | undefined
}

const limitOf = (query: Query): number => {
  const text = query.get('limit')
  if (!text) return Number.POSITIVE_INFINITY
  if (!/^\d{1,15}$/.test(text) || Number(text) === 0)
    throw badRequest('parameter limit invalid: must be a positive integer')
  return Number(text)
}

/** The number of pins to skip. */
export const skipOf = (query: Query): number => {
  const text = query.get(SKIP.name)
  if (!text) return 0
  if (!/^\d{1,15}$/.test(text)) throw badRequest(`parameter ${SKIP.name} invalid: must be a non-negative integer`)
  return Number(text)
}

const holderOf = (query: Query): PeerId | undefined => {
  const text = query.get('holder')
  if (!text) return undefined
  try {
    return parsePeerId(text)
  } catch (err) {
    throw badRequest(`parameter holder invalid: ${errorText(err)}`, err)
  }
}

const cursorOf = (query: Query): CidText | undefined => {
  const text = query.get('cursor')
  if (!text) return undefined
  try {
    return parseCidText(text)
  } catch (err) {
    throw badRequest(`error decoding cursor: ${errorText(err)}`, err)
  }
}

const timeOf = (query: Query, name: string): UnixNanos | undefined => {
  const text = query.get(name)
  if (!text) return undefined
  const time = parseTypedTime(text, 'utc')
  if (time === undefined)
    throw badRequest(
      `parameter ${name} invalid: ${JSON.stringify(text)} is not an RFC 3339 time, nor a date such as 2026-12-01 or 2026-12-01 15:04`,
    )
  return time === 'zero' ? undefined : time
}

/** Parses the search and pagination parameters of a request that lists pins. Throws BAD_REQUEST. */
export const parseSelection = (query: Query): Selection => {
  const name = query.get('name') || undefined
  const metadata = Object.entries(metadataOf(query))
  const [after, before] = [timeOf(query, 'after'), timeOf(query, 'before')]
  const search = query.get('search')?.toLowerCase() || undefined
  const holder = holderOf(query)
  const expiresBefore = timeOf(query, EXPIRES_BEFORE.name)
  const hidesRecords = query.get(RECORDS.name) === 'false'
  const hidesObjects = query.get(OBJECTS.name) === 'false'
  const isInTime = (created: UnixNanos | undefined): boolean =>
    (after === undefined && before === undefined) ||
    (created !== undefined && (after === undefined || created >= after) && (before === undefined || created <= before))
  return {
    limit: limitOf(query),
    cursor: cursorOf(query),
    before,
    criteria: { name, metadata, since: after, until: before, text: search },
    isNarrow:
      hidesObjects ||
      metadata.length > 0 ||
      [name, search, holder, after, before, expiresBefore].some((each) => each !== undefined),
    hidesRecords,
    matches: (item) =>
      !(hidesRecords && isRecord(item)) &&
      !(hidesObjects && holdsOnlyObjects(item)) &&
      (name === undefined || pinHasName(item, name)) &&
      metadata.every(([key, value]) => Object.hasOwn(item.metadata, key) && item.metadata[key] === value) &&
      isInTime(item.created) &&
      (search === undefined || pinHasText(item, search)) &&
      (holder === undefined || item.allocations.length === 0 || item.allocations.includes(holder)) &&
      (expiresBefore === undefined || (item.expireAt !== undefined && item.expireAt <= expiresBefore)),
  }
}

/** Yields only items that match, up to `limit`. */
export async function* selected<T>(
  chunks: AsyncIterable<readonly T[]>,
  { limit, isNarrow, hidesRecords, matches }: Selection,
  selectable: (item: T) => Selectable,
): AsyncIterable<readonly T[]> {
  let left = limit
  for await (const chunk of chunks) {
    const matching = isNarrow || hidesRecords ? chunk.filter((item) => matches(selectable(item))) : chunk
    if (matching.length > 0) yield matching.length > left ? matching.slice(0, left) : matching
    left -= matching.length
    if (left <= 0) return
  }
}
