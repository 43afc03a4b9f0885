import type { ClusterOverview, PeerHealthFacts, PeerId, PeerOverview, QuorumStatus } from '@cluster/interface'
import type { BackupLine } from './backups.ts'

/** What the conditions test. */
export interface HealthFacts {
  readonly replicas?: ClusterOverview['replicas']
  /** Whether `replicas` lacks those of a peer that was absent, although `peers` may not show that. */
  readonly hasUncountedPeers?: boolean
  readonly peers: readonly PeerHealthFacts[]
  /** Says which new pins would get no allocation, and why. */
  readonly allocationError?: string | undefined
  /** Whether the default replication factor is -1. */
  readonly isEverywhere?: boolean
  /** Whether the cluster has backups, and a member's node keeps it from taking more. */
  readonly refusesSaves?: boolean
  /** Undefined if the peer may have missed runs of `save`. */
  readonly stoppedBackups?: readonly BackupLine[] | undefined
}

type Peers = Pick<ClusterOverview, 'peers'>

/** The overview of a peer of which nothing is known. */
export const emptyOverview = (peer: PeerId, peername: string): PeerOverview => ({
  peer,
  peername,
  version: '',
  error: '',
  status: undefined,
  ipfsError: '',
  work: undefined,
  usedBytes: undefined,
  freeBytes: undefined,
  dashboards: [],
})

/** The leader's view of the voters, or else that of the peer with the latest log. A stale peer names former voters. */
export function quorumOf({ peers }: Peers): QuorumStatus | undefined {
  const statuses = peers.flatMap(({ status }) => (status?.quorum ? status : []))
  statuses.sort((a, b) => b.appliedIndex - a.appliedIndex)
  return (statuses.find(({ role }) => role === 'leader') ?? statuses[0])?.quorum
}

/** Whether a raft cluster lacks a leader. Undefined if no peer can tell: a diverged peer has left the log. */
export function lacksLeader({ peers }: Peers): boolean | undefined {
  const statuses = peers.flatMap(({ status }) => (status && !status.diverged ? status : []))
  return statuses.length === 0 ? undefined : statuses.every(({ sync, leader }) => !sync && leader === undefined)
}

export const isNearlyFull = (used: bigint, free: bigint): boolean => free >= 0n && 10n * free < used + free

export const nameIn = ({ peers }: Peers, id: PeerId): string => peers.find(({ peer }) => peer === id)?.peername || id

export const count = (n: number, one: string, many: string): string =>
  `${n.toLocaleString('en')} ${n === 1 ? one : many}`

const LISTED_MAX = 10

export const listOf = (names: readonly string[]): string =>
  names.slice(0, LISTED_MAX).join(', ') + (names.length > LISTED_MAX ? ` and ${names.length - LISTED_MAX} more` : '')
