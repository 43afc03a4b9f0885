import { hostname } from 'node:os'
import { formatGoDuration, positiveDuration } from '@cluster/interface'
import { about, durationAtLeast, orDefault, refuseKey } from '@cluster/interface/settings'
import {
  type ClusterSettings,
  defaultClusterSettings as defaults,
  defaultHistorySettings as history,
  IPNS_FOLLOW_INTERVAL_MS,
  replicationFault,
  SCRUB_BYTES_PER_SECOND,
} from '@cluster/peer-kit'
import * as z from 'zod'

const factor = orDefault(-1).refine((n) => n >= -1, {
  error: 'is invalid: it must be -1 (everywhere) or larger than 0',
})

/** Normalizes Unicode spaces and accents, so that names that look the same compare equal. */
const normalizeName = (name: string): string =>
  name
    .normalize()
    .replace(/\p{Zs}/gu, ' ')
    .replace(/^[ \t\r\n]+|[ \t\r\n]+$/g, '')

/** The keys of the `cluster` section of service.json that the cluster logic reads. */
export const clusterKeys = z.object({
  peername: about(
    z
      .codec(z.string(), z.string(), { decode: (name) => normalizeName(name) || hostname(), encode: (name) => name })
      .meta({ unsetByEmpty: true })
      .prefault(''),
    'Human-readable name of this peer. If empty, the hostname is used.',
  ),
  leave_on_shutdown: about(
    z.boolean().prefault(defaults.leaveOnShutdown),
    'Whether this peer leaves the cluster on shutdown, so that it has to join again. The last peer never leaves.',
  ),
  state_sync_interval: about(
    positiveDuration.prefault(formatGoDuration(defaults.stateSyncIntervalMs)),
    'How often to unpin expired pins and pins whose replacement is complete.',
    'With a longer interval, such pins are unpinned later. With a shorter one, the whole pinset is read more often.',
  ),
  pin_recover_interval: about(
    positiveDuration.prefault(formatGoDuration(defaults.pinRecoverIntervalMs)),
    'How often this peer compares the pinset with what its IPFS holds, and retries failed pins.',
    'With a longer interval, pins that IPFS has lost are restored later. With a shorter one, IPFS lists all its pins more often.',
  ),
  replication_factor_min: about(
    factor.prefault(defaults.replicationFactorMin),
    'Default minimum number of replicas. A pin is rejected if fewer peers are available.',
    'With -1 or 0, content is pinned on all peers. `ipfs-cluster-ctl replication set` overrides both factors.',
  ),
  replication_factor_max: about(
    factor.prefault(defaults.replicationFactorMax),
    'Default maximum number of replicas. A pin is allocated to this many peers if they are available.',
    'With a higher number, pins survive more failures but use more space. With -1 or 0, content is pinned on all peers.',
  ),
  monitor_ping_interval: about(
    positiveDuration.prefault(formatGoDuration(defaults.monitorPingIntervalMs)),
    'How often this peer sends a ping. Other peers consider it down after two intervals without one.',
    'With a longer interval, failures are detected later. With a shorter one, there is more traffic, and a brief stall looks like a failure.',
  ),
  peer_watch_interval: about(
    positiveDuration.prefault(formatGoDuration(defaults.peerWatchIntervalMs)),
    'How often this peer asks the other peers whether its removal from the cluster is final. Only needed with a Go leader, which does not tell a removed peer.',
    'With a longer interval, a removed peer shuts down later. With a shorter one, it sends more requests.',
  ),
  pin_only_on_trusted_peers: about(
    z.boolean().prefault(false),
    'Allocates pins only to the `trusted_peers` of crdt. With raft every member is trusted.',
  ),
  pin_only_on_untrusted_peers: about(
    z.boolean().prefault(defaults.pinOnlyOnUntrustedPeers),
    'Allocates pins only to peers that are not among the `trusted_peers` of crdt. With raft every member is trusted, so `true` rejects all new pins except those with replication factor -1.',
  ),
  disable_repinning: about(
    z.boolean().prefault(defaults.disableRepinning),
    'Do not reallocate the pins of a failed peer. Those pins have one replica fewer until the peer returns.',
  ),
  repin_grace_period: about(
    positiveDuration.meta({ hidden: true }).prefault(formatGoDuration(defaults.repinGraceMs)),
    'How long a peer may be down before its pins are reallocated.',
    'With a longer period, pins lack a replica for longer. If the period is shorter than a reboot or an upgrade, content is copied needlessly.',
  ),
  history_retention: about(
    positiveDuration.meta({ hidden: true }).prefault(formatGoDuration(history.retentionMs)),
    'How long this peer keeps a record of each removed or overwritten pin, so that the change can be undone.',
    'Records are kept for at least `removal_grace_period`.',
  ),
  history_max_bytes: about(
    z.int().positive().meta({ hidden: true }).prefault(history.maxBytes),
    'Maximum size of the history. When it is exceeded, the oldest entries are dropped. An entry takes about 200 bytes.',
  ),
  removal_grace_period: about(
    durationAtLeast(0, 'must not be negative').meta({ hidden: true }).prefault(formatGoDuration(history.gracePeriodMs)),
    'How long after a removal this peer keeps the content for an undo. `ipfs gc` deletes that of a single pin sooner. `0s` turns this protection off.',
  ),
  auto_gc: about(
    z.boolean().meta({ hidden: true }).prefault(false),
    'Whether an embedded node frees space by itself. It keeps unpinned content for `removal_grace_period`, even on a full disk, unless you run `ipfs gc`.',
    '`init --ipfs embedded` turns this on for a new cluster. It has no effect with Kubo.',
  ),
  scrub_interval: about(
    durationAtLeast(0, 'must not be negative').meta({ hidden: true }).prefault('720h'),
    'How often this peer reads and verifies every block of its pins.',
    'With `0s`, it reads only samples, and scrubs only after it has lost a block.',
  ),
  scrub_bytes_per_second: about(
    z.int().positive().meta({ hidden: true }).prefault(SCRUB_BYTES_PER_SECOND),
    'Limit on the reads of scrubs and samples. If it is too low for `scrub_interval`, the peer raises the alert `scrub_behind`.',
  ),
  ipns_follow_interval: about(
    positiveDuration.meta({ hidden: true }).prefault(formatGoDuration(IPNS_FOLLOW_INTERVAL_MS)),
    'How often the leader looks up the IPNS names and DNSLinks of `pin set --follow`.',
  ),
  follower_mode: about(
    z.boolean().meta({ hidden: true }).prefault(defaults.followerMode),
    'Reject all requests that would change the cluster, and leave pin expiry and reallocation to other peers.',
  ),
})
export type ClusterKeys = z.output<typeof clusterKeys>

export function checkClusterKeys(ctx: z.core.ParsePayload<ClusterKeys>): void {
  const { replication_factor_min: min, replication_factor_max: max } = ctx.value
  // Skip this check for a factor below -1, which the schema has already reported.
  if (Math.min(min, max) >= -1 && replicationFault(min, max) !== undefined) {
    const why =
      min === -1 || max === -1
        ? 'and replication_factor_max must be -1 when one of them is'
        : `is larger than replication_factor_max (${max})`
    refuseKey(ctx, 'replication_factor_min', why)
  }
  if (ctx.value.pin_only_on_trusted_peers && ctx.value.pin_only_on_untrusted_peers)
    refuseKey(ctx, 'pin_only_on_untrusted_peers', 'conflicts with pin_only_on_trusted_peers: set only one of them')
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
  ...(keys.auto_gc && { autoGc: true }),
  scrubIntervalMs: keys.scrub_interval,
  scrubBytesPerSecond: keys.scrub_bytes_per_second,
  ipnsFollowIntervalMs: keys.ipns_follow_interval,
  history: {
    retentionMs: keys.history_retention,
    maxBytes: keys.history_max_bytes,
    gracePeriodMs: keys.removal_grace_period,
  },
})
