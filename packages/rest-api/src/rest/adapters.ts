import type { Operations, PinListOptions } from '@cluster/interface'
import {
  badRequest,
  type Clock,
  type ClusterError,
  type GlobalPinInfo,
  PIN_MODES,
  PIN_TYPE_NAMES,
  PinType,
  pinOf,
  pinTypeOf,
  type StatusFilter,
  type VerifyOptions,
} from '@cluster/interface'
import { filterBitsOf, NEWEST, ROUTES, SINCE, STATUS_FILTER_NAMES } from '@cluster/interface/api'
import { oneByOne } from '@cluster/runtime'
import { canonicalCid, parsePeerId } from '@cluster/runtime/forms'
import type { Credentials } from '../http/authentication.ts'
import { parsePinOptions } from '../http/pin-options.ts'
import type { Query } from '../http/query.ts'
import { parseRequestJson } from '../http/request-json.ts'
import type { RestRequest } from '../http/rest-request.ts'
import { accountAdapters } from './accounts.ts'
import type { Adapters, BucketRoute, RequestRoute, TokenRoute } from './adapter-types.ts'
import { downloadOf, listingOf, partialTarOf } from './content-request.ts'
import { cidIn, cidOf, derivedAdapters, ipfsPathOf } from './derived.ts'
import { gatewayAdapters } from './gateway.ts'
import { historyAdapters } from './history.ts'
import { invitationAdapters } from './invitations.ts'
import { bodyOf } from './json-body.ts'
import { newestFirst } from './newest.ts'
import { optionsOf } from './options.ts'
import { protectedPeerAdapters } from './protected-peers.ts'
import { requestedPinOptions } from './requested-pin-options.ts'
import { parseSelection, selected, skipOf } from './selection.ts'
import { sortedPage, sortOf } from './sorted.ts'
import { createStateReads } from './state-reads.ts'
import { replicaFilterOf, STATUS_PARALLEL, selectablePin, selectedStatuses } from './status-pages.ts'
import { withoutRecords } from './without-records.ts'

const isLocal = ({ query }: RestRequest) => ({ local: query.get('local') === 'true' })

const PIN_TYPE_FILTERS = Object.values(PIN_TYPE_NAMES).filter((name) => name !== PIN_TYPE_NAMES[PinType.bad])

const badFilter = (text: string, names: readonly string[]): ClusterError =>
  badRequest(`invalid filter value: ${JSON.stringify(text)} must be one of ${names.join(', ')}`)

/**
 * Parses a filter into a bitmask of PinType values. Unknown type names are ignored, provided that the filter has at
 * least one known name. A filter without names means all types.
 */
const pinTypeFilter = (query: Query): number => {
  const text = query.get('filter') ?? ''
  const names = text.split(',').filter((name) => name !== '')
  if (names.length === 0) return PinType.all
  const filter = names.reduce((sum, name) => sum | (pinTypeOf(name) ?? 0), 0)
  if ((filter & PinType.all) === 0) throw badFilter(text, PIN_TYPE_FILTERS)
  return filter
}

const statusFilter = (query: Query): StatusFilter => {
  const text = (query.get('filter') ?? '').replaceAll(' ', '')
  if (text === '') return 0
  const filter = text.split(',').reduce((sum, name) => sum | (filterBitsOf(name) ?? 0), 0)
  if (filter === 0) throw badFilter(text, STATUS_FILTER_NAMES)
  return filter
}

/** The parameters that a query with `cids` may have. Go's client sends the first three in every request. */
const BESIDE_CIDS = ['cids', 'filter', 'local', 'consistent']

/** Returns undefined if the query does not select pins by CID. */
function cidsOf(query: Query): readonly string[] | undefined {
  const text = query.get('cids')
  if (text === '' && !query.has('filter')) throw badRequest('parameter cids is empty: give it a value, or omit it')
  if (!text) return undefined
  const other = query.keys().find((name) => !BESIDE_CIDS.includes(name))
  if (other !== undefined) throw badRequest(`parameter ${other} cannot be combined with cids`)
  return text.split(',').map((cid) => cidIn(cid))
}

const BODY_LIMIT = 64 * 1024
const MISSING_BODY_LIMIT = 256 * 1024

