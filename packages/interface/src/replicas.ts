import type { PeerId } from './pin.ts'
import type { AbortOptions } from './runtime.ts'
import type { PinFault } from './verify.ts'

/** The replicas of one pin. It is under-replicated if `confirmed < required`, and unavailable if `confirmed` is 0. */
export interface ReplicaCount {
  /** Members that answer and whose IPFS holds the pin. */
  readonly confirmed: number
  /** The minimum replication factor; for factor -1, the number of members. Peers offline for maintenance are deducted. */
  readonly required: number
}

export const isUnderReplicated = ({ confirmed, required }: ReplicaCount): boolean => confirmed < required

/** Counts over the whole pinset. */
export interface ReplicaHealth {
  /** Pins with fewer confirmed replicas than required. Includes the unavailable ones. */
  readonly underReplicated: number
  /** Pins without any confirmed replica. */
  readonly unavailable: number
}

/** What the cluster wants of a member. Only `active` and `maintenance` peers get new pins. */
export const PEER_STATES = ['active', 'draining', 'leaving', 'maintenance', 'full'] as const
export type PeerState = (typeof PEER_STATES)[number]

/** Pins that hold up an operation. */
export interface BlockedPins {
  readonly count: number
  /** The first few, each with its reason. */
  readonly examples: readonly PinFault[]
}

export interface Verdict {
  readonly isSafe: boolean
  /** One sentence for each obstacle. Empty if it is safe. */
  readonly reasons: readonly string[]
  readonly pins: BlockedPins
}

export interface PeerCheck {
  readonly peer: PeerId
  /** Whether the cluster keeps its quorum, and every pin a replica, while the peer is stopped. */
  readonly stop: Verdict
  /** Whether the other peers also hold the minimum number of replicas of every pin on its disk. */
  readonly wipe: Verdict
}

/** Questions about confirmed replicas. Each call asks the peers anew. */
export interface ReplicaApi {
  replicaHealth?(options?: AbortOptions): Promise<ReplicaHealth>
  /** Every peer compares the pinset with the pins of its IPFS. Throws NOT_A_MEMBER. */
  peerCheck?(peer: PeerId, options?: AbortOptions): Promise<PeerCheck>
}
