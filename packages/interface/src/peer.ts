import type { CidText, MultiaddrText, PeerId, UnixNanos } from './pin.ts'
import type { BlockedPins } from './replicas.ts'

export interface IpfsId {
  id: PeerId | undefined
  addresses: readonly MultiaddrText[]
  error: string
}

/** The progress of removing a peer. */
export interface PeerRemoval {
  /** The peer is no longer a member. */
  isRemoved: boolean
  /** How many pins were allocated to other peers instead. */
  moved: number
  /** How many of these the other peers have not pinned yet. */
  pending: number
  /**
   * How many pins have fewer copies than their minimum because no other peer can take them. `why` is about the first
   * one.
   */
  short: number
  why: string
  /** Pending pins whose move cannot finish, for lack of space or of a source. The removal keeps waiting for them. */
  stuck?: BlockedPins
  /** What else the removal waits for, such as a quorum. */
  waitingFor?: string
  /** For a forced removal or an unreachable peer: pins that no other peer holds. Set from the first item on. */
  lastReplicas?: BlockedPins
  /** False if the peer was not a member, so that there was nothing to remove. Missing otherwise. */
  wasMember?: boolean
}

/** The progress of giving the pins of a peer to others. The peer stays a member. */
export interface PeerDrain {
  /** How many pins were allocated to other peers instead. */
  moved: number
  /** How many of these the other peers have not pinned yet. */
  pending: number
  /** How many pins no other peer can take. They stay, and `why` is about the first one. */
  short: number
  why: string
  /** How many pins are on all peers, and so stay on this one, too. */
  everywhere: number
  /** Pending pins whose move cannot finish, for lack of space or of a source. The drain keeps waiting for them. */
  stuck?: BlockedPins
}

/** Whether a peer is drained or in maintenance. */
export interface PeerAdminState {
  peer: PeerId
  /** The peer gets no new pins. */
  isDrained: boolean
  /** The peer is removed as soon as others hold its pins. It is drained, too. */
  isLeaving?: boolean
  /** Until this time the peer may be away: its pins stay, and there is no alert. Unix milliseconds. */
  maintenanceUntil: number | undefined
}

/** How the pins are spread over the peers, and how far moving them is. */
export interface Rebalance {
  /** How many pins were given to another peer. */
  moved: number
  /** How many are still to be. */
  left: number
  peers: readonly PeerShare[]
  /** Moves that cannot finish, for lack of space or of a source. They count as `left`. */
  stuck?: BlockedPins
}

export interface PeerShare {
  peer: PeerId
  /** Pins that are allocated to the peer, without the pins that are on all peers. */
  pins: number
  /** How many pins the peer will have after all moves. */
  planned: number
}

/** What a peer tells about itself (`GET /id`, `Cluster.ID`). For an unreachable peer only `id` and `error` are set. */
export interface PeerInfo {
  id: PeerId
  addresses: readonly MultiaddrText[]
  clusterPeers: readonly PeerId[]
  clusterPeersAddresses: readonly MultiaddrText[]
  version: string
  commit: string
  rpcProtocolVersion: string
  error: string
  ipfs: IpfsId
  peername: string
}

/** A value that a peer publishes about itself. It is valid until `expire`, by the clock of that peer. */
export interface Metric {
  name: string
  peer: PeerId
  value: string
  /** Unix nanoseconds. */
  expire: bigint
  valid: boolean
  /** The allocator prefers peers with a larger weight. */
  weight: bigint
  partitionable: boolean
  /** Unix nanoseconds, by the clock of the receiver. */
  receivedAt: bigint
}

export interface Alert extends Metric {
  triggeredAt: UnixNanos
}

/** The value of the `ping` metric. */
export interface PingValue {
  peerName: string
  ipfsId: PeerId | undefined
  ipfsAddresses: readonly MultiaddrText[]
  /** Tasks of the cluster that this peer does not do. Go peers do not send this. */
  leavesToOthers: readonly string[]
  /** The notes about drained peers and maintenance that this peer has. Go peers do not send this. */
  upkeep: readonly unknown[]
  /** The IPFS of this peer holds exactly the pins that are allocated to it. Go peers do not send this. */
  isInSync?: boolean
}

export interface ConnectGraph {
  clusterId: PeerId
  idToPeername: ReadonlyMap<PeerId, string>
  ipfsLinks: ReadonlyMap<PeerId, readonly PeerId[]>
  clusterLinks: ReadonlyMap<PeerId, readonly PeerId[]>
  clusterTrustLinks: ReadonlyMap<PeerId, boolean>
  clusterToIpfs: ReadonlyMap<PeerId, PeerId>
}

export interface GcKey {
  key: CidText | undefined
  error: string
}

export interface RepoGc {
  peer: PeerId
  peername: string
  keys: readonly GcKey[]
  /** How many more blocks were removed than the list names. */
  more: number
  error: string
}

export interface Bandwidth {
  totalIn: bigint
  totalOut: bigint
  rateIn: number
  rateOut: number
}

export interface RepoStat {
  /** Bytes in use. */
  repoSize: bigint
  /** Bytes that the repository may use. */
  storageMax: bigint
}

/** The roles of a peer in raft. An outsider is not in the peerset. */
export const PEER_ROLES = ['leader', 'follower', 'candidate', 'non-voter', 'outsider'] as const
export type PeerRole = (typeof PEER_ROLES)[number]
