import type { ServiceConfig } from '../config/schema.ts'
import { markerWarnings, openApiWarnings } from '../daemon/start-warnings.ts'
import { requiresCredentials } from '../upgrade/accounts-marker.ts'
import { type Finding, warn } from './finding.ts'

export function checkApiAccess(config: ServiceConfig): readonly Finding[] {
  if (!requiresCredentials(config))
    return [...openApiWarnings(config).map(({ text, fix }) => warn('API', text, fix)), ...checkApiUsers(config)]
  const findings = markerWarnings(config).map(({ text, fix }) => warn('API', text, fix))
  if (config.api.restapi?.basic_auth_credentials !== null) return findings
  const text = 'this peer requires credentials, but has no users: only tokens work, and only while there is a leader'
  return [...findings, warn('API', text, `set ${USERS_KEY}`)]
}

/** Warns about APIs that bypass the users of the REST API. Even on loopback, every local user can reach them. */
export function checkApiUsers({ api: { restapi, pinsvcapi, ipfsproxy } }: ServiceConfig): readonly Finding[] {
  if (!restapi?.basic_auth_credentials) return []
  const bypass = (name: string, fix: string) =>
    warn(
      'API',
      `api.restapi has users, but api.${name} has none: anyone who can reach it can read and change the pinset`,
      fix,
    )
  return [
    ...(pinsvcapi?.basic_auth_credentials === null
      ? [bypass('pinsvcapi', 'set api.pinsvcapi.basic_auth_credentials, or remove that section')]
      : []),
    ...(ipfsproxy === undefined || ipfsproxy.listen_multiaddress.every((address) => address.startsWith('/unix/'))
      ? []
      : [
          bypass(
            'ipfsproxy',
            'set cluster.require_credentials, remove that section, or listen on a /unix socket in a private directory',
          ),
        ]),
  ]
}

const USERS_KEY = 'api.restapi.basic_auth_credentials'
