import { withMethods } from '@cluster/runtime'
import type { CircuitRelayServerComponents, CircuitRelayTransportComponents } from '@libp2p/circuit-relay-v2'
import { type Connection, type StreamHandler, start, type Topology } from '@libp2p/interface'

export const HOP = '/libp2p/circuit/relay/0.2.0/hop'
export const STOP = '/libp2p/circuit/relay/0.2.0/stop'
export const DCUTR = '/libp2p/dcutr'

export type Components = CircuitRelayServerComponents & CircuitRelayTransportComponents

export const isDirect = ({ direct, status }: Connection): boolean => direct && status === 'open'

export interface Started<Module> {
  readonly module: Module
  readonly handle: StreamHandler
  readonly topology: Topology | undefined
}

/**
 * Starts one of libp2p's modules on a running host. Its protocol is registered already, since other peers must see it
 * in the first identify exchange, so the module's handler is returned instead. The module sees only direct connections,
 * the newest first: it takes the first one, and an older one may be dead.
 */
export async function startModule<Module>(
  create: (components: Components) => Module,
  host: Components,
  replaced: Partial<Components> = {},
): Promise<Started<Module>> {
  let handle: StreamHandler | undefined
  let topology: Topology | undefined
  const module = create({
    peerId: host.peerId,
    privateKey: host.privateKey,
    peerStore: host.peerStore,
    addressManager: host.addressManager,
    transportManager: host.transportManager,
    connectionGater: host.connectionGater,
    upgrader: host.upgrader,
    randomWalk: host.randomWalk,
    events: host.events,
    logger: host.logger,
    connectionManager: withMethods(host.connectionManager, {
      getConnections: (peer) => host.connectionManager.getConnections(peer).filter(isDirect).reverse(),
    }),
    registrar: withMethods(host.registrar, {
      async handle(_, handler) {
        handle = handler
      },
      async register(protocol, given) {
        topology = given
        return protocol
      },
      unhandle: async () => {},
      unregister: () => {},
    }),
    ...replaced,
  })
  await start(module)
  if (handle === undefined) throw new Error('a libp2p module registered no protocol')
  return { module, handle, topology }
}
