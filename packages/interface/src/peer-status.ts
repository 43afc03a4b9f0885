import type { PeerRole } from './peer.ts'
import type { PeerId } from './pin.ts'
import type { ReplicaHealth } from './replicas.ts'

/** A peer whose pinset differs from this peer's at the same log index. */
export interface PinsetDifference {
  readonly peer: PeerId
  readonly index: number
}

/** Why a peer is out of service: its pinset differs from that of a majority of the voters. */
export interface PinsetDivergence {
  /** The log entry after which the pinsets were compared. */
  readonly index: number
  /** The voters that agree with each other. */
  readonly majority: readonly PeerId[]
  /** The file to which the peer saved its own pins. Missing until they are saved. */
  readonly file?: string | undefined
}

/** The voters of a cluster, and how many of them may still fail. */
export interface QuorumStatus {
  readonly voters: readonly PeerId[]
  /** The voters that are unreachable. */
  readonly down: readonly PeerId[]
  /** How many more voters can fail at the same time before writes stop. */
  readonly failureTolerance: number
  /** The cluster's `max_voters`. Missing if there is no limit. */
  readonly maxVoters?: number
  /** The members without whose relay the other voters could not elect a leader. Missing if there are none. */
  readonly neededRelays?: readonly PeerId[]
}

export const SYNC_STATES = ['synced', 'syncing', 'waiting'] as const

/** How far a crdt peer has merged the writes of the others. */
export interface SyncStatus {
  /** `waiting`: it has not heard from a trusted peer yet. `syncing`: it is fetching writes that it has heard of. */
  readonly state: (typeof SYNC_STATES)[number]
  /** The number of heads of the DAG. */
  readonly heads: number
  /** The greatest priority in the DAG. */
  readonly height: number
  /** The nodes that are known to be missing. More may be missing below them. */
  readonly missingNodes: number
  /** Set until the peer has been synced for the first time, in any run. */
  readonly isFirstSync?: boolean
  /** The trusted peers that this one has met, and that are neither online nor retired. Missing if there are none. */
  readonly absentPeers?: readonly PeerId[]
  /** Set if most trusted peers are absent. This peer then neither moves their pins nor removes expired pins. */
  readonly isInMinority?: boolean
  /** Set if none of the trusted peers that this one reaches accepts its writes. */
  readonly isDistrusted?: boolean
}

/**
 * The state of a peer. A `ready` peer is a member, follows a leader, and has applied everything committed before it
 * started. A crdt peer is ready once it has been synced.
 */
export interface PeerStatus {
  ready: boolean
  role: PeerRole
  leader: PeerId | undefined
  appliedIndex: number
  commitIndex: number
  /** Milliseconds since the last contact with the leader; 0 on the leader. */
  leaderContactMs: number | undefined
  /** The cluster ID; undefined if Go peers bootstrapped the cluster. */
  cluster: string | undefined
  /** Missing if the consensus provider has no quorum. */
  quorum?: QuorumStatus
  /**
   * The connected members that have dialed this peer, or that it reaches with a relay's help. It need not be able to dial
   * them. At most 256; missing if there are none.
   */
  undialed?: readonly PeerId[]
  /** Set in crdt mode only. */
  sync?: SyncStatus
  /** Peers whose pinset has diverged from this peer's. Missing if there are none. */
  differsFrom?: readonly PinsetDifference[]
  /** Set while this peer is out of service, because its pinset differs from that of the majority. */
  diverged?: PinsetDivergence
  /** This peer's latest replica counts. Missing until the first count completes. */
  replicas?: ReplicaHealth
}

/**
 * Describes how up to date this peer's pinset is: the last applied log index, and the time since the peer was last
 * caught up.
 */
export interface StateAge {
  appliedIndex: number
  /**
   * Milliseconds since this peer was last fully caught up, meaning that it had applied every entry that the leader
   * reported as committed. 0 on the leader, and undefined if the peer has never caught up. Just after a leader change,
   * the value may be off by the duration of an election.
   */
  ageMs: number | undefined
}
