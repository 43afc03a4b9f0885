import type { MultiaddrText, PeerId } from '@cluster/interface'
import type { PubSub } from '../../src/membership/monitor/pubsub.ts'
import { type ClusterNetwork, standaloneNetwork } from '../../src/node/network.ts'
import type { Endpoint, Network } from './network.ts'
import { rpcClient } from './rpc.ts'

/** The simulated network routes by peer ID, so the rest of the address is arbitrary. */
export const addressOf = (peer: PeerId): MultiaddrText => `/ip4/127.0.0.1/tcp/9096/p2p/${peer}`

/** Attaches a process to the simulated network, and returns the options with which `createPeer` uses it. */
export function clusterNetwork(
  links: Network,
  endpoint: Endpoint,
  peerstore?: { peers: readonly PeerId[] },
): { network: ClusterNetwork; pubsub: PubSub } {
  const { raftTransport, pubsub } = links.attach(endpoint)
  const alone = standaloneNetwork(endpoint.clock)
  const network: ClusterNetwork = {
    ...alone,
    self: endpoint.id,
    raftTransport,
    knownPeers: peerstore?.peers ?? [],
    book: {
      ...alone.book,
      async setMembers(peers) {
        if (peerstore) peerstore.peers = peers
      },
    },
    client: rpcClient(links, endpoint),
    connections: {
      ...alone.connections,
      isConnected: (peer) => links.reach(endpoint.id, peer) !== undefined,
      probe: async (peer) => addressOf(peer),
    },
    serve: (service) => ({
      async start() {
        endpoint.service = service
      },
      stop: async () => {},
    }),
  }
  return { network, pubsub }
}
