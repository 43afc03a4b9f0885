import { createHmac } from 'node:crypto'
import { isPasswordHash } from '@cluster/rest-api/config'
import type { Identity } from '../identity.ts'
import type { ServiceConfig } from './schema.ts'

/** The user of `status`, `doctor` and `upgrade-check`. */
export const OWN_USER = 'ipfs-cluster-service'

const restPasswordsOf = ({ api }: ServiceConfig): string[] =>
  Object.values(api.restapi?.basic_auth_credentials ?? {}).filter((password) => password !== '')

export const hasUsers = ({ api }: ServiceConfig): boolean =>
  Boolean(api.restapi?.basic_auth_credentials ?? api.pinsvcapi?.basic_auth_credentials)

/** The sections of the enabled APIs that have no users of their own. */
export const apisWithoutUsers = ({ api }: ServiceConfig): readonly string[] => [
  ...(['restapi', 'pinsvcapi'] as const).flatMap((name) =>
    api[name]?.basic_auth_credentials === null ? `api.${name}` : [],
  ),
  ...(api.ipfsproxy ? ['api.ipfsproxy'] : []),
]

/** Whether the peer has users, but its commands find no password for the REST API in the configuration. */
export const needsOwnUser = (config: ServiceConfig): boolean =>
  hasUsers(config) && restPasswordsOf(config).every(isPasswordHash)

/** It derives from the peer's private key, since a removed peer knows all that the members share. */
export const ownPasswordOf = ({ privateKey }: Identity): string =>
  createHmac('sha256', privateKey.raw).update(OWN_USER).digest('hex')

/** The password that a running peer of release 2.0.0 expects instead, if it has that user. */
export function formerOwnPasswordOf(config: ServiceConfig): string | undefined {
  const [{ secret }, hashes] = [config.cluster, restPasswordsOf(config)]
  return secret && hashes.length > 0
    ? createHmac('sha256', secret).update(hashes.sort().join()).digest('hex')
    : undefined
}

/**
 * The users of the REST API, and of each API without its own. Null only if no API has any, so one user closes them all.
 * Those of the pinning service are not among them, because their passwords are given to other programs.
 */
export function restUsersOf(config: ServiceConfig, identity: Identity): Record<string, string> | null {
  const users = config.api.restapi?.basic_auth_credentials ?? null
  return needsOwnUser(config) ? { [OWN_USER]: ownPasswordOf(identity), ...users } : users
}
