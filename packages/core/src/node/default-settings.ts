import { defaultConsensusSettings } from '@cluster/consensus-raft'
import { DEFAULT_CHECK_INTERVAL_MS } from '../monitor/section.ts'
import { defaultClusterSettings } from '../settings/cluster.ts'
import { defaultTrackerConfig } from '../tracker/config.ts'
import type { PeerSettings } from './compose.ts'

/** The settings of a peer without a configuration file. Every peer pins everything. */
export const defaultSettings: PeerSettings = {
  cluster: defaultClusterSettings,
  ...defaultConsensusSettings,
  tracker: defaultTrackerConfig,
  allocateBy: [],
  disk: undefined,
  tags: undefined,
  pinQueue: undefined,
  monitorCheckIntervalMs: DEFAULT_CHECK_INTERVAL_MS,
  connectSwarmsIntervalMs: 30_000,
}
