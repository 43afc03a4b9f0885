import { ClusterError } from '@cluster/interface'
import { createClient, type FullRestClient } from '@cluster/rest-api/client'
import type { ServiceConfig } from '../config/schema.ts'

const TIMEOUT_MS = 5_000

/** The address of the peer's REST API for a client on the same machine. Undefined if the API is disabled. */
export const ownHostOf = ({ api: { restapi } }: ServiceConfig): string | undefined =>
  // An API that listens on all addresses is reachable on loopback.
  restapi?.http_listen_multiaddress[0]
    ?.replace(/^\/ip4\/0\.0\.0\.0\//, '/ip4/127.0.0.1/')
    .replace(/^\/ip6\/::\//, '/ip6/::1/')

/** Creates a client for the REST API of the peer with this configuration. Throws BAD_REQUEST if the API is disabled. */
export function clientOf(
  config: ServiceConfig,
  { timeoutMs = TIMEOUT_MS } = {},
): { client: FullRestClient; host: string } {
  const { restapi } = config.api
  const host = ownHostOf(config)
  if (restapi === undefined || host === undefined) {
    throw new ClusterError('BAD_REQUEST', {
      why: 'service.json has no api.restapi section, so the peer cannot be queried',
    })
  }
  const [user, password] =
    Object.entries(restapi.basic_auth_credentials ?? {}).find(([, secret]) => secret !== '') ?? []
  const client = createClient({
    host,
    tls: restapi.ssl_cert_file !== '',
    // Skip TLS verification. The peer runs on this machine, and its certificate is not necessarily valid for the
    // loopback address.
    verifyTls: false,
    timeoutMs,
    ...(user !== undefined && password !== undefined && { auth: { user, password } }),
  })
  return { client, host }
}