const peerOfBody = async (request: RestRequest) => {
  let body: unknown
  try {
    body = firstJsonValue(new TextDecoder().decode(await request.body(BODY_LIMIT)))
  } catch (err) {
    throw badRequest('error decoding request body', err)
  }
  const id = typeof body === 'object' && body !== null && 'peer_id' in body ? body.peer_id : undefined
  try {
    return parsePeerId(typeof id === 'string' ? id : '')
  } catch (err) {
    throw badRequest('error decoding peer_id', err)
  }
}

/** Reads the first JSON value of the body, and ignores what follows, as Go does. */
const firstJsonValue = (text: string): unknown => {
  try {
    return parseRequestJson(text)
  } catch (err) {
    const end = text.indexOf('}')
    if (end < 0) throw err
    return parseRequestJson(text.slice(0, end + 1))
  }
}

/** Yields the status of each CID. If any lookups fail, throws the first error after yielding all the other statuses. */
async function* statusOf(
  api: Operations,
  cids: readonly string[],
  options: { local: boolean; signal: AbortSignal },
): AsyncIterable<readonly GlobalPinInfo[]> {
  const failures: unknown[] = []
  for (let start = 0; start < cids.length; start += STATUS_PARALLEL) {
    const batch = cids.slice(start, start + STATUS_PARALLEL)
    const results = await Promise.allSettled(batch.map((cid) => api.status(cid, options)))
    yield results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
    failures.push(...results.flatMap((result) => (result.status === 'rejected' ? [result.reason] : [])))
  }
  if (failures.length > 0) throw failures[0]
}

/**
 * Returns the log index after which the change feed starts. The `Last-Event-ID` header overrides the `since` parameter,
 * because a reconnecting browser repeats its original query.
 */
const sinceOf = (request: RestRequest): number | undefined => {
  const text = request.header('last-event-id') || request.query.get(SINCE.name)
  if (!text) return undefined
  if (!/^\d{1,15}$/.test(text)) throw badRequest(`parameter ${SINCE.name} invalid`)
  return Number(text)
}

