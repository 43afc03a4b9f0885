import type { PeerStatus } from './peer-status.ts'
import type { PeerId, UnixNanos } from './pin.ts'
import type { PeerState, ReplicaHealth } from './replicas.ts'

/** How many copies a peer still has to make or to drop. */
export interface PeerWork {
  readonly queued: number
  readonly pinning: number
  /** Pins whose last attempt has failed. During a retry they count here, and not as queued or pinning. */
  readonly failed: number
  /** Copies that are to be unpinned, including copies whose unpin has failed. */
  readonly unpinning: number
  /** The timestamp of the oldest waiting pin. */
  readonly oldest: UnixNanos | undefined
}

/** A short report of a peer about itself. It is cheap, so it may be requested every few seconds. */
export interface PeerOverview {
  readonly peer: PeerId
  readonly peername: string
  readonly version: string
  /** Why the peer does not answer. Empty if it does. */
  readonly error: string
  /** Undefined if the peer does not answer, or is a Go peer. So are `work` and the bytes. */
  readonly status: PeerStatus | undefined
  /** Why its IPFS does not answer. Empty if it does. */
  readonly ipfsError: string
  readonly work: PeerWork | undefined
  /** Bytes that its IPFS uses, and may still use, as last measured. Undefined while its IPFS does not answer. */
  readonly usedBytes: bigint | undefined
  readonly freeBytes: bigint | undefined
  /** Where its web page is. Some of the addresses may count on its own machine only. */
  readonly dashboards: readonly string[]
  /** Set in the overview of the cluster, also for peers that do not answer. */
  readonly state?: PeerState
}

export interface ClusterOverview {
  /** How many pins the pinset has. */
  readonly pins: number
  /** Missing until the peer has counted for the first time. */
  readonly replicas?: ReplicaHealth
  /** @deprecated Use `replicas.underReplicated`. */
  readonly scarcePins: number
  readonly peers: readonly PeerOverview[]
}

/** How a metric of one peer changed. */
export interface MetricHistory {
  readonly peer: PeerId
  /** Oldest first. Times are Unix milliseconds. */
  readonly points: readonly (readonly [time: number, value: number])[]
}
