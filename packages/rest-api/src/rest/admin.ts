import type { PeerId } from '@cluster/interface'
import { ROUTES } from '../contract/routes.ts'
import type { CompleteApi } from '../http/complete-api.ts'
import type { RestRequest } from '../http/rest-request.ts'
import type { Handlers } from './handler-types.ts'
import { optionsOf } from './options.ts'

const MAINTENANCE_MS = 2 * 3_600_000

/** Handlers for drain, maintenance, moves and garbage collection. */
export const adminHandlers = (api: CompleteApi, peerOf: (request: RestRequest) => PeerId) => {
  return {
    drain: (request) => {
      const options = { ...optionsOf(ROUTES.drain, request.query), signal: request.signal, by: request }
      return api.peerDrain(peerOf(request), options)
    },
    undrain: (request) => api.peerUndrain(peerOf(request), request.write),
    maintenance: (request) => {
      const { duration = MAINTENANCE_MS } = optionsOf(ROUTES.maintenance, request.query)
      return api.peerMaintenance(peerOf(request), duration, request.write)
    },
    endMaintenance: (request) => api.peerMaintenance(peerOf(request), 0, request.write),
    peerNames: () => api.peerNames(),
    async *adminStates() {
      yield api.adminStates()
    },
    repoGcWithProgress: ({ signal }) => api.repoGcWithProgress({ signal }),
    stopRebalance: (request) => api.rebalanceStop(request.write),
    moves: ({ signal }) => api.moves({ signal }),
    pauseMoves: (request) => api.movesPause(request.write),
    resumeMoves: (request) => api.movesResume(request.write),
    limitMoves: (request) => api.movesLimit(optionsOf(ROUTES.limitMoves, request.query).bytesPerSecond, request.write),
    unlimitMoves: (request) => api.movesLimit(undefined, request.write),
    rebalance: (request) => {
      const options = { ...optionsOf(ROUTES.rebalance, request.query), signal: request.signal, by: request }
      return api.rebalance(options)
    },
  } satisfies Partial<Handlers>
}
