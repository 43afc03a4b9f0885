/** The replicas of one pin. It is under-replicated if `confirmed < required`, and unavailable if `confirmed` is 0. */
export interface ReplicaCount {
  /** Number of reachable members whose IPFS node holds the pin. */
  readonly confirmed: number
  /** As in `Replication`, but without the replicas on peers that are offline for maintenance. */
  readonly required: number
  /** Set if no replica is confirmed, but a running peer has yet to check whether it holds one. */
  readonly isUnchecked?: boolean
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
   * Those on unreachable peers count if they were confirmed before. To know that an original can go, use `status`.
   */
  readonly isStored: boolean
  /** Set if the pin is not stored, but has been, and a copy is left. The pinning service lists both kinds as `pinned`. */
  readonly wasStored?: boolean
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
  /**
   * The under-replicated pins that were left out of `unavailable`, because a running peer has yet to check whether it
   * holds them. Only among the faults, and missing if there are none.
   */
  readonly unchecked?: number
  /** The under-replicated pins that were left out as in progress. Missing if there are none. */
  readonly inProgress?: number
  /**
   * The fewest confirmed replicas of any pin, apart from those in `copying`. Only among the faults. Missing
   * if no pin needs replicas.
   */
  readonly fewestReplicas?: number
  /** The new pins whose first replica is on its way. Missing if there are none. */
  readonly copying?: number
  /** Only from `replicaHealth`, whose own counts include the pins in progress. */
  readonly faults?: Omit<ReplicaHealth, 'faults'>
  /** Pins that have their minimum, but fewer replicas than their maximum and than there are peers. */
  readonly degraded?: number
  /** Pins whose replicas could span more failure domains. */
  readonly misplaced?: number
}

/** The administrative state of a member. Only `active` and `maintenance` peers get new pins. */
export const PEER_STATES = ['active', 'draining', 'leaving', 'maintenance', 'full'] as const
export type PeerState = (typeof PEER_STATES)[number]
