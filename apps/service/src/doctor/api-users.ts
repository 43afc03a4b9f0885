import { errorText, type PeerInfo } from '@cluster/interface'
import { type RestClient, RestError } from '@cluster/rest-api/client'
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

interface Client extends Pick<RestClient, 'peerConfig'> {
  peers(): AsyncIterable<Pick<PeerInfo, 'id' | 'error'>>
}

/** Whether the REST API of a peer has users. Undefined if it has no REST API, or does not show its settings. */
async function hasUsers(client: Client, peer: string): Promise<boolean | undefined> {
  try {
    const users = (await client.peerConfig(peer)).find(({ key }) => key === USERS_KEY)
    return users && users.value !== 'null'
  } catch (err) {
    // A peer without users withholds the settings of a peer with users.
    if (err instanceof RestError && err.code === 'ACCESS_DENIED') return true
    // The peer is a Go peer, or has just become unreachable.
    if (err instanceof RestError && err.status !== 0 && err.status !== 401) return undefined
    throw err
  }
}

/** Asks the running peer whether only some peers have users. The others then give everyone the shared data. */
export async function checkPeerUsers(client: Client): Promise<readonly Finding[]> {
  const open: string[] = []
  let isProtected = false
  try {
    for await (const { id, error } of client.peers()) {
      const has = error === '' ? await hasUsers(client, id) : undefined
      if (has === false) open.push(id)
      isProtected ||= has === true
    }
  } catch (err) {
    return [warn('users', `cannot check whether all peers have users: ${errorText(err)}`, 'check the log of this peer')]
  }
  if (!isProtected || open.length === 0) return []
  const text =
    `some peers have users, but these have none: ${open.join(', ')}. Anyone who can reach their REST API can read ` +
    'the pinset, history, backups and content of the whole cluster, change pins and remove peers'
  return [warn('users', text, `set ${USERS_KEY} on every peer`)]
}
