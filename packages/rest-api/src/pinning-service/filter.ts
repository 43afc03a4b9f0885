import {
  type CidText,
  ClusterError,
  errorText,
  millisOf,
  NAME_MATCHES,
  type PinCriteria,
  parseTypedTime,
  REQUEST_STATUSES,
  type RequestQuery,
  type RequestStatus,
  type UnixNanos,
} from '@cluster/interface'
import { parseCidText } from '../http/ids.ts'
import { ListParameters } from '../http/list-parameters.ts'
import { givenTwice } from '../http/parameter-names.ts'
import { goTimeError, metadataOf } from '../http/pin-options.ts'
import type { Query } from '../http/query.ts'
import { parseRequestJson } from '../http/request-json.ts'
import { metaOf, NAME_LIMIT } from './pin-body.ts'
import type { PinStatus } from './pin-status.ts'

const DEFAULT_LIMIT = 10
const MAX_LIMIT = 1000

export const FILTER_PARAMETERS = new ListParameters(
  [
    { name: 'cid', type: 'list' },
    { name: 'status', type: 'list' },
    { name: 'limit', type: 'integer' },
    ...['name', 'match', 'before', 'after', 'meta'].map((name) => ({ name, type: 'string' }) as const),
  ],
  { hasMetadata: true },
)

/** The parsed filter of a list request. */
export interface Filter {
  /** If not empty, only these CIDs are listed. */
  readonly cids: readonly CidText[]
  readonly limit: number
  matches(pin: PinStatus): boolean
  /** The part of `matches` that the index of the pinset can answer. */
  readonly criteria: PinCriteria
  /** The same filter, for the requests of an account. */
  readonly query: RequestQuery
}

const fail = (why: string, cause?: unknown): never => {
  throw new ClusterError('BAD_REQUEST', { why }, { cause })
}

const listOf = (query: Query, name: string): readonly string[] => {
  const text = query.get(name)
  return text ? text.replaceAll(' ', '').split(',') : []
}

const cidOf = (text: string): CidText => {
  try {
    return parseCidText(text)
  } catch (err) {
    return fail(`error decoding cid ${text}: ${errorText(err)}`, err)
  }
}

/** Parses the `status` parameter. The default is `pinned`, as in the Pinning Services API specification. */
const statusesOf = (query: Query): ReadonlySet<RequestStatus> => {
  const names = listOf(query, 'status')
  if (names.length === 0) return new Set(['pinned'])
  const known = REQUEST_STATUSES.filter((status) => names.includes(status))
  return known.length > 0 ? new Set(known) : fail("error decoding 'status' query param: no valid filter")
}

const timeOf = (query: Query, name: 'before' | 'after'): UnixNanos | undefined => {
  const text = query.get(name)
  if (!text) return undefined
  const time =
    parseTypedTime(text, 'utc') ?? fail(`error decoding '${name}' query param: ${text}: ${goTimeError(text)}`)
  return time === 'zero' ? undefined : time
}

const limitOf = (query: Query): number => {
  const text = query.get('limit')
  if (!text) return DEFAULT_LIMIT
  if (!/^\d{1,20}$/.test(text))
    fail(
      `error parsing 'limit' query param: ${text}: strconv.ParseUint: parsing ${JSON.stringify(text)}: invalid syntax`,
    )
  return Math.min(Number(text), MAX_LIMIT)
}

const jsonMetaOf = (query: Query): readonly (readonly [string, string])[] => {
  const text = query.get('meta')
  if (!text) return []
  try {
    return Object.entries(metaOf(parseRequestJson(text)))
  } catch (err) {
    return fail(`error unmarshalling 'meta' query param: ${text}: ${errorText(err)}`, err)
  }
}

/** The specification asks for JSON, but its JavaScript client sends `meta[KEY]=VALUE`. */
const metaFilterOf = (query: Query): readonly (readonly [string, string])[] => {
  const meta = new Map(jsonMetaOf(query))
  for (const [key, value] of Object.entries(metadataOf(query))) {
    if ((meta.get(key) ?? value) !== value) throw givenTwice(`meta[${key}]`)
    meta.set(key, value)
  }
  return [...meta]
}

/** Builds the name predicate that the `match` parameter selects. An unknown value means `exact`. */
const nameFilterOf = (query: Query): ((name: string) => boolean) => {
  const wanted = query.get('name')
  if (!wanted) return () => true
  if ([...wanted].length > NAME_LIMIT) fail(`error in 'name' query param: longer than ${NAME_LIMIT} chars`)
  const lower = wanted.toLowerCase()
  switch (query.get('match')) {
    case 'iexact':
      return (name) => name.toLowerCase() === lower
    case 'partial':
      return (name) => name.includes(wanted)
    case 'ipartial':
      return (name) => name.toLowerCase().includes(lower)
    default:
      return (name) => name === wanted
  }
}

/** Parses a query that `FILTER_PARAMETERS` has read (docs/internals/go/pinning-service.md#filters). Throws BAD_REQUEST. */
export const parseFilter = (query: Query): Filter => {
  const wanted = statusesOf(query)
  const matchesName = nameFilterOf(query)
  const meta = metaFilterOf(query)
  const [before, after] = [timeOf(query, 'before'), timeOf(query, 'after')]
  const cids = [...new Set(listOf(query, 'cid').map(cidOf))]
  const limit = limitOf(query)
  const isPartial = ['partial', 'ipartial'].includes(query.get('match') ?? '')
  return {
    cids,
    limit,
    query: {
      cids: cids.length === 0 ? undefined : cids,
      name: query.get('name') || undefined,
      match: NAME_MATCHES.find((match) => match === query.get('match')),
      statuses: [...wanted],
      metadata: Object.fromEntries(meta),
      // Both bounds are exclusive, so they are rounded outwards.
      before: before === undefined ? undefined : millisOf(before + 999_999n),
      after: after === undefined ? undefined : millisOf(after),
      limit,
    },
    criteria: { name: (!isPartial && query.get('name')) || undefined, metadata: meta },
    matches: ({ status, created = 0n, name, meta: given }) =>
      wanted.has(status) &&
      matchesName(name) &&
      (before === undefined || created < before) &&
      (after === undefined || created > after) &&
      meta.every(([key, value]) => Object.hasOwn(given, key) && given[key] === value),
  }
}
