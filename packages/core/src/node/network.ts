import { type Clock, ClusterError, type PeerId, type PeerNetwork, type Startable } from '@cluster/interface'
import type { PeerClient } from '@cluster/peer-kit/rpc'
import { type PeerMethods, peerMethods } from '@cluster/peer-kit/rpc'
import { MemoryNetwork, type RaftTransport } from '@cluster/raft'
import { CLUSTER_RPC_PROTOCOL, type Handlers, type IncomingCall, RpcClient } from '@cluster/rpc'

/** The peer ID shared by all standalone peers. They have no network, so they cannot conflict. */
const STANDALONE_ID = '12D3KooWFjHyoJwExwWbdcrenpFxmqxurWAvWdKMQ5nwFTnzmg2m'

export interface RpcService {
  readonly handlers: Handlers<PeerMethods>
  /** Throws STARTING until the peer knows its peerset. */
  readonly isTrusted: (peer: PeerId) => boolean
  /** A call must wait for the result, and fail with its error. */
  readonly beforeCall?: (call: IncomingCall) => Promise<void> | undefined
}

/** How a peer reaches other peers. The peer starts it after registering its protocols, and stops it last. */
export interface ClusterNetwork extends PeerNetwork, Startable {
  readonly self: PeerId
  readonly client: PeerClient
  readonly raftTransport: RaftTransport & { offer?(): Promise<void> }
  /** This peer's addresses, each ending in `/p2p/ID`. */
  addresses(): readonly string[]
  /** Sets a check that runs before a stream for log entries or a snapshot is opened. If it rejects, none is. */
  guardReplication?(guard: (peer: PeerId, signal: AbortSignal) => Promise<void>): void
  /** Creates the RPC server. */
  serve(service: RpcService): Startable
}

const nothing = async (): Promise<void> => {}

/** The network of a single-peer cluster. */
export function standaloneNetwork(clock: Clock): ClusterNetwork {
  const unreachable = (peer: PeerId) => Promise.reject(new ClusterError('PEER_UNREACHABLE', { peer, attempts: [] }))
  return {
    self: STANDALONE_ID,
    client: new RpcClient({ methods: peerMethods, protocol: CLUSTER_RPC_PROTOCOL, openStream: unreachable, clock }),
    raftTransport: new MemoryNetwork().transport(STANDALONE_ID),
    knownPeers: [],
    book: { addressesOf: () => [], learn: nothing, forget: nothing, setMembers: nothing },
    connections: {
      keep: () => {},
      isConnected: () => false,
      onConnect: () => () => {},
      lastFailure: () => [],
      probe: unreachable,
    },
    addresses: () => [],
    serve: () => ({ start: nothing, stop: nothing }),
    start: nothing,
    stop: nothing,
  }
}
