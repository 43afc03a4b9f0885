import { announceListenAddresses, type Logger, type MultiaddrText, selfDialGater } from '@cluster/interface'
import type { Libp2p, ServiceMap } from '@libp2p/interface'
import { tcp } from '@libp2p/tcp'
import { createLibp2p, type Libp2pOptions, type ServiceFactoryMap } from 'libp2p'
import { listenersAmong } from './addresses.ts'
import { fastNoise } from './noise-crypto.ts'
import type { Relays } from './relay/relays.ts'
import { lazyWebSockets, type OptionalListeners } from './web-sockets.ts'

interface Transports {
  listen: readonly MultiaddrText[]
  relays: Relays | undefined
  logger: Logger
}

type Fixed = 'start' | 'transports' | 'connectionEncrypters' | 'connectionGater'

/** Builds the libp2p host of a cluster peer or of an embedded IPFS node, without starting it. */
export async function buildLibp2p<T extends ServiceMap>(
  { listen, relays, logger }: Transports,
  options: Omit<Libp2pOptions, Fixed | 'services'> & { services: ServiceFactoryMap<T> },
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
      ...(options.services as ServiceFactoryMap),
    },
  })
  // TypeScript cannot map the factories of a generic `T` back to their services.
  return libp2p as Libp2p<T & { optionalListeners: OptionalListeners }>
}
