import { createHmac } from 'node:crypto'
import { isPasswordHash } from '@cluster/rest-api/config'
import type { ServiceConfig } from './schema.ts'

const OWN_USER = 'ipfs-cluster-service'

/**
 * The users of the REST API. `status` and `doctor` cannot log in with a hash, so a peer that has only hashes gets a
 * user for them. Its password gives away nothing: it derives from the cluster secret, whose holders are administrators.
 */
export function restUsersOf({ api, cluster: { secret } }: ServiceConfig): Record<string, string> | null {
  const users = api.restapi?.basic_auth_credentials ?? null
  const stored = Object.values(users ?? {}).filter((password) => password !== '')
  if (secret === undefined || stored.length === 0 || !stored.every(isPasswordHash)) return users
  // The hashes count too, because a collaborative cluster publishes its secret.
  return { [OWN_USER]: createHmac('sha256', secret).update(stored.sort().join()).digest('hex'), ...users }
}
