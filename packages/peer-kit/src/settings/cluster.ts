import type { HistorySettings } from './history.ts'

/** The settings of the cluster logic. The `clusterKeys` schema documents each one. */
export interface ClusterSettings {
  peername: string
  leaveOnShutdown: boolean
  stateSyncIntervalMs: number
  pinRecoverIntervalMs: number
  replicationFactorMin: number
  replicationFactorMax: number
  monitorPingIntervalMs: number
  peerWatchIntervalMs: number
  pinOnlyOnTrustedPeers?: boolean
  pinOnlyOnUntrustedPeers: boolean
  disableRepinning: boolean
  /** How long a peer must be down before its pins are reallocated. */
  repinGraceMs: number
  followerMode: boolean
  /** Defaults to a retention of 7 days and 1 GiB, with a grace period of 24 hours. */
  history?: HistorySettings
  /** Whether an embedded node deletes unpinned content by itself, after the grace period. Off by default. */
  autoGc?: boolean
  /** How often every block is verified. With 0 or without it, only samples are, until a block is lost. */
  scrubIntervalMs?: number
  scrubBytesPerSecond?: number
  /** How often the leader looks up the paths that named pins follow. */
  ipnsFollowIntervalMs?: number
}

const SECOND_MS = 1_000
const MINUTE_MS = 60 * SECOND_MS

/** The default TTL of Kubo's IPNS records. */
export const IPNS_FOLLOW_INTERVAL_MS = 5 * MINUTE_MS

/** Enough for 25 TB in 30 days, and a small part of what a hard disk can read. */
export const SCRUB_BYTES_PER_SECOND = 10_000_000

export const scrubSettingsOf = ({
  scrubIntervalMs: intervalMs = 0,
  scrubBytesPerSecond: bytesPerSecond = SCRUB_BYTES_PER_SECOND,
}: Pick<ClusterSettings, 'scrubIntervalMs' | 'scrubBytesPerSecond'>) => ({ intervalMs, bytesPerSecond })
export type ScrubSettings = ReturnType<typeof scrubSettingsOf>

/** The settings as the parts of a peer get them. What follower mode means is for `ConsensusPolicy` to say. */
export type PartSettings = Omit<ClusterSettings, 'followerMode'>

/** By default every peer pins everything. */
export const defaultClusterSettings: ClusterSettings = {
  peername: '',
  leaveOnShutdown: false,
  stateSyncIntervalMs: 5 * MINUTE_MS,
  pinRecoverIntervalMs: 12 * MINUTE_MS,
  replicationFactorMin: -1,
  replicationFactorMax: -1,
  monitorPingIntervalMs: 15 * SECOND_MS,
  peerWatchIntervalMs: 5 * SECOND_MS,
  pinOnlyOnUntrustedPeers: false,
  disableRepinning: false,
  repinGraceMs: 10 * MINUTE_MS,
  followerMode: false,
  scrubIntervalMs: 30 * 24 * 60 * MINUTE_MS,
  scrubBytesPerSecond: SCRUB_BYTES_PER_SECOND,
  ipnsFollowIntervalMs: IPNS_FOLLOW_INTERVAL_MS,
}

/** Settings that can change while a peer runs. */
export const LIVE_SETTINGS = [
  'stateSyncIntervalMs',
  'pinRecoverIntervalMs',
  'replicationFactorMin',
  'replicationFactorMax',
  'disableRepinning',
  'repinGraceMs',
  'scrubIntervalMs',
  'scrubBytesPerSecond',
] as const satisfies readonly (keyof ClusterSettings)[]
/** The interval settings that can change while a peer runs. */
export type IntervalKey = 'pinRecoverIntervalMs' | 'stateSyncIntervalMs'
export type LiveSettings = Pick<ClusterSettings, (typeof LIVE_SETTINGS)[number]>

/** Returns why these replication factors are invalid, or undefined. The messages are Go's. */
export const replicationFault = (min: number, max: number): string | undefined => {
  if (min === 0 || max === 0) return 'cluster.replication_factor_min and max must be set'
  if (min > max) return 'cluster.replication_factor_min is larger than max'
  if (min < -1) return 'cluster.replication_factor_min is wrong'
  if (min === -1 && max !== -1) return 'cluster.replication_factor_min and max must be -1 when one of them is'
  return undefined
}
