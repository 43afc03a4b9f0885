/** The keys of section `cluster` that the use cases need, as read from service.json; intervals are milliseconds. */
export interface ClusterKeys {
  peername: string
  leave_on_shutdown: boolean
  state_sync_interval: number
  pin_recover_interval: number
  replication_factor_min: number
  replication_factor_max: number
  monitor_ping_interval: number
  peer_watch_interval: number
  pin_only_on_trusted_peers: boolean
  pin_only_on_untrusted_peers: boolean
  disable_repinning: boolean
  repin_grace_period: number
  follower_mode: boolean
}

/** The same in the words of the program. */
export interface ClusterSettings {
  peername: string
  leaveOnShutdown: boolean
  stateSyncIntervalMs: number
  pinRecoverIntervalMs: number
  replicationFactorMin: number
  replicationFactorMax: number
  monitorPingIntervalMs: number
  peerWatchIntervalMs: number
  /** @deprecated It has no effect: with raft every member is trusted. */
  pinOnlyOnTrustedPeers?: boolean
  pinOnlyOnUntrustedPeers: boolean
  disableRepinning: boolean
  /** How long a peer must be silent before its pins go to others. */
  repinGraceMs: number
  followerMode: boolean
}

/** Settings that can change while a peer runs. */
export const LIVE_SETTINGS = [
  ...(['stateSyncIntervalMs', 'pinRecoverIntervalMs', 'replicationFactorMin', 'replicationFactorMax'] as const),
  ...(['disableRepinning', 'repinGraceMs'] as const),
] as const satisfies readonly (keyof ClusterSettings)[]
/** The live settings that are intervals. */
export type IntervalKey = 'pinRecoverIntervalMs' | 'stateSyncIntervalMs'
export type LiveSettings = Pick<ClusterSettings, (typeof LIVE_SETTINGS)[number]>

export const clusterSettingsOf = (keys: ClusterKeys): ClusterSettings => ({
  peername: keys.peername,
  leaveOnShutdown: keys.leave_on_shutdown,
  stateSyncIntervalMs: keys.state_sync_interval,
  pinRecoverIntervalMs: keys.pin_recover_interval,
  replicationFactorMin: keys.replication_factor_min,
  replicationFactorMax: keys.replication_factor_max,
  monitorPingIntervalMs: keys.monitor_ping_interval,
  peerWatchIntervalMs: keys.peer_watch_interval,
  pinOnlyOnTrustedPeers: keys.pin_only_on_trusted_peers,
  pinOnlyOnUntrustedPeers: keys.pin_only_on_untrusted_peers,
  disableRepinning: keys.disable_repinning,
  repinGraceMs: keys.repin_grace_period,
  followerMode: keys.follower_mode,
})

/** Why these replication factors are wrong, or undefined. The texts are Go's. */
export const replicationFault = (min: number, max: number): string | undefined => {
  if (min === 0 || max === 0) return 'cluster.replication_factor_min and max must be set'
  if (min > max) return 'cluster.replication_factor_min is larger than max'
  if (min < -1) return 'cluster.replication_factor_min is wrong'
  if (min === -1 && max !== -1) return 'cluster.replication_factor_min and max must be -1 when one of them is'
  return undefined
}
