import type { ServiceConfig } from './schema.ts'

export interface Listener {
  key: string
  address: string
}

const isSocket = ({ address }: Listener): boolean => address.startsWith('/unix/')
export const isHttp = ({ key }: Listener): boolean => key.startsWith('api.') && !key.includes('libp2p')

/** All TCP addresses on which a peer with this configuration listens. */
export const listenersOf = (config: ServiceConfig): readonly Listener[] =>
  configured(config).filter((each) => !isSocket(each) && each.address.includes('/tcp/'))

/** All Unix sockets on which a peer with this configuration listens. */
export const socketsOf = (config: ServiceConfig): readonly Listener[] =>
  configured(config).filter(isSocket).filter(isHttp)

function configured(config: ServiceConfig): readonly Listener[] {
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
    'api.s3.http_listen_multiaddress': api.s3?.http_listen_multiaddress,
    'ipfs_connector.embedded.listen_multiaddress': ipfs_connector.embedded?.listen_multiaddress,
    'observations.metrics.prometheus_endpoint': enable_stats ? [prometheus_endpoint] : [],
  }
  return Object.entries(all).flatMap(([key, addresses = []]) => addresses.map((address) => ({ key, address })))
}

function overlap(first: Listener, second: Listener): boolean {
  if (isSocket(first)) return first.address === second.address
  // A libp2p host skips a repeated address, and a WebSocket address on its TCP port.
  const isSkipped =
    first.address === second.address || [first, second].some(({ address }) => !/\/tcp\/\d+$/.test(address))
  if (first.key === second.key && !isHttp(first) && isSkipped) return false
  const [, family, host, , port] = first.address.split('/')
  const [, otherFamily, otherHost, , otherPort] = second.address.split('/')
  const hasWildcard = [host, otherHost].some((each) => each === '0.0.0.0' || each === '::')
  return port !== '0' && port === otherPort && family === otherFamily && (host === otherHost || hasWildcard)
}

/** Finds two listeners on the same port or socket, which would otherwise look like the work of another program. */
export function clashOf(config: ServiceConfig): { address: string; what: string } | undefined {
  const listeners = [...listenersOf(config), ...socketsOf(config)]
  for (const one of listeners) {
    const other = listeners.find((each) => each !== one && overlap(one, each))
    if (other === undefined) continue
    const rival = other.key === one.key ? `its entry ${one.address}` : one.key
    return {
      address: other.address,
      what: `${other.key} has the same ${isSocket(one) ? 'socket' : 'port'} as ${rival}`,
    }
  }
  return undefined
}
