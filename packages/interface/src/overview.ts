import type { PeerStatus } from './peer-status.ts'
import type { PeerId, UnixNanos } from './pin.ts'
import type { PeerState, ReplicaHealth } from './replicas.ts'

/** A peer's backlog of replicas to pin or unpin. */
export interface PeerWork {
  readonly queued: number
  readonly pinning: number
  /** Number of pins whose last attempt failed. A pin being retried is counted here, not in `queued` or `pinning`. */
  readonly failed: number
  /** Replicas waiting to be unpinned, including those whose unpin has failed. */
  readonly unpinning: number
  /** The timestamp of the oldest waiting pin. */
  readonly oldest: UnixNanos | undefined
}

/** How well a peer has verified the blocks that it stores. */
export interface ScrubStatus {
  /** The peer's `scrub_interval`. With 0, it scrubs only after it has lost a block. */
  readonly intervalMs: number
  /** When the last complete scrub ended. */
  readonly completedAt: UnixNanos | undefined
  /** Pins that this scrub could verify only in part, because their codec or hash function is not supported. */
  readonly unverifiablePins: number
  /** The fraction of the pinset that the current scrub has covered. Undefined if no scrub is in progress. */
  readonly progress: number | undefined
  /** Blocks that were found missing or corrupt, once for each of their pins, and how many were repaired. Both survive a restart. */
  readonly corruptBlocks: number
  readonly repairedBlocks: number
}

export const ROUTING_KINDS = ['router', 'bootstrap', 'dht'] as const
export const ROUTING_STATES = ['unasked', 'asked', 'answered', 'unconfirmed', 'failed'] as const

/** The latest outcome of an embedded node's requests to a delegated router, a bootstrap peer or a DHT. */
export interface RoutingStatus {
  readonly kind: (typeof ROUTING_KINDS)[number]
  /** The URL or multiaddress as configured, or the name of the DHT. */
  readonly name: string
  /**
   * `asked`: no request has been answered or has failed yet. A bootstrap peer answers by accepting a connection.
   * `unconfirmed`: a router has only ever responded that it has nothing, as a wrong URL would too.
   */
  readonly state: (typeof ROUTING_STATES)[number]
  /** The time of that outcome, in Unix milliseconds. */
  readonly atMs?: number
  readonly error?: string
}

/** A peer's summary of itself. It is cheap enough to poll every few seconds. */
export interface PeerOverview {
  readonly peer: PeerId
  readonly peername: string
  readonly version: string
  /** Why the peer is unreachable. Empty if it is reachable. */
  readonly error: string
  /** Undefined for an unreachable peer or a Go peer, as are `work` and the byte counts. */
  readonly status: PeerStatus | undefined
  /** Why the peer's IPFS node is unreachable. Empty if it is reachable. */
  readonly ipfsError: string
  readonly work: PeerWork | undefined
  /** Used and free bytes of the peer's IPFS node, as last measured. Undefined while the node is unreachable. */
  readonly usedBytes: bigint | undefined
  readonly freeBytes: bigint | undefined
  /** The URLs of the peer's dashboard. Some may only work from the peer's own machine. */
  readonly dashboards: readonly string[]
  /** Missing for an unreachable peer, a Go peer, as is `alerts`. */
  readonly scrub?: ScrubStatus
  /** True if the peer's IPFS node serves no strangers. For a peer that is down, this is what it last reported. */
  readonly refusesStrangers?: boolean
  /** Only the peer that makes the overview has it, if its embedded node searches the IPFS network. */
  readonly routing?: readonly RoutingStatus[]
  /** The peer's current alerts, except those about expired metrics. `peer` is the peer that an alert is about. */
  readonly alerts?: readonly { readonly name: string; readonly peer: PeerId; readonly value: string }[]
  /**
   * The peer's administrative state. It is only set when this object is part of a `ClusterOverview`. There it is set
   * even for unreachable peers.
   */
  readonly state?: PeerState
}

/** Something that is wrong with the cluster now. */
export interface Condition {
  /** A section of docs/operations/runbook.md. Later releases may add names. */
  readonly name: string
  /** A cluster with only `info` conditions is healthy, and sends no webhook for them. */
  readonly severity: 'critical' | 'warning' | 'info'
  readonly summary: string
  readonly fix: string
  /** The peer that has the condition, unless it concerns the whole cluster. */
  readonly peer?: PeerId
  /** Tells apart several conditions with the same name and peer. */
  readonly instance?: string
}

/** What an upload needs at the default replication factors of the reporting peer, and what the cluster has for it. */
export interface WriteCapacity {
  readonly replicationFactorMin: number
  readonly replicationFactorMax: number
  /** The minimum factor. For -1, it is two unless there is only one peer. */
  readonly requiredReplicas: number
  /** The peers that are up and could take a replica. Those that share an IPFS node count once. */
  readonly eligiblePeers: number
  /** Only in crdt mode: the trusted peers that are up and accept writes. */
  readonly writers?: number
}

export interface ClusterOverview {
  /** Number of pins in the pinset. */
  readonly pins: number
  /** Missing until the peer has completed its first replica count. */
  readonly replicas?: ReplicaHealth
  /**
   * How many bytes of new content fit at the default replication factors of the reporting peer. Missing if a peer's
   * free space is unknown.
   */
  readonly usableBytes?: bigint
  /** How much of that fits in one pin, which each of its peers has to store whole. */
  readonly largestPinBytes?: bigint
  /** Missing until the peer has been ready. */
  readonly writes?: WriteCapacity
  readonly peers: readonly PeerOverview[]
  /** A peer always sends them. */
  readonly conditions?: readonly Condition[]
}

/** The time series of one metric on one peer. */
export interface MetricHistory {
  readonly peer: PeerId
  /** Oldest first. Times are Unix milliseconds. */
  readonly points: readonly (readonly [time: number, value: number])[]
}

export interface FailingWorker {
  readonly name: string
  readonly runs: number
  /** Unix milliseconds. */
  readonly sinceMs: number
  readonly lastError: string
}

/** What the conditions test about a peer. The members beyond its overview travel only between trusted peers. */
export interface PeerHealthFacts extends PeerOverview {
  /** Missing if the peer makes no scheduled backups. Times are Unix milliseconds. */
  readonly backup?:
    | { readonly intervalMs: number; readonly lastSuccessMs?: number | undefined; readonly error?: string | undefined }
    | undefined
  /** Says how to restore the peer's backup. Set while the pinset lacks the pins that it has lost since. */
  readonly restoreAdvice?: string | undefined
  /** The TLS certificates that the peer's APIs serve. */
  readonly certificates?: readonly { readonly api: string; readonly expiresMs: number }[] | undefined
  /** The webhook endpoints that have responded with status 410. */
  readonly disabledWebhooks?: readonly string[] | undefined
  /** The background workers whose latest runs have failed, for long enough to report them. */
  readonly failingWorkers?: readonly FailingWorker[] | undefined
  /** A digest of each setting that all peers should share, by key. */
  readonly settings?: Readonly<Record<string, string>> | undefined
  /** About named pins that follow a path. Only the leader has failures. */
  readonly following?:
    | { readonly isInUse: boolean; readonly failures: readonly Readonly<Record<'name' | 'path' | 'error', string>>[] }
    | undefined
  /** Set while the state disk is below its reserve. */
  readonly stateShortage?: string | undefined
  /** Whether a crdt peer stayed unsynced for a second. Every write makes it unsynced for a moment. */
  readonly isLagging?: boolean | undefined
}
