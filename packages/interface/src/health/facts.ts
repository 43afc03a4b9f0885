import type { ClusterOverview, PeerOverview } from '../overview.ts'
import type { QuorumStatus } from '../peer-status.ts'
import type { PeerId } from '../pin.ts'
import type { BackupLine } from './backups.ts'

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
