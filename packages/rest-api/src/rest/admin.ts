import { type ClusterApi, ClusterError, type PeerId, parseGoDuration } from '@cluster/interface'
import { BYTES_PER_SECOND, DRY_RUN, FOR, FORCE, RATE } from '../contract/parameters.ts'
import type { RestRequest } from '../http/rest-request.ts'
import { parseBoolean } from './boolean-parameter.ts'
import type { Handlers } from './handler-types.ts'

const HOUR_MS = 3_600_000
const MAINTENANCE_MS = 2 * HOUR_MS
/** Maximum length of a maintenance window. A peer that will be offline for longer should be removed instead. */
const MAINTENANCE_MAX_MS = 30 * 24 * HOUR_MS
const RATE_MAX = 1_000

type AdminHandlers = Pick<
  Handlers,
  | 'drain'
  | 'undrain'
  | 'maintenance'
  | 'endMaintenance'
  | 'peerNames'
  | 'adminStates'
  | 'upkeep'
  | 'rebalance'
  | 'stopRebalance'
  | 'moves'
  | 'pauseMoves'
  | 'resumeMoves'
  | 'limitMoves'
  | 'unlimitMoves'
  | 'repoGcWithProgress'
>

const badRequest = (why: string): ClusterError => new ClusterError('BAD_REQUEST', { why })

const durationOf = ({ query }: RestRequest): number => {
  const text = query.get(FOR.name)
  if (!text) return MAINTENANCE_MS
  const ms = parseGoDuration(text)
  if (ms !== undefined && ms > 0 && ms <= MAINTENANCE_MAX_MS) return ms
  throw badRequest(
    `parameter ${FOR.name} invalid: ${JSON.stringify(text)} is not a duration of up to 720h, such as 2h or 1h30m`,
  )
}

const rateOf = ({ query }: RestRequest): { perSecond?: number } => {
  const text = query.get(RATE.name)
  if (!text) return {}
  const perSecond = Number(text)
  if (/^\d+$/.test(text) && perSecond > 0 && perSecond <= RATE_MAX) return { perSecond }
  throw badRequest(`parameter ${RATE.name} invalid: ${JSON.stringify(text)} is not a number from 1 to ${RATE_MAX}`)
}

const limitOf = ({ query }: RestRequest): number => {
  const { name } = BYTES_PER_SECOND
  const text = query.get(name) ?? ''
  if (/^[1-9]\d{0,14}$/.test(text)) return Number(text)
  throw badRequest(`parameter ${name} invalid: ${JSON.stringify(text)} is not a positive number of up to 15 digits`)
}

/** Handlers for drain, maintenance, moves and garbage collection. */
export const adminHandlers = (api: ClusterApi, peerOf: (request: RestRequest) => PeerId): AdminHandlers => {
  const supported = <T>(method: T | undefined): T => {
    if (method === undefined) throw badRequest('this peer does not support this operation')
    return method
  }
  async function* adminStates() {
    yield supported((api.adminStates ?? api.upkeep)?.bind(api))()
  }
  return {
    drain: (request) => {
      const { query, signal } = request
      const isForced = parseBoolean(query, FORCE)
      const isDryRun = parseBoolean(query, DRY_RUN)
      return supported(api.peerDrain?.bind(api))(peerOf(request), { isForced, isDryRun, signal, by: request })
    },
    undrain: (request) => supported(api.peerUndrain?.bind(api))(peerOf(request), request.write),
    maintenance: (request) =>
      supported(api.peerMaintenance?.bind(api))(peerOf(request), durationOf(request), request.write),
    endMaintenance: (request) => supported(api.peerMaintenance?.bind(api))(peerOf(request), 0, request.write),
    peerNames: () => supported(api.peerNames?.bind(api))(),
    adminStates,
    upkeep: adminStates,
    repoGcWithProgress: ({ signal }) => supported(api.repoGcWithProgress?.bind(api))({ signal }),
    stopRebalance: (request) => supported(api.rebalanceStop?.bind(api))(request.write),
    moves: ({ signal }) => supported(api.moves?.bind(api))({ signal }),
    pauseMoves: (request) => supported(api.movesPause?.bind(api))(request.write),
    resumeMoves: (request) => supported(api.movesResume?.bind(api))(request.write),
    limitMoves: (request) => supported(api.movesLimit?.bind(api))(limitOf(request), request.write),
    unlimitMoves: (request) => supported(api.movesLimit?.bind(api))(undefined, request.write),
    rebalance: (request) => {
      const { query, signal } = request
      const isDryRun = parseBoolean(query, DRY_RUN)
      return supported(api.rebalance?.bind(api))({ isDryRun, ...rateOf(request), signal, by: request })
    },
  }
}
