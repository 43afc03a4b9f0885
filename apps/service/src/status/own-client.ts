import { ClusterError } from '@cluster/interface'
import { type Credentials, createClient, type RestClient, RestError } from '@cluster/rest-api/client'
import { isPasswordHash } from '@cluster/rest-api/config'
import { type Environment, plainValue } from '../config/environment.ts'
import { restUsersOf } from '../config/own-user.ts'
import type { ServiceConfig } from '../config/schema.ts'
import type { ConfigWarning } from '../config/warning.ts'

const TIMEOUT_MS = 5_000

/** The address of the peer's REST API for a client on the same machine. Undefined if the API is disabled. */
export const ownHostOf = ({ api: { restapi } }: ServiceConfig): string | undefined =>
  // An API that listens on all addresses is reachable on loopback.
  restapi?.http_listen_multiaddress[0]
    ?.replace(/^\/ip4\/0\.0\.0\.0\//, '/ip4/127.0.0.1/')
    .replace(/^\/ip6\/::\//, '/ip6/::1/')

/** The peer's own users come first, because the variables of ipfs-cluster-ctl may be meant for another cluster. */
function credentialsOf(config: ServiceConfig, env: Environment): { auth: Credentials; origin: string } | undefined {
  for (const [user, password] of Object.entries(restUsersOf(config) ?? {}))
    if (password !== '' && !isPasswordHash(password))
      return { auth: { user, password }, origin: 'api.restapi.basic_auth_credentials' }
  const token = plainValue(env.IPFS_CLUSTER_TOKEN ?? '')
  if (token !== '') return { auth: { token }, origin: 'IPFS_CLUSTER_TOKEN' }
  const [user, ...password] = plainValue(env.CLUSTER_CREDENTIALS ?? '').split(':')
  return user ? { auth: { user, password: password.join(':') }, origin: 'CLUSTER_CREDENTIALS' } : undefined
}

/** Creates a client for the REST API of the peer with this configuration. Throws BAD_REQUEST if the API is disabled. */
export function clientOf(
  config: ServiceConfig,
  { timeoutMs = TIMEOUT_MS, env = {} }: { timeoutMs?: number; env?: Environment } = {},
): { client: RestClient; host: string } {
  const { restapi } = config.api
  const host = ownHostOf(config)
  if (restapi === undefined || host === undefined) {
    throw new ClusterError('BAD_REQUEST', {
      why: 'service.json has no api.restapi section, so the peer cannot be queried',
    })
  }
  const auth = credentialsOf(config, env)?.auth
  const client = createClient({
    host,
    tls: restapi.ssl_cert_file !== '',
    // Skip TLS verification. The peer runs on this machine, and its certificate is not necessarily valid for the
    // loopback address.
    verifyTls: false,
    timeoutMs,
    auth,
  })
  return { client, host }
}

const GIVE_CREDENTIALS =
  'set IPFS_CLUSTER_TOKEN to a token with the admin scope, or CLUSTER_CREDENTIALS to USER:PASSWORD of a user of this peer'
const RELOAD_USERS =
  'run this command with the CLUSTER_* variables of the peer, or restart the peer if its users have changed'

/** Says why the running peer does not accept this command as an administrator, if it does not. */
export async function credentialsProblem(config: ServiceConfig, env: Environment): Promise<ConfigWarning | undefined> {
  try {
    // An account may call `id` and `peers` too, but would get only a part of the answer.
    await clientOf(config, { env }).client.alerts()
    return undefined
  } catch (err) {
    // The caller's own requests meet any other error again, and report it.
    if (!(err instanceof RestError) || !([401, 403, 429].includes(err.status) || err.code === 'TOKENS_SUSPENDED'))
      return undefined
    const origin = credentialsOf(config, env)?.origin
    if (err.code === 'ACCESS_DENIED')
      return { text: err.message, fix: "run this command as the peer's user or as root, with an API on loopback" }
    if (origin === undefined)
      return { text: 'the peer requires credentials, but this command has none', fix: GIVE_CREDENTIALS }
    const fix = origin.startsWith('api.') ? RELOAD_USERS : GIVE_CREDENTIALS
    return { text: `the peer refuses the credentials from ${origin} (${err.message})`, fix }
  }
}
