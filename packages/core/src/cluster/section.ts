import { hostname } from 'node:os'
import { formatGoDuration, positiveDuration } from '@cluster/interface'
import { about, durationAtLeast, orDefault, refuseKey, withoutEffect } from '@cluster/interface/settings'
import * as z from 'zod'
import { defaultHistorySettings as history } from '../history/settings.ts'
import { type ClusterSettings, defaultClusterSettings as defaults, replicationFault } from './config.ts'

const factor = orDefault(-1).refine((n) => n >= -1, { error: 'is invalid: it is -1 (everywhere) or larger than 0' })

/** Replaces unusual spaces, and joins accents with their letters, so that two names that look the same are the same. */
const plainName = (name: string): string =>
  name
    .normalize()
    .replace(/\p{Zs}/gu, ' ')
    .replace(/^[ \t\r\n]+|[ \t\r\n]+$/g, '')

/** The keys of section `cluster` of service.json that the use cases need. */
export const clusterKeys = z.object({
  peername: about(
    z
      .codec(z.string(), z.string(), { decode: (name) => plainName(name) || hostname(), encode: (name) => name })
      .meta({ unsetByEmpty: true })
      .prefault(''),
    'Name of this peer, as people see it in lists. Empty: the name of the host.',
  ),
  leave_on_shutdown: about(
    z.boolean().prefault(defaults.leaveOnShutdown),
    'Whether this peer leaves the cluster whenever it is stopped, and has to join anew. The last peer never leaves.',
  ),
  state_sync_interval: about(
    positiveDuration.prefault(formatGoDuration(defaults.stateSyncIntervalMs)),
    'How often pins are looked for that have expired, or whose replacement has arrived.',
    'Longer: they stay for longer. Shorter: the whole pinset is read more often.',
  ),
  pin_recover_interval: about(
    positiveDuration.prefault(formatGoDuration(defaults.pinRecoverIntervalMs)),
    'How often this peer compares the pinset with what its IPFS holds, and tries failed pins again.',
    'Longer: pins that IPFS has lost are made again later. Shorter: IPFS lists all its pins more often.',
  ),
  replication_factor_min: about(
    factor.prefault(defaults.replicationFactorMin),
    'Fewest peers that hold a pin, unless the pin has its own value. If there are fewer, it is refused.',
    '-1, or 0: all peers hold it.',
  ),
  replication_factor_max: about(
    factor.prefault(defaults.replicationFactorMax),
    'Most peers that hold a pin, unless the pin has its own value. So many get it, if they are there.',
    'More: it survives more failures, and takes more space. -1, or 0: all peers hold it.',
  ),
  monitor_ping_interval: about(
    positiveDuration.prefault(formatGoDuration(defaults.monitorPingIntervalMs)),
    'How often this peer tells the others that it lives. After twice that time without a word they take it for failed.',
    'Longer: failures are noticed later. Shorter: more traffic, and a short pause looks like a failure.',
  ),
  peer_watch_interval: about(
    positiveDuration.prefault(formatGoDuration(defaults.peerWatchIntervalMs)),
    "How often this peer asks whether it was removed, after it has heard so from a leader of Go's cluster that then fell silent.",
    'Longer: it stops later. Shorter: more requests.',
  ),
  pin_only_on_trusted_peers: withoutEffect(z.boolean().prefault(false), 'with raft every member is trusted'),
  pin_only_on_untrusted_peers: about(
    z.boolean().prefault(defaults.pinOnlyOnUntrustedPeers),
    'With `true` new pins are refused, but those for all peers: with raft every member is trusted.',
  ),
  disable_repinning: about(
    z.boolean().prefault(defaults.disableRepinning),
    'Whether the pins of a failed peer stay with it. They have a copy less until it is back.',
  ),
  repin_grace_period: about(
    positiveDuration.meta({ hidden: true }).prefault(formatGoDuration(defaults.repinGraceMs)),
    'How long a peer may be silent before its pins are given to others.',
    'Longer: they have a copy less for longer. Shorter than a reboot or an upgrade: content is copied without need.',
  ),
  history_retention: about(
    positiveDuration.meta({ hidden: true }).prefault(formatGoDuration(history.retentionMs)),
    'How long this peer keeps unpins and overwrites in its history, so that they can be undone.',
    'It keeps them at least for `removal_grace_period`.',
  ),
  history_max_bytes: about(
    z.int().positive().meta({ hidden: true }).prefault(history.maxBytes),
    'Maximum size of the history. Beyond it the oldest entries are dropped. An entry takes about 200 bytes.',
  ),
  removal_grace_period: about(
    durationAtLeast(0, 'must not be negative').meta({ hidden: true }).prefault(formatGoDuration(history.gracePeriodMs)),
    'How long this peer protects the content of a bulk removal from garbage collection. `0s`: not at all.',
  ),
  follower_mode: about(
    z.boolean().meta({ hidden: true }).prefault(defaults.followerMode),
    'Whether this peer refuses what would change the cluster. It leaves expired pins and those of failed peers to the others.',
  ),
})
export type ClusterKeys = z.output<typeof clusterKeys>

export function checkClusterKeys(ctx: z.core.ParsePayload<ClusterKeys>): void {
  const { replication_factor_min: min, replication_factor_max: max } = ctx.value
  // A factor below -1 has its own error.
  if (Math.min(min, max) >= -1 && replicationFault(min, max) !== undefined) {
    const why =
      min === -1 || max === -1
        ? 'and replication_factor_max must be -1 when one of them is'
        : `is larger than replication_factor_max (${max})`
    refuseKey(ctx, 'replication_factor_min', why)
  }
  if (ctx.value.pin_only_on_trusted_peers && ctx.value.pin_only_on_untrusted_peers)
    refuseKey(ctx, 'pin_only_on_untrusted_peers', 'excludes pin_only_on_trusted_peers: set one of them')
}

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
  history: {
    retentionMs: keys.history_retention,
    maxBytes: keys.history_max_bytes,
    gracePeriodMs: keys.removal_grace_period,
  },
})
