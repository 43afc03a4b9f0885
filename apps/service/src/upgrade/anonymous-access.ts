/** Up to 1.3.0, an API without users served everyone, and `*` in its CORS settings meant every website. */

import { isLoopback } from '@cluster/interface'
import { type Finding, warn } from '../doctor/finding.ts'
import { requiresCredentials } from './accounts-marker.ts'
import type { UpgradedPeer } from './upgraded-peer.ts'

const httpApisOf = ({ config: { api } }: UpgradedPeer) =>
  (['restapi', 'pinsvcapi'] as const).flatMap((name) => (api[name] ? [{ name, ...api[name] }] : []))

export function anonymousClients(peer: UpgradedPeer): Finding | undefined {
  const { config } = peer
  if (requiresCredentials(config) || config.cluster.allow_anonymous) return undefined
  const open = httpApisOf(peer).filter((api) => api.basic_auth_credentials === null)
  const isRemote = (address: string) => !isLoopback(address) && !address.startsWith('/unix/')
  const reachable = [
    ...open
      .filter((api) => api.http_listen_multiaddress.some(isRemote) || api.libp2p_listen_multiaddress.length > 0)
      .map(({ name }) => `api.${name}`),
    ...(config.api.ipfsproxy?.listen_multiaddress.some(isRemote) ? ['api.ipfsproxy'] : []),
  ]
  const fix =
    'set api.restapi.basic_auth_credentials, which then count for all APIs, and give clients a password. To serve everyone instead, set CLUSTER_ALLOWANONYMOUS=true'
  if (reachable.length > 0)
    return warn(
      'API',
      `after the upgrade, other machines need credentials for ${reachable.join(', ')}, and so does this one at any address but loopback`,
      fix,
    )
  if (!open.some(({ name }) => name === 'restapi')) return undefined
  const text = "after the upgrade, only the peer's own user and root can use it without credentials"
  return warn('API', text, `if other users or a reverse proxy call it, ${fix}`)
}

/** `init` has always written `*` with GET alone, which shows nothing about the pages that rely on it. */
export function otherWebsites(peer: UpgradedPeer): Finding | undefined {
  const fixes = httpApisOf(peer).flatMap(({ name, cors_allowed_origins: origins, cors_allowed_methods, ...api }) => {
    if (origins.some((origin) => origin !== '*'))
      return cors_allowed_methods.length === 0 ? [`set api.${name}.cors_allowed_methods to the methods they use`] : []
    const writes = cors_allowed_methods.some((method) => !/^(GET|HEAD|OPTIONS)$/i.test(method))
    const isAnonymous = api.basic_auth_credentials === null && !requiresCredentials(peer.config)
    return writes && isAnonymous ? [`list their origins in api.${name}.cors_allowed_origins`] : []
  })
  if (fixes.length === 0) return undefined
  return warn('CORS', 'after the upgrade, these settings no longer let web apps write', fixes.join(', and '))
}
