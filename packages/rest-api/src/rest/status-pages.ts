import type { Operations } from '@cluster/interface'
import {
  type AbortOptions,
  type CidText,
  ClusterError,
  type GlobalPinInfo,
  isClusterError,
  matchesFilter,
  type Pin,
  type PinListOptions,
  PinType,
  type StatusFilter,
  TrackerStatus,
} from '@cluster/interface'
import { DEGRADED, MISPLACED, UNAVAILABLE, UNDER_REPLICATED } from '@cluster/interface/api'
import { fewPins } from '../http/few-pins.ts'
import type { Query } from '../http/query.ts'
import { type Selection, selected } from './selection.ts'

type ReplicaFilter = Pick<PinListOptions, 'isUnderReplicated' | 'isUnavailable' | 'isDegraded' | 'isMisplaced'>

/** Returns undefined if the query does not filter by replicas. */
export function replicaFilterOf(query: Query): ReplicaFilter | undefined {
  const names = [UNDER_REPLICATED, UNAVAILABLE, DEGRADED, MISPLACED]
    .map(({ name }) => name)
    .filter((name) => query.get(name) === 'true')
  // Unavailable pins are among the under-replicated ones. No other pair can be applied together.
  if (names.length > 1 && (names.includes(DEGRADED.name) || names.includes(MISPLACED.name)))
    throw new ClusterError('BAD_REQUEST', { why: `parameters ${names.join(' and ')} cannot be combined` })
  if (query.get(UNAVAILABLE.name) === 'true') return { isUnavailable: true }
  if (query.get(DEGRADED.name) === 'true') return { isDegraded: true }
  if (query.get(MISPLACED.name) === 'true') return { isMisplaced: true }
  return names.includes(UNDER_REPLICATED.name) ? { isUnderReplicated: true } : undefined
}

export interface StatusRequest extends AbortOptions {
  readonly local: boolean
  readonly filter: StatusFilter
  readonly selection: Selection
  readonly replicas: ReplicaFilter | undefined
}

/** Maximum page size, bounded because some pages must be sorted in memory. */
export const PAGE_MAX = 10_000
/** Maximum concurrent status lookups per request. */
export const STATUS_PARALLEL = 16

export const selectablePin = ({ cid, name, metadata, timestamp: created, allocations, expireAt }: Pin) => ({
  cid,
  name,
  metadata,
  created,
  allocations,
  expireAt,
})

/**
 * The statuses that most pins have on at least one peer. If a status filter includes one of these statuses, this peer
 * scans the pinset and queries the status of each pin. For any other filter, matches are rare and a scan could take
 * hours, so each peer is asked to list its matching pins instead.
 */
const COMMON_STATUSES = TrackerStatus.pinned | TrackerStatus.remote

/** Yields the statuses of the selected pins. With a limit or a cursor, their order is stable. */
export const selectedStatuses = (
  api: Operations,
  { filter, selection, replicas, ...options }: StatusRequest,
): AsyncIterable<readonly GlobalPinInfo[]> => {
  const { limit, cursor, isNarrow } = selection
  if (!replicas && limit === Number.POSITIVE_INFINITY && cursor === undefined)
    return isNarrow
      ? searched(api, { ...options, filter, selection, replicas })
      : selected(api.statusAll(filter, options), selection, (info) => info)
  // Reject rather than clamp a larger limit: the client would mistake a short page for the last one.
  if (limit > PAGE_MAX && limit !== Number.POSITIVE_INFINITY)
    throw new ClusterError('BAD_REQUEST', { why: `parameter limit invalid: the maximum page size is ${PAGE_MAX}` })
  const page = { ...selection, limit: replicas ? limit : Math.min(limit, PAGE_MAX) }
  if (!replicas && filter !== 0 && (filter & COMMON_STATUSES) === 0)
    return smallest(api.statusAll(filter, options), page)
  const infos = statusesOf(api, { ...options, filter, selection: page, replicas })
  return selected(infos, { ...page, isNarrow: false, hidesRecords: false }, (info) => info)
}

/** Yields the statuses of all selected pins, in any order. */
async function* searched(
  api: Operations,
  { filter, selection, replicas: _, ...options }: StatusRequest,
): AsyncIterable<readonly GlobalPinInfo[]> {
  const cids = await fewPins(api, selection.criteria, options, (pin) => selection.matches(selectablePin(pin)))
  yield* cids === undefined
    ? selected(api.statusAll(filter, options), selection, (info) => info)
    : lookUp(api, cids, filter, options)
}

/** Yields the first statuses after the cursor, sorted by CID. The input may have any order. */
async function* smallest(
  chunks: AsyncIterable<readonly GlobalPinInfo[]>,
  { limit, cursor, matches }: Selection,
): AsyncIterable<readonly GlobalPinInfo[]> {
  const byCid = (a: GlobalPinInfo, b: GlobalPinInfo): number => (a.cid < b.cid ? -1 : 1)
  let kept: GlobalPinInfo[] = []
  for await (const chunk of chunks) {
    kept.push(...chunk.filter((info) => (cursor === undefined || info.cid > cursor) && matches(info)))
    // Sort and trim the list only when it has grown to two pages. This keeps sorting cheap and memory use bounded.
    if (kept.length >= 2 * limit) kept = kept.sort(byCid).slice(0, limit)
  }
  yield kept.sort(byCid).slice(0, limit)
}

/**
 * Scans the pinset from the cursor, and looks up the status of each pin. This way, one page is cheap to produce even if
 * the pinset is large.
 */
async function* statusesOf(
  api: Operations,
  { filter, selection, replicas, ...options }: StatusRequest,
): AsyncIterable<readonly GlobalPinInfo[]> {
  const { cursor: after, limit, criteria } = selection
  const view = { ...options, criteria, ...replicas, ...(after === undefined ? {} : { after }) }
  const every = { ...selection, limit: filter === 0 ? limit : Number.POSITIVE_INFINITY }
  for await (const pins of selected(api.pins(PinType.all, view), every, selectablePin))
    yield* lookUp(
      api,
      pins.map(({ cid }) => cid),
      filter,
      options,
    )
}

async function* lookUp(
  api: Operations,
  cids: readonly CidText[],
  filter: StatusFilter,
  options: { local: boolean } & AbortOptions,
): AsyncIterable<readonly GlobalPinInfo[]> {
  for (let start = 0; start < cids.length; start += STATUS_PARALLEL) {
    const infos = await Promise.all(
      cids.slice(start, start + STATUS_PARALLEL).map((cid) => statusOf(api, cid, options)),
    )
    yield infos.flatMap((info) => narrowed(info, filter))
  }
}

/** Looks up the status of one pin. Returns undefined if the pin has been removed since it was listed. */
async function statusOf(
  api: Operations,
  cid: CidText,
  options: { local: boolean } & AbortOptions,
): Promise<GlobalPinInfo | undefined> {
  try {
    return await api.status(cid, options)
  } catch (err) {
    if (isClusterError(err, 'PIN_NOT_FOUND')) return undefined
    throw err
  }
}

/**
 * Removes the peers whose status does not match the filter from a pin's status report. `GET /pins` does the same when
 * it is not paginated.
 */
function narrowed(info: GlobalPinInfo | undefined, filter: StatusFilter): readonly GlobalPinInfo[] {
  if (info === undefined) return []
  if (filter === 0) return [info]
  const peers = [...info.peerMap].filter(([, { status }]) => matchesFilter(status, filter))
  return peers.length === 0 ? [] : [{ ...info, peerMap: new Map(peers) }]
}
