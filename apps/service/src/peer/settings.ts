import { join } from 'node:path'
import {
  clusterSettingsOf,
  consensusSettingsOf,
  defaultSettings,
  type PeerSettings,
  trackerConfigOf,
} from '@cluster/core'
import type { ErrorData } from '@cluster/interface'
import type { ServiceConfig } from '../config/schema.ts'

/** Converts the sections of service.json to the settings of a peer's components. */
export function peerSettings(
  config: ServiceConfig,
  leaveOnShutdown: boolean,
  former?: ErrorData<'FORMER_DATA'>,
  goStoppedAt?: number,
): PeerSettings {
  const { cluster, consensus, pin_tracker, monitor, allocator, informer } = config
  const { ipfshttp, embedded } = config.ipfs_connector
  return {
    ...defaultSettings,
    // A crdt cluster has no membership to leave.
    cluster: { ...clusterSettingsOf(cluster), leaveOnShutdown: leaveOnShutdown && consensus.raft !== undefined },
    ...(consensus.raft && consensusSettingsOf(consensus.raft)),
    tracker: {
      ...trackerConfigOf(pin_tracker.stateless),
      goStoppedAt,
      // The strangers whom a follower trusts must not be able to remove what its owner has pinned.
      ...(cluster.follower_mode && consensus.crdt && former?.kind !== 'go' && { keepsUnnamedPins: true }),
    },
    allocateBy: allocator.balanced.allocate_by,
    disk: informer.disk,
    tags: informer.tags,
    pinQueue: informer.pinqueue,
    monitorCheckIntervalMs: monitor.pubsubmon.check_interval,
    connectSwarmsIntervalMs: (ipfshttp ?? embedded)?.connect_swarms_delay ?? 0,
  }
}

export const peerstorePath = (configFolder: string, { cluster }: ServiceConfig): string =>
  join(configFolder, cluster.peerstore_file)
