import {
  createRemotePeers,
  type LocalPeer,
  type LogStatusHandler,
  type MetricCodec,
  peerMethods,
  type RemotePeers,
  type RequestLogStatus,
  requestLogStatus,
  rpcHandlers,
} from '@cluster/core'
import { type Clock, ClusterError, type Logger, type PeerId } from '@cluster/interface'
import { CLUSTER_RPC_PROTOCOL, metricCodec, RpcClient, RpcServer } from '@cluster/rpc'
import type { Network } from './network.ts'

export interface Rpc {
  readonly remote: RemotePeers
  readonly requestLogStatus: RequestLogStatus
  readonly metricCodec: MetricCodec
  /** Starts accepting calls from other peers. They fail with STARTING until `serve` is called. */
  offer(): Promise<void>
  /** Serves calls from other peers. Trusted methods are restricted to peers for which `isMember` returns true. */
  serve(local: LocalPeer, isMember: (peer: PeerId) => boolean): void
  stop(): Promise<void>
}

/** Creates the RPC client and server of a peer. */
export function createRpc(
  network: Network,
  { clock, logger, handleLogStatus }: { clock: Clock; logger: Logger; handleLogStatus?: LogStatusHandler },
): Rpc {
  const client = new RpcClient({
    methods: peerMethods,
    protocol: CLUSTER_RPC_PROTOCOL,
    openStream: (peer, protocol, options) => network.connections.openStream(peer, protocol, options),
    speaks: (peer, protocol) => network.speaks(peer, protocol),
    clock,
  })
  let serving: { readonly local: LocalPeer; readonly isMember: (peer: PeerId) => boolean } | undefined
  const served = () => {
    if (serving === undefined) throw new ClusterError('STARTING', {})
    return serving
  }
  const server = new RpcServer({
    libp2p: network.host,
    protocol: CLUSTER_RPC_PROTOCOL,
    methods: peerMethods,
    handlers: rpcHandlers(() => served().local, handleLogStatus),
    isTrusted: (peer) => served().isMember(peer),
    clock,
    logger: logger.child('p2p-gorpc'),
  })
  return {
    remote: createRemotePeers(client),
    requestLogStatus: requestLogStatus(client),
    metricCodec: {
      encode: (metric) => metricCodec.encode(metric),
      decode: (data) => metricCodec.decode(data),
    },
    offer: () => server.start(),
    serve(local, isMember) {
      serving = { local, isMember }
    },
    stop: () => server.stop(),
  }
}
