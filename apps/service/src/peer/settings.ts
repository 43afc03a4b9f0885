import { join, resolve } from 'node:path'
import { clusterSettingsOf, type PeerSettings } from '@cluster/core'
import type { HostConfig } from '@cluster/host'
import type { BackupSettings } from '../backup/scheduled.ts'
import type { ServiceConfig } from '../config/schema.ts'

/** The longest tick. Raft counts time in ticks, so the shortest configured time should be several ticks long. */
const TICK_MS_MAX = 50
/**
 * The lease of a leader is this many times `leader_lease_timeout`. On a long line that loses packets, answers to
 * heartbeats are often half a second late while content is sent. The leader must not step down if all followers are
 * late at once.
 */
const LEASES = 2
/**
 * The number of heartbeats that a leader sends within its lease. A follower waits for its leader at least as long. Each
 * heartbeat wakes all peers, which is most of what an idle cluster does.
 */
const HEARTBEATS_PER_LEASE = 5

/** Converts the sections of service.json to the settings of the parts of a peer. */
export function peerSettings(config: ServiceConfig, leaveOnShutdown: boolean): PeerSettings {
  const { cluster, consensus, pin_tracker, monitor, allocator, informer } = config
  const { raft } = consensus
  const { ipfshttp, embedded } = config.ipfs_connector
  const leaderLeaseMs = Math.round(Math.min(LEASES * raft.leader_lease_timeout, raft.heartbeat_timeout))
  const heartbeatIntervalMs = Math.max(1, Math.round(leaderLeaseMs / HEARTBEATS_PER_LEASE))
  return {
    cluster: { ...clusterSettingsOf(cluster), leaveOnShutdown },
    raft: {
      tickMs: Math.max(1, Math.min(TICK_MS_MAX, heartbeatIntervalMs)),
      electionTimeoutMs: Math.round(raft.heartbeat_timeout),
      heartbeatIntervalMs,
      leaderLeaseMs,
      snapshotThreshold: Math.max(1, raft.snapshot_threshold),
      snapshotIntervalMs: Math.round(raft.snapshot_interval),
      trailingEntries: raft.trailing_logs,
      appendEntriesMax: raft.max_append_entries,
    },
    waitForLeaderMs: raft.wait_for_leader_timeout,
    retryDelayMs: raft.commit_retry_delay,
    commitRetries: raft.commit_retries,
    tracker: {
      maxPinQueueSize: pin_tracker.stateless.max_pin_queue_size,
      concurrentPins: pin_tracker.stateless.concurrent_pins,
      priorityPinMaxAgeMs: pin_tracker.stateless.priority_pin_max_age,
      priorityPinMaxRetries: pin_tracker.stateless.priority_pin_max_retries,
    },
    allocateBy: allocator.balanced.allocate_by,
    disk: informer.disk,
    tags: informer.tags,
    pinQueue: informer.pinqueue,
    monitorCheckIntervalMs: monitor.pubsubmon.check_interval,
    connectSwarmsIntervalMs: (ipfshttp ?? embedded)?.connect_swarms_delay ?? 0,
  }
}

export const backupSettings = ({ cluster }: ServiceConfig): BackupSettings => ({
  intervalMs: cluster.backup_interval,
  folder: cluster.backup_folder,
  keep: cluster.backups_keep,
  isPinned: cluster.backup_pin,
})

export function hostConfig({ cluster }: ServiceConfig): HostConfig {
  const { pubsub } = cluster
  return {
    listen: cluster.listen_multiaddress,
    announce: cluster.announce_multiaddress,
    noAnnounce: cluster.no_announce_multiaddress,
    secret: cluster.secret,
    mdns: cluster.mdns_interval > 0,
    dialTimeoutMs: cluster.dial_peer_timeout,
    connectionsMax: cluster.connection_manager.high_water,
    pubsub: {
      heartbeatIntervalMs: pubsub.heartbeat_interval,
      dFactor: pubsub.d_factor,
      historyGossip: pubsub.history_gossip,
      historyLength: pubsub.history_length,
      floodPublish: pubsub.flood_publish,
      seenMessagesTtlMs: pubsub.seen_messages_ttl,
    },
  }
}

/** A relative folder is below the configuration folder, wherever the program was started. */
export const raftFolderPath = (configFolder: string, { consensus }: ServiceConfig): string =>
  resolve(configFolder, consensus.raft.data_folder || 'raft')

export const peerstorePath = (configFolder: string, { cluster }: ServiceConfig): string =>
  join(configFolder, cluster.peerstore_file)
