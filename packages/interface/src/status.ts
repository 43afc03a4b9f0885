import type { CidText, MultiaddrText, PeerId, UnixNanos } from './pin.ts'
import type { ReplicaCount, Replication } from './replicas.ts'

/** The wire values (docs/internals/go/rpc.md#types). They are bit flags: a filter is a bitmask, and 0 matches all. */
export const TrackerStatus = {
  undefined: 0,
  clusterError: 2,
  pinError: 4,
  unpinError: 8,
  pinned: 16,
  pinning: 32,
  unpinning: 64,
  unpinned: 128,
  remote: 256,
  pinQueued: 512,
  unpinQueued: 1024,
  sharded: 2048,
  unexpectedlyUnpinned: 4096,
} as const
export type TrackerStatus = (typeof TrackerStatus)[keyof typeof TrackerStatus]
/** A bitmask of `TrackerStatus` values. */
export type StatusFilter = number

/** The status names in the REST API and the CLI, in bit order. */
export const STATUS_NAMES = {
  [TrackerStatus.undefined]: 'undefined',
  [TrackerStatus.clusterError]: 'cluster_error',
  [TrackerStatus.pinError]: 'pin_error',
  [TrackerStatus.unpinError]: 'unpin_error',
  [TrackerStatus.pinned]: 'pinned',
  [TrackerStatus.pinning]: 'pinning',
  [TrackerStatus.unpinning]: 'unpinning',
  [TrackerStatus.unpinned]: 'unpinned',
  [TrackerStatus.remote]: 'remote',
  [TrackerStatus.pinQueued]: 'pin_queued',
  [TrackerStatus.unpinQueued]: 'unpin_queued',
  [TrackerStatus.sharded]: 'sharded',
  [TrackerStatus.unexpectedlyUnpinned]: 'unexpectedly_unpinned',
} as const satisfies Record<TrackerStatus, string>

/** Names that stand for several bits in a filter. */
export const COMPOSITE_STATUSES: Readonly<Record<string, StatusFilter>> = {
  error: TrackerStatus.clusterError | TrackerStatus.pinError | TrackerStatus.unpinError,
  queued: TrackerStatus.pinQueued | TrackerStatus.unpinQueued,
}

export const matchesFilter = (status: TrackerStatus, filter: StatusFilter): boolean =>
  filter === 0 || status === 0 || (status & filter) !== 0

/** The status of a pin on one peer, without the CID. */
export interface PeerPinStatus {
  peername: string
  ipfsPeerId: PeerId | undefined
  ipfsPeerAddresses: readonly MultiaddrText[]
  status: TrackerStatus
  timestamp: UnixNanos | undefined
  /** Why the pin has failed, or why it stalls. Only `status` says whether it has failed. */
  error: string
  attemptCount: number
  priorityPin: boolean
}

/** The status of a pin on one peer. */
export interface PinInfo extends PeerPinStatus {
  cid: CidText
  name: string
  peer: PeerId
  allocations: readonly PeerId[]
  origins: readonly MultiaddrText[]
  created: UnixNanos | undefined
  metadata: Readonly<Record<string, string>>
}

/** The status of a pin on all peers. */
export interface GlobalPinInfo {
  cid: CidText
  name: string
  allocations: readonly PeerId[]
  origins: readonly MultiaddrText[]
  created: UnixNanos | undefined
  metadata: Readonly<Record<string, string>>
  peerMap: ReadonlyMap<PeerId, PeerPinStatus>
  /**
   * The replica count. The cluster-wide status of a single pin always includes it. A listing of many pins includes it
   * only for the under-replicated ones.
   */
  replicas?: ReplicaCount
  /** Whether the pin is replicated. Part of a single pin's cluster-wide status, except from Go. */
  replication?: Replication
  /** The content size in bytes, if known. */
  size?: number
}

/** The pin status of a CID in Kubo. These numbers are wire values. */
export const IpfsPinStatus = { bug: 0, error: 1, direct: 2, recursive: 3, indirect: 4, unpinned: 5 } as const
export type IpfsPinStatus = (typeof IpfsPinStatus)[keyof typeof IpfsPinStatus]
