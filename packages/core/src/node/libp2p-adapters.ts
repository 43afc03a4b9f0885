import type { Clock, Logger } from '@cluster/interface'
import { AddressBook } from '@cluster/peerstore'
import { Libp2pTransport } from '@cluster/raft'
import { CLUSTER_RPC_PROTOCOL, RpcClient, RpcServer, streamOpener } from '@cluster/rpc'
import type { Libp2p } from '@libp2p/interface'
import { peerMethods } from '../rpc/methods.ts'
import { createRemotePeers } from '../rpc/rpc-remote-peers.ts'
import type { ComposedPeer, PeerAdapters } from './compose.ts'
import { rpcHandlers } from './raft-rpc.ts'

type NetworkAdapters = Pick<PeerAdapters, 'self' | 'raftTransport' | 'remote' | 'addresses' | 'host' | 'isConnected'>

export interface Libp2pAdapters {
  readonly adapters: NetworkAdapters
  /** Starts serving RPCs. Only members may make calls that change the cluster. */
  serve(peer: ComposedPeer): Promise<void>
  stop(): Promise<void>
}

/** Connects a peer to other peers through a libp2p node, which the caller starts and stops. */
export function libp2pAdapters(libp2p: Libp2p, { clock, logger }: { clock: Clock; logger: Logger }): Libp2pAdapters {
  const self = libp2p.peerId.toString()
  const book = new AddressBook({ file: undefined, self, logger })
  const openStream = streamOpener({ libp2p, addressesOf: (peer) => book.addressesOf(peer) })
  const methods = peerMethods
  const protocol = CLUSTER_RPC_PROTOCOL
  let server: RpcServer<typeof methods> | undefined
  return {
    adapters: {
      self,
      raftTransport: new Libp2pTransport({ libp2p, openStream, clock, logger: logger.child('raftlib') }),
      remote: createRemotePeers(new RpcClient({ methods, protocol, openStream, clock })),
      addresses: book,
      host: { addresses: () => libp2p.getMultiaddrs().map(String), bandwidth: () => new Map() },
      isConnected: (peer) => libp2p.getConnections().some(({ remotePeer }) => remotePeer.toString() === peer),
    },
    async serve({ local, membership }) {
      server = new RpcServer({
        libp2p,
        protocol,
        methods,
        handlers: rpcHandlers(() => local),
        isTrusted: (peer) => membership.isMember(peer),
        clock,
        logger: logger.child('p2p-gorpc'),
      })
      await server.start()
    },
    stop: async () => server?.stop(),
  }
}
