import { ClusterError, type ConfigValue, type PeerId } from '@cluster/interface'
import type { CompleteApi } from '../http/complete-api.ts'
import type { RestRequest } from '../http/rest-request.ts'
import type { Handlers } from './handler-types.ts'

const USERS_KEY = 'api.restapi.basic_auth_credentials'

/** Whether these settings have users. Those of the pinning service count only on a peer that has no REST API. */
const hasUsers = (values: readonly ConfigValue[]): boolean => {
  const valueOfKey = (name: string) => values.find(({ key }) => key === name)?.value
  return (valueOfKey(USERS_KEY) ?? valueOfKey('api.pinsvcapi.basic_auth_credentials') ?? 'null') !== 'null'
}

/** Handlers for the settings and the log of a peer. An API without users withholds those of a peer that has users. */
export const protectedPeerHandlers = (
  api: CompleteApi,
  peerOf: (request: RestRequest) => PeerId,
): Pick<Handlers, 'peerConfig' | 'peerLog'> => {
  const peerConfig = async (request: RestRequest) => {
    const peer = peerOf(request)
    const values = await api.peerConfig(peer, { signal: request.signal })
    if (request.user === undefined && hasUsers(values))
      throw new ClusterError('ACCESS_DENIED', {
        why: `peer ${peer} requires a login for its settings and log, but this API has no users: ask that peer, or set ${USERS_KEY} here`,
      })
    return values
  }
  return {
    peerConfig,
    peerLog: async (request) => {
      if (request.user === undefined) await peerConfig(request)
      return api.peerLog(peerOf(request), { signal: request.signal })
    },
  }
}
