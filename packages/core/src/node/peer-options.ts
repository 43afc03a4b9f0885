import type { MemoryFolder } from '@cluster/consensus-raft'
import type {
  AbortOptions,
  Clock,
  ConsensusProvider,
  ConsensusSession,
  IpfsConnector,
  Logger,
  MultiaddrText,
  PeerId,
  Random,
  Startable,
} from '@cluster/interface'
import type { ClusterSettings } from '@cluster/peer-kit'
import type { RemotePeers } from '@cluster/peer-kit/rpc'
import type { Workers } from '@cluster/runtime'
import type { Libp2p } from '@libp2p/interface'
import type { ClusterNetwork } from './network.ts'
import type { PeerAdapters, PeerSettings } from './peer-adapters.ts'

/** Only `ipfs` is required. Other adapters, such as `clock` or `logger`, can be overridden too. */
export interface PeerOptions extends Partial<Omit<PeerAdapters, 'ipfs'>> {
  /** The IPFS node that stores the content. It is started and stopped with the peer. */
  readonly ipfs: IpfsConnector
  /**
   * The directory for the pinset and the addresses of the members. It is locked while the peer runs. Without it, they
   * are kept in memory, and every restart is the loss of a disk.
   */
  readonly folder?: string
  /**
   * A started libp2p node, through which the members reach each other. The peer must be able to find every member: list
   * their addresses in `initPeerset` or `bootstrap`, dial them yourself, or configure peer discovery or routing. Without
   * this option, the peer forms a single-peer cluster under a fixed peer ID, so its `folder` cannot be used with a node
   * later.
   */
  readonly libp2p?: Libp2p
  /**
   * The peers that bootstrap the cluster: peer IDs, or multiaddresses that end in one. The list must be the same on each
   * of them, and defaults to just this peer. If the list does not contain this peer, it waits until a member calls
   * `cluster.peerAdd` with its ID. Ignored if the peer already has a log.
   */
  readonly initPeerset?: readonly string[]
  /** Addresses of members through which to join an existing cluster. They have no effect once the peer is a member. */
  readonly bootstrap?: readonly MultiaddrText[]
  readonly settings?: Partial<Omit<PeerSettings, 'cluster'>> & { readonly cluster?: Partial<ClusterSettings> }
  /** Aborts the start, which can wait indefinitely for other peers. It has no effect once `createPeer` has resolved. */
  readonly signal?: AbortSignal
  /** If false, `createPeer` resolves as soon as the pinset is open, and `ready` tells the rest. Default: true. */
  readonly waitUntilReady?: boolean
  /** How long the initial peers wait for each other before the start fails. Default: 0, which waits indefinitely. */
  readonly bootstrapTimeoutMs?: number
  /** With raft: peers that belong in this peer's cluster. It starts no cluster beside theirs, and reports a separate one. */
  readonly namedPeers?: readonly PeerId[]
  /** Servers for the peer's API. They start before the peer waits for other peers, and stop before the peer does. */
  readonly listeners?: Startable
  /** Called when the peer has been removed from its cluster. The peer stops once the result has settled. */
  readonly onRemoved?: (options: { readonly signal: AbortSignal }) => Promise<void>
  /** Replaces `libp2p`, for a program with its own host or transport: see `libp2pNetwork`. */
  readonly network?: ClusterNetwork
  /** Where raft keeps its data, for a program that locks that directory itself. Default: `raft` in `folder`. */
  readonly raftFolder?: string | MemoryFolder
  /** Whether the peer keeps the process alive until it has stopped. If not, neither do its pending calls. Default: true. */
  readonly keepAlive?: boolean
}

/** What a consensus provider gets from the peer. */
export interface ConsensusContext {
  readonly self: PeerId
  readonly network: ClusterNetwork
  readonly remote: RemotePeers
  /** Calls `handshake` on the provider of another peer. */
  readonly handshake: (peer: PeerId, message: string, options?: AbortOptions) => Promise<string>
  readonly settings: PeerSettings
  /** Runs background loops. The peer reports those that keep failing, and stops them last. */
  readonly workers: Workers
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

export type ConsensusFactory<Session extends ConsensusSession> = (
  context: ConsensusContext,
) => ConsensusProvider<Session>
