import type { PeerRole } from './peer.ts'
import type { PeerId } from './pin.ts'
import type { ReplicaHealth } from './replicas.ts'

/** A peer that has other pins than this one after the same log entry. */
export interface PinsetDifference {
  readonly peer: PeerId
  readonly index: number
}

/** Why a peer is out of service: its pinset differs from the one that a majority of the voters has. */
export interface PinsetDivergence {
  /** The log entry after which the pinsets were compared. */
  readonly index: number
  /** The voters that agree with each other. */
  readonly majority: readonly PeerId[]
  /** Where the peer has saved its own pins. Missing until it has. */
  readonly file?: string | undefined
}

/** The state of a peer. A `ready` peer is a member, follows a leader, and has applied all commits from before its start. */
export interface PeerStatus {
  ready: boolean
  role: PeerRole
  leader: PeerId | undefined
  appliedIndex: number
  commitIndex: number
  /** Milliseconds since the leader was last heard from; 0 on the leader. */
  leaderContactMs: number | undefined
  /** The identity of the cluster; undefined where Go peers have founded it. */
  cluster: string | undefined
  /** Peers whose pinset has another history. Missing if there are none. */
  differsFrom?: readonly PinsetDifference[]
  /** Set while this peer is out of service, because its pinset differs from that of the majority. */
  diverged?: PinsetDivergence
  /** The latest counts of this peer. Missing until it has counted for the first time. */
  replicas?: ReplicaHealth
  /** @deprecated Use `replicas.underReplicated`. Missing if that is 0. */
  scarcePins?: number
}

/** Up to which log entry the pinset of this peer has all changes, and how old it is. */
export interface StateAge {
  appliedIndex: number
  /**
   * Milliseconds since this peer had everything that the leader has called committed. It is 0 on the leader. If another
   * leader was just elected, this may be wrong for the time of an election. Undefined if the peer never had everything.
   */
  ageMs: number | undefined
}
