import type { CidText, MultiaddrText, PeerId, UnixNanos } from './pin.ts'

export interface IpfsId {
  id: PeerId | undefined
  addresses: readonly MultiaddrText[]
  error: string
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

export interface GcKey {
  key: CidText | undefined
  error: string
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
