import { join, resolve } from 'node:path'
import { clusterSettingsOf, consensusSettingsOf, type PeerSettings, trackerConfigOf } from '@cluster/core'
import type { ServiceConfig } from '../config/schema.ts'

/** Converts the sections of service.json to the settings of a peer's components. */
export function peerSettings(config: ServiceConfig, leaveOnShutdown: boolean): PeerSettings {
  const { cluster, consensus, pin_tracker, monitor, allocator, informer } = config
  const { ipfshttp, embedded } = config.ipfs_connector
  return {
    cluster: { ...clusterSettingsOf(cluster), leaveOnShutdown },
    ...consensusSettingsOf(consensus.raft),
    tracker: trackerConfigOf(pin_tracker.stateless),
    allocateBy: allocator.balanced.allocate_by,
    disk: informer.disk,
    tags: informer.tags,
    pinQueue: informer.pinqueue,
    monitorCheckIntervalMs: monitor.pubsubmon.check_interval,
    connectSwarmsIntervalMs: (ipfshttp ?? embedded)?.connect_swarms_delay ?? 0,
  }
}

/**
 * Returns the path of the raft directory. A relative path is resolved against the configuration directory, not the
 * working directory.
 */
export const raftFolderPath = (configFolder: string, { consensus }: ServiceConfig): string =>
  resolve(configFolder, consensus.raft.data_folder || 'raft')

export const peerstorePath = (configFolder: string, { cluster }: ServiceConfig): string =>
  join(configFolder, cluster.peerstore_file)
