import type { MoveProgress } from './moves.ts'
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
  /** Number of pins reallocated to other peers. */
  moved: number
  /** Number of reallocated pins that their new peers have not pinned yet. */
  pending: number
  /**
   * Number of pins below their minimum replication factor because no other peer can take them. `why` gives the reason
   * for the first of these pins.
   */
  short: number
  why: string
  /**
   * Reallocated pins whose content the newly allocated peers cannot fetch. Either those peers lack space, or no node
   * provides the content. The removal keeps waiting for these pins.
   */
  stuck?: BlockedPins
  /** Number of pending pins whose replicas on other peers are being read. Missing if there are none. */
  reading?: number
  /** What else the removal waits for, such as a quorum. */
  waitingFor?: string
  /**
   * The pins that only the peer being removed holds. This field is set only if the removal is forced or the peer is
   * unreachable. In those cases, every progress update includes it.
   */
  lastReplicas?: BlockedPins
  /** Orphans and content kept for undo, which no other peer has and which do not move. Missing if there is none. */
  keptForUndo?: BlockedPins
  /** False if the peer was not a member, so there was nothing to remove. Missing otherwise. */
  wasMember?: boolean
  /** Missing if nothing is left to copy. */
  progress?: MoveProgress
}

/** The progress of moving a peer's pins to other peers. The peer stays a member. */
export interface PeerDrain {
  /** Number of pins reallocated to other peers. */
  moved: number
  /** Number of reallocated pins that their new peers have not pinned yet. */
  pending: number
  /**
   * Number of pins that stay because no other peer can take them. `why` gives the reason for the first of these pins.
   */
  short: number
  why: string
  /** Number of pending pins whose replicas on other peers are being read. Missing if there are none. */
  reading?: number
  /** Number of pins with replication factor -1, which stay on this peer too. */
  everywhere: number
  /** Orphans and content kept for undo, which no other peer has and which do not move. Missing if there is none. */
  keptForUndo?: BlockedPins
  /**
   * Reallocated pins whose content the newly allocated peers cannot fetch. Either those peers lack space, or no node
   * provides the content. The drain keeps waiting for these pins.
   */
  stuck?: BlockedPins
  /** Missing if nothing is left to copy. */
  progress?: MoveProgress
}

/** Whether a peer is drained or in maintenance. */
export interface PeerAdminState {
  peer: PeerId
  /** The peer gets no new pins. */
  isDrained: boolean
  /** The peer is removed as soon as other peers hold its pins. Implies `isDrained`. */
  isLeaving?: boolean
  /**
   * End of the maintenance window, in Unix milliseconds. If the peer is offline before then, its pins are not
   * reallocated and no alerts are raised.
   */
  maintenanceUntil: number | undefined
}

/** The distribution of pins across peers, and the progress of rebalancing. */
export interface Rebalance {
  /** Number of pins moved so far. */
  moved: number
  /** Number of pins whose move was reverted, because the new peer could not store them. Missing if there are none. */
  reverted?: number
  /** Number of pins still to move. */
  left: number
  peers: readonly PeerShare[]
  /**
   * Reallocated pins whose content the newly allocated peers cannot fetch. Either those peers lack space, or no node
   * provides the content. These pins are included in `left`.
   */
  stuck?: BlockedPins
  /** Missing if nothing is left to copy. */
  progress?: MoveProgress
}

export interface PeerShare {
  peer: PeerId
  /** Number of pins allocated to the peer, excluding pins with replication factor -1. */
  pins: number
  /** How many pins the peer will have after all moves. */
  planned: number
  /** The size of the peer's pins, now and after all moves. */
  bytes?: number
  plannedBytes?: number
}

/** A peer's description of itself (`GET /id`, `Cluster.ID`). For an unreachable peer only `id` and `error` are set. */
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
  /** Cluster-wide tasks that the sending peer opts out of. Go peers omit this field. */
  leavesToOthers: readonly string[]
  /** The sending peer's records of which peers are drained or in maintenance. Go peers omit this field. */
  upkeep: readonly unknown[]
  /** Whether the sending peer's IPFS node holds exactly the pins allocated to that peer. Go peers omit this field. */
  isInSync?: boolean
  /** Whether the sending peer gets all metrics from the hub, and so needs no gossip. Go peers omit this field. */
  isRelayed?: boolean
  /** Whether the sending peer uses the embedded IPFS node. */
  isEmbedded?: boolean
  /** How many pins the sending peer has completed since it started. Go peers omit this field. */
  pinsCompleted?: number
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
  /** Number of removed blocks beyond those listed in `keys`. */
  more: number
  error: string
  /** Set if the collection was forced. Go peers run an ordinary one instead. */
  isForced?: true
  /** By how much the repository has shrunk. Go peers do not report it. */
  freedBytes?: number | undefined
  /** The approximate size of the removed content that stays pinned for its grace period, if there is any. */
  heldBytes?: number | undefined
}

/** Reported when a peer starts its garbage collection, and again when it is done. */
export interface GcProgress extends Readonly<Pick<RepoGc, 'freedBytes' | 'heldBytes'>> {
  readonly peer: PeerId
  readonly peername: string
  readonly isDone: boolean
  /** Number of blocks that this peer has removed. Zero until it is done. */
  readonly removed: number
  readonly error: string
  /** Number of peers that are not done. */
  readonly left: number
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

/** The roles of a peer in raft. An outsider is not in the peerset. With crdt, every peer has the role `peer`. */
export const PEER_ROLES = ['leader', 'follower', 'candidate', 'non-voter', 'outsider', 'peer'] as const
export type PeerRole = (typeof PEER_ROLES)[number]
