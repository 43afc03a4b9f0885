import type { PeerId } from './pin.ts'
import type { AbortOptions } from './runtime.ts'
import type { PinFault } from './verify.ts'

declare module './ports.ts' {
  interface AddedOutput {
    /** Set on the last output if factor -1 has yielded a single copy in a cluster of several peers: why, and the fix. */
    singleCopy?: string
  }
}

/** The replicas of one pin. It is under-replicated if `confirmed < required`, and unavailable if `confirmed` is 0. */
export interface ReplicaCount {
  /** Number of reachable members whose IPFS node holds the pin. */
  readonly confirmed: number
  /** As in `Replication`, but without the replicas on peers that are offline for maintenance. */
  readonly required: number
}

export const isUnderReplicated = ({ confirmed, required }: ReplicaCount): boolean => confirmed < required

/** Whether a pin is replicated. Maintenance excuses no replica here, because users delete originals on this verdict. */
export interface Replication {
  /** `pinned`: the pin is replicated. `failed`: peers have failed to pin it, and the others are too few. */
  readonly status: 'queued' | 'pinning' | 'pinned' | 'failed'
  readonly confirmed: number
  /** The minimum replication factor. For factor -1: the reachable peers, but at least two unless there is only one. */
  readonly required: number
  /**
   * Whether the pin is known to have its minimum of replicas, which for factor -1 is two unless there is only one peer.
   * Those on unreachable peers count if they were confirmed before. The pinning service lists such pins as `pinned`.
   * To know that an original can go, use `status`.
   */
  readonly isStored: boolean
  /** The names of the peers that should hold the pin, and were skipped. */
  readonly unreachable: readonly string[]
  /** Why the pin cannot get its required replicas until a peer recovers or is replaced. */
  readonly fault?: string
}

/**
 * The numbers of unhealthy pins in the whole pinset. A peer's status and the overview count only faults, and so leave
 * out the new pins whose replicas are on their way.
 */
export interface ReplicaHealth {
  /** Pins with fewer confirmed replicas than required. Includes the unavailable ones. */
  readonly underReplicated: number
  /** Pins without any confirmed replica. */
  readonly unavailable: number
  /** The unavailable pins whose content has yet to come from the IPFS network. Missing if there are none. */
  readonly unfetched?: number
  /** The under-replicated pins that were left out as in progress. Missing if there are none. */
  readonly inProgress?: number
  /** Only from `replicaHealth`, whose own counts include the pins in progress. Missing up to release 1.2. */
  readonly faults?: Omit<ReplicaHealth, 'faults'>
  /** Pins that have their minimum, but fewer replicas than their maximum and than there are peers. */
  readonly degraded?: number
  /** Pins whose replicas could span more failure domains. */
  readonly misplaced?: number
}

/** The administrative state of a member. Only `active` and `maintenance` peers get new pins. */
export const PEER_STATES = ['active', 'draining', 'leaving', 'maintenance', 'full'] as const
export type PeerState = (typeof PEER_STATES)[number]

/** Pins that block an operation. */
export interface BlockedPins {
  readonly count: number
  /** The first few of the blocking pins, each with its reason. */
  readonly examples: readonly PinFault[]
}

export interface Verdict {
  readonly isSafe: boolean
  /** One sentence for each reason why the action is unsafe. Empty if it is safe. */
  readonly reasons: readonly string[]
  readonly pins: BlockedPins
}

export interface PeerCheck {
  readonly peer: PeerId
  /** Whether the cluster keeps its quorum, and every pin keeps a replica, while the peer is stopped. */
  readonly stop: Verdict
  /** Whether the peer is safe to stop, and the other peers also hold the minimum number of replicas of all its pins. */
  readonly wipe: Verdict
  /** Number of pins whose other replicas have not been read yet. Until a later check has done so, a wipe is unsafe. */
  readonly reading?: number
}

/** Queries about confirmed replicas. Results are not cached: each call queries the peers. */
export interface ReplicaApi {
  replicaHealth?(options?: AbortOptions): Promise<ReplicaHealth>
  /** Makes every peer compare the pinset with the pins in its IPFS node. Throws NOT_A_MEMBER. */
  peerCheck?(peer: PeerId, options?: AbortOptions): Promise<PeerCheck>
}