/** The adapters that derive from the table of operations, and the explicit ones, most of which are for Go's routes. */
// biome-ignore lint/complexity/noExcessiveLinesPerFunction: a table with one short entry per route
export const createAdapters = (
  api: Operations,
  clock: Clock,
  credentials: Credentials,
): Omit<Adapters, 'logLevels' | 'setLogLevels' | 'gateway' | TokenRoute | RequestRoute | BucketRoute> => {
  const { tokenFor, login, logout } = credentials
  const pinOptionsOf = ({ query, knownPeers }: RestRequest) => parsePinOptions(query, clock, knownPeers)
  /**
   * Returns the CID in the request path. Also validates the pin options in the query, although the route does not use
   * them.
   */
  const checkedCid = (request: RestRequest) => {
    const cid = cidOf(request)
    if (request.query.size > 0) pinOptionsOf(request)
    return cid
  }
  const reads = createStateReads(api, clock)
  const verified = (wanted: VerifyOptions, { signal }: RestRequest) => api.verify({ ...wanted, signal })
  const derived = derivedAdapters(api, reads)
  return {
    ...derived,
    peers: ({ signal }) => oneByOne(api.peers({ signal })),
    peerAdd: async (request) => api.peerAdd(await peerOfBody(request), request.write),
    allocations: (request) => {
      const filter = pinTypeFilter(request.query)
      const selection = parseSelection(request.query)
      const all = (criteria = selection.criteria) => api.pins(filter, { signal: request.signal, criteria })
      const sort = sortOf(request.query)
      if (sort !== undefined) return reads.list(request, () => sortedPage(sort, all, selection, request))
      if (request.query.get(NEWEST.name) === 'true') return reads.list(request, () => newestFirst(all, selection))
      const { cursor, criteria } = selection
      const skip = skipOf(request.query)
      const options = { skip, criteria, ...(cursor === undefined ? {} : { after: cursor }) }
      const list = (page: PinListOptions) => api.pins(filter, { ...page, signal: request.signal })
      const pins = () => (skip > 0 && selection.hidesRecords ? withoutRecords(list, options) : list(options))
      return reads.list(request, () => selected(pins(), selection, selectablePin))
    },
    allocation: (request) => {
      const cid = checkedCid(request)
      return reads.one(request, () => api.pinGet(cid))
    },
    statusAll: (request) => {
      const { query, signal } = request
      const cids = cidsOf(query)
      const options = { ...isLocal(request), signal }
      if (cids === undefined) {
        const replicas = replicaFilterOf(query)
        const wanted = { ...options, filter: statusFilter(query), selection: parseSelection(query), replicas }
        return reads.list(request, () => selectedStatuses(api, wanted))
      }
      return reads.list(request, () => statusOf(api, cids, options))
    },
    recover: (request) =>
      api.recover(checkedCid(request), { ...isLocal(request), ...(request.revoked && { signal: request.revoked }) }),
    recoverAll: (request) => api.recoverAll({ ...isLocal(request), signal: request.signal }),
    status: (request) => {
      const cid = checkedCid(request)
      const mode = PIN_MODES.find((each) => each === request.query.get('mode'))
      return reads.one(request, () =>
        api.status(cid, { ...isLocal(request), ...(mode && { mode }), signal: request.signal }),
      )
    },
    pin: async (request) => {
      const cid = cidOf(request)
      return api.pin(pinOf(cid, await requestedPinOptions(request, clock)), request.write)
    },
    pinPath: async (request) => {
      const path = ipfsPathOf(request)
      return api.pinPath(path, await requestedPinOptions(request, clock), request.write)
    },
    unpin: (request) => api.unpin(checkedCid(request), request.write),
    unpinPath: (request) => {
      pinOptionsOf(request)
      return api.unpinPath(ipfsPathOf(request), request.write)
    },
    repoGc: (request) =>
      api.repoGc({
        ...isLocal(request),
        ...(optionsOf(ROUTES.repoGc, request.query).isForced && { isForced: true }),
        signal: request.signal,
      }),
    missingBlocks: async (request) => {
      const { blocks } = await bodyOf(ROUTES.missingBlocks, request, MISSING_BODY_LIMIT)
      const refs = blocks.map(({ cid, size }) => ({ cid: cidIn(cid, canonicalCid), size }))
      return api.missingBlocks(refs, { signal: request.signal })
    },
    file: (request) => downloadOf(api, ipfsPathOf(request), request),
    tar: (request) => partialTarOf(api, ipfsPathOf(request), request),
    folder: (request) => listingOf(api, ipfsPathOf(request), request),
    ...protectedPeerAdapters(derived),
    ...accountAdapters(api),
    ...invitationAdapters(derived, credentials),
    login: (request) => request.setHeader('set-cookie', login(request.raw, request)),
    logout: (request) => request.setHeader('set-cookie', logout(request.raw)),
    token: ({ raw }) => tokenFor(raw),
    health: () => {},
    live: () => {},
    verify: (request) => verified(optionsOf(ROUTES.verify, request.query), request),
    verifyCid: (request) => verified({ ...isLocal(request), cid: cidOf(request) }, request),
    endMaintenance: ({ params, write }) => api.peerMaintenance(params.peer ?? '', 0, write),
    limitMoves: ({ query, write }) => api.movesLimit(optionsOf(ROUTES.limitMoves, query).bytesPerSecond, write),
    unlimitMoves: ({ write }) => api.movesLimit(undefined, write),
    ...historyAdapters(api, clock),
    ...gatewayAdapters(api, clock),
    plan: async (request) => {
      const pin = pinOf(cidOf(request), await requestedPinOptions(request, clock))
      return reads.one(request, () => api.pinDryRun(pin, { signal: request.signal }))
    },
    planPath: async (request) => {
      const [path, options] = [ipfsPathOf(request), await requestedPinOptions(request, clock)]
      return reads.one(request, () => api.pinPathDryRun(path, options, { signal: request.signal }))
    },
    changes: async (request, signal) => {
      const since = sinceOf(request)
      return reads.one(request, async () => api.changes({ signal, ...(since === undefined ? {} : { since }) }))
    },
    // Import the OpenAPI module on demand, so that it is not loaded at startup.
    openapi: async () => (await import('../contract/openapi.ts')).openApiDocument(api.version()),
  }
}
