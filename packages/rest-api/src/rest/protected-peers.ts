import { ClusterError, type ConfigValue } from '@cluster/interface'
import type { RestRequest } from '../http/rest-request.ts'
import type { Adapters } from './adapter-types.ts'

type PeerAdapters = Pick<Adapters, 'peerConfig' | 'peerLog'>

const USERS_KEYS = ['api.restapi.basic_auth_credentials', 'api.pinsvcapi.basic_auth_credentials']

const hasUsers = (values: readonly ConfigValue[]): boolean =>
  values.some(({ key, value }) => USERS_KEYS.includes(key) && value !== 'null')

/** Adapters for the settings and the log of a peer. An API without users withholds those of a peer that has users. */
export const protectedPeerAdapters = (derived: PeerAdapters): PeerAdapters => {
  const peerConfig = async (request: RestRequest) => {
    const values = await derived.peerConfig(request)
    if (request.user === undefined && hasUsers(values))
      throw new ClusterError('ACCESS_DENIED', {
        why: `peer ${request.params.peer} requires a login for its settings and log, but this API has no users: ask that peer, or set ${USERS_KEYS[0]} here`,
      })
    return values
  }
  return {
    peerConfig,
    peerLog: async (request) => {
      if (request.user === undefined) await peerConfig(request)
      return derived.peerLog(request)
    },
  }
}
