import type { ServiceConfig } from './schema.ts'

export interface Listener {
  key: string
  address: string
}

/** All TCP addresses on which a peer with this configuration listens. */
export function listenersOf(config: ServiceConfig): readonly Listener[] {
  const { cluster, api, ipfs_connector, observations } = config
  const { enable_stats, prometheus_endpoint } = observations.metrics
  const all: Readonly<Record<string, readonly string[] | undefined>> = {
    'cluster.listen_multiaddress': cluster.listen_multiaddress,
    'api.restapi.http_listen_multiaddress': api.restapi?.http_listen_multiaddress,
    'api.restapi.libp2p_listen_multiaddress': api.restapi?.libp2p_listen_multiaddress,
    'api.pinsvcapi.http_listen_multiaddress': api.pinsvcapi?.http_listen_multiaddress,
    'api.pinsvcapi.libp2p_listen_multiaddress': api.pinsvcapi?.libp2p_listen_multiaddress,
    'api.ipfsproxy.listen_multiaddress': api.ipfsproxy?.listen_multiaddress,
    'api.gateway.http_listen_multiaddress': api.gateway?.http_listen_multiaddress,
    'ipfs_connector.embedded.listen_multiaddress': ipfs_connector.embedded?.listen_multiaddress,
    'observations.metrics.prometheus_endpoint': enable_stats ? [prometheus_endpoint] : [],
  }
  return Object.entries(all).flatMap(([key, addresses = []]) =>
    addresses.filter((address) => address.includes('/tcp/')).map((address) => ({ key, address })),
  )
}

function overlap(first: string, second: string): boolean {
  const [, family, host, , port] = first.split('/')
  const [, otherFamily, otherHost, , otherPort] = second.split('/')
  const hasWildcard = [host, otherHost].some((each) => each === '0.0.0.0' || each === '::')
  return port !== '0' && port === otherPort && family === otherFamily && (host === otherHost || hasWildcard)
}

/** Finds two settings that listen on the same port, which would otherwise look like the work of another program. */
export function clashOf(config: ServiceConfig): { address: string; what: string } | undefined {
  const listeners = listenersOf(config)
  for (const { key, address } of listeners) {
    const other = listeners.find((each) => each.key !== key && overlap(address, each.address))
    if (other !== undefined) return { address: other.address, what: `${other.key} has the same port as ${key}` }
  }
  return undefined
}
