import { ClusterError } from '@cluster/interface'
import { type Credentials, createClient, type RestClient, RestError } from '@cluster/rest-api/client'
import { isPasswordHash } from '@cluster/rest-api/config'
import { type Environment, plainValue } from '../config/environment.ts'
import { formerOwnPasswordOf, needsOwnUser, OWN_USER, ownPasswordOf } from '../config/own-user.ts'
import type { ServiceConfig } from '../config/schema.ts'
import type { ConfigWarning } from '../config/warning.ts'
import { findIdentity, IDENTITY_FILE } from '../identity.ts'

const TIMEOUT_MS = 5_000

/** The address of the peer's REST API for a client on the same machine. Undefined if the API is disabled. */
export const ownHostOf = ({ api: { restapi } }: ServiceConfig): string | undefined =>
  // An API that listens on all addresses is reachable on loopback.
  restapi?.http_listen_multiaddress[0]
    ?.replace(/^\/ip4\/0\.0\.0\.0\//, '/ip4/127.0.0.1/')
    .replace(/^\/ip6\/::\//, '/ip6/::1/')

/** Where a command finds the peer's identity, and other credentials. */
export interface OwnPeer {
  /** The configuration directory. */
  readonly folder: string
  readonly env: Environment
}

interface Login {
  readonly auth: Credentials
  readonly origin: string
  /** What a peer of release 2.0.0 accepts instead. */
  readonly former?: Credentials | undefined
}

/** The peer's own users come first, because the variables of ipfs-cluster-ctl may be meant for another cluster. */
async function loginOf(config: ServiceConfig, { folder, env }: OwnPeer): Promise<Login | undefined> {
  for (const [user, password] of Object.entries(config.api.restapi?.basic_auth_credentials ?? {}))
    if (password !== '' && !isPasswordHash(password))
      return { auth: { user, password }, origin: 'api.restapi.basic_auth_credentials' }
  // Without the peer's key, the variables below may still do.
  const found = needsOwnUser(config) && (await findIdentity({ folder, env, legacy: undefined }).catch(() => undefined))
  if (found) {
    const password = formerOwnPasswordOf(config)
    const former = password === undefined ? undefined : { user: OWN_USER, password }
    return { auth: { user: OWN_USER, password: ownPasswordOf(found.identity) }, origin: IDENTITY_FILE, former }
  }
  const token = plainValue(env.IPFS_CLUSTER_TOKEN ?? '')
  if (token !== '') return { auth: { token }, origin: 'IPFS_CLUSTER_TOKEN' }
  const [user, ...password] = plainValue(env.CLUSTER_CREDENTIALS ?? '').split(':')
  return user ? { auth: { user, password: password.join(':') }, origin: 'CLUSTER_CREDENTIALS' } : undefined
}

const isLoginRefused = (client: RestClient): Promise<boolean> =>
  client.version().then(
    () => false,
    (err: unknown) => err instanceof RestError && [401, 429].includes(err.status),
  )

/** Creates a client for the REST API of the peer with this configuration. Throws BAD_REQUEST if the API is disabled. */
export async function clientOf(
  config: ServiceConfig,
  peer: OwnPeer,
  timeoutMs = TIMEOUT_MS,
): Promise<{ client: RestClient; host: string }> {
  const { restapi } = config.api
  const host = ownHostOf(config)
  if (restapi === undefined || host === undefined) {
    throw new ClusterError('BAD_REQUEST', {
      why: 'service.json has no api.restapi section, so the peer cannot be queried',
    })
  }
  const clientWith = (auth: Credentials | undefined) =>
    createClient({
      host,
      tls: restapi.ssl_cert_file !== '',
      // Skip TLS verification. The peer runs on this machine, and its certificate is not necessarily valid for the
      // loopback address.
      verifyTls: false,
      timeoutMs,
      auth,
    })
  const { auth, former } = (await loginOf(config, peer)) ?? {}
  const client = clientWith(auth)
  return { client: former && (await isLoginRefused(client)) ? clientWith(former) : client, host }
}

const GIVE_CREDENTIALS =
  'set IPFS_CLUSTER_TOKEN to a token with the admin scope, or CLUSTER_CREDENTIALS to USER:PASSWORD of a user of this peer'
const RELOAD_USERS =
  'run this command with the CLUSTER_* variables of the peer, or restart the peer if its users have changed'

/** Says why the running peer does not accept this command as an administrator, if it does not. */
export async function credentialsProblem(config: ServiceConfig, peer: OwnPeer): Promise<ConfigWarning | undefined> {
  try {
    // An account may call `id` and `peers` too, but would get only a part of the answer.
    await (await clientOf(config, peer)).client.alerts()
    return undefined
  } catch (err) {
    // The caller's own requests meet any other error again, and report it.
    if (!(err instanceof RestError) || !([401, 403, 429].includes(err.status) || err.code === 'TOKENS_SUSPENDED'))
      return undefined
    const origin = (await loginOf(config, peer))?.origin
    if (err.code === 'ACCESS_DENIED')
      return { text: err.message, fix: "run this command as the peer's user or as root, with an API on loopback" }
    if (origin === undefined)
      return { text: 'the peer requires credentials, but this command has none', fix: GIVE_CREDENTIALS }
    const fix = origin.startsWith('api.') || origin === IDENTITY_FILE ? RELOAD_USERS : GIVE_CREDENTIALS
    return { text: `the peer refuses the credentials from ${origin} (${err.message})`, fix }
  }
}
