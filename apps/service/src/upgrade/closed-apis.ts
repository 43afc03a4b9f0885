import { apisWithoutUsers, hasUsers } from '../config/own-user.ts'
import { type Finding, warn } from '../doctor/finding.ts'
import { requiresCredentials } from './accounts-marker.ts'
import type { UpgradedPeer } from './upgraded-peer.ts'

/** Up to 2.0.0, a user closed only its own API, and the others still served the peer's own user and root. */
export function closedApis({ config }: UpgradedPeer): Finding | undefined {
  const closed = apisWithoutUsers(config)
  if (!hasUsers(config) || closed.length === 0 || requiresCredentials(config) || config.cluster.allow_anonymous)
    return undefined
  const text = `this peer has users, so after the upgrade its own user and root need credentials for ${closed.join(', ')} too`
  return warn('users', text, 'give their clients a user of api.restapi.basic_auth_credentials')
}

/** Up to 2.0.0, the cluster port accepted the secret in place of credentials, even after a peer that has it was removed. */
export function secretOnClusterPort({ config }: UpgradedPeer): Finding | undefined {
  const { api, cluster, consensus } = config
  const isOffered = consensus.raft && cluster.secret && api.restapi?.libp2p_listen_multiaddress.length === 0
  if (!isOffered || hasUsers(config) || requiresCredentials(config) || cluster.allow_anonymous) return undefined
  return warn(
    'cluster port',
    'after the upgrade, removing a peer from a cluster with backups ends the access to the REST API by the secret alone',
    'only if a client uses `--secret`, set api.restapi.basic_auth_credentials and give it a password',
  )
}
