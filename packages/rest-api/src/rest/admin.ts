import { type ClusterApi, ClusterError, type PeerId } from '@cluster/interface'
import { ROUTES } from '../contract/routes.ts'
import type { RestRequest } from '../http/rest-request.ts'
import type { Handlers } from './handler-types.ts'
import { optionsOf } from './options.ts'

const MAINTENANCE_MS = 2 * 3_600_000

/** Handlers for drain, maintenance, moves and garbage collection. */
export const adminHandlers = (api: ClusterApi, peerOf: (request: RestRequest) => PeerId) => {
  const supported = <T>(method: T | undefined): T => {
    if (method === undefined)
      throw new ClusterError('BAD_REQUEST', { why: 'this peer does not support this operation' })
    return method
  }
  async function* adminStates() {
    yield supported((api.adminStates ?? api.upkeep)?.bind(api))()
  }
  return {
    drain: (request) => {
      const options = { ...optionsOf(ROUTES.drain, request.query), signal: request.signal, by: request }
      return supported(api.peerDrain?.bind(api))(peerOf(request), options)
    },
    undrain: (request) => supported(api.peerUndrain?.bind(api))(peerOf(request), request.write),
    maintenance: (request) => {
      const { duration = MAINTENANCE_MS } = optionsOf(ROUTES.maintenance, request.query)
      return supported(api.peerMaintenance?.bind(api))(peerOf(request), duration, request.write)
    },
    endMaintenance: (request) => supported(api.peerMaintenance?.bind(api))(peerOf(request), 0, request.write),
    peerNames: () => supported(api.peerNames?.bind(api))(),
    adminStates,
    upkeep: adminStates,
    repoGcWithProgress: ({ signal }) => supported(api.repoGcWithProgress?.bind(api))({ signal }),
    stopRebalance: (request) => supported(api.rebalanceStop?.bind(api))(request.write),
    moves: ({ signal }) => supported(api.moves?.bind(api))({ signal }),
    pauseMoves: (request) => supported(api.movesPause?.bind(api))(request.write),
    resumeMoves: (request) => supported(api.movesResume?.bind(api))(request.write),
    limitMoves: (request) =>
      supported(api.movesLimit?.bind(api))(optionsOf(ROUTES.limitMoves, request.query).bytesPerSecond, request.write),
    unlimitMoves: (request) => supported(api.movesLimit?.bind(api))(undefined, request.write),
    rebalance: (request) => {
      const options = { ...optionsOf(ROUTES.rebalance, request.query), signal: request.signal, by: request }
      return supported(api.rebalance?.bind(api))(options)
    },
  } satisfies Partial<Handlers>
}
