import type { NoiseComponents } from '@chainsafe/libp2p-noise'
import type { Logger, MultiaddrText } from '@cluster/interface'
import { announceListenAddresses } from '@cluster/runtime/listen-addresses'
import type {
  ComponentLogger,
  ConnectionProtector,
  Libp2p,
  Metrics,
  PrivateKey,
  ServiceMap,
  StreamMuxerFactory,
} from '@libp2p/interface'
import { tcp } from '@libp2p/tcp'
import type { DNS } from '@multiformats/dns'
import type { Multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { listenersAmong } from './addresses.ts'
import { fastNoise } from './noise-crypto.ts'
import type { Relays } from './relay/relays.ts'
import { selfDialGater } from './self-dial.ts'
import { lazyWebSockets, type OptionalListeners } from './web-sockets.ts'

interface Transports {
  listen: readonly MultiaddrText[]
  relays: Relays | undefined
  logger: Logger
}

/**
 * The options of libp2p that differ between hosts. Importing their type would make users check the declarations of
 * libp2p's internal classes, which fail whenever @libp2p/interface-internal is newer than libp2p.
 */
interface Options<T> {
  privateKey: PrivateKey
  nodeInfo?: { userAgent: string }
  addresses: { listen?: string[]; announce?: string[]; announceFilter?: (addresses: Multiaddr[]) => Multiaddr[] }
  connectionManager: {
    maxConnections: number
    dialTimeout?: number
    addressDialTimeout?: number
    reconnectRetries?: number
  }
  connectionMonitor?: { enabled: boolean }
  connectionProtector?: (components: NoiseComponents) => ConnectionProtector
  streamMuxers: (() => StreamMuxerFactory)[]
  metrics?: () => Metrics
  dns?: DNS
  logger?: ComponentLogger
  services: { [Name in keyof T]: (components: never) => T[Name] }
}

/** Builds the libp2p host of a cluster peer or of an embedded IPFS node, without starting it. */
export async function buildLibp2p<T extends ServiceMap>(
  { listen, relays, logger }: Transports,
  options: Options<T>,
): Promise<Libp2p<T & { optionalListeners: OptionalListeners }>> {
  const webSockets = await lazyWebSockets(listen, logger)
  const libp2p: Libp2p = await createLibp2p<ServiceMap>({
    ...options,
    start: false,
    addresses: { listen: listenersAmong(listen).required, ...options.addresses },
    transports: [tcp(), webSockets.transport, ...(relays ? [relays.transport] : [])],
    connectionEncrypters: [fastNoise()],
    connectionGater: selfDialGater(() => libp2p.getMultiaddrs()),
    connectionManager: {
      // Raise libp2p's limits on inbound connections. Many peers on one machine or behind one NAT may connect at the
      // same moment, and a connection that sends nothing counts as pending for ten seconds.
      inboundConnectionThreshold: 1_000,
      maxIncomingPendingConnections: 1_000,
      ...options.connectionManager,
    },
    services: {
      announceListenAddresses,
      optionalListeners: webSockets.listeners,
      ...(options.services as object),
    },
  })
  // TypeScript cannot map the factories of a generic `T` back to their services.
  return libp2p as Libp2p<T & { optionalListeners: OptionalListeners }>
}
