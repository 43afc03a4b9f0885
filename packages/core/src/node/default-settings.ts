import { consensusSettingsOf, raftInit, raftSection } from '@cluster/consensus-raft'
import { defaultClusterSettings, defaultHistorySettings } from '@cluster/peer-kit'
import { defaultTrackerConfig } from '@cluster/replica'
import { diskConfig, informersInit, pinQueueConfig, tagsConfig } from '../membership/monitor/informer/config.ts'
import { DEFAULT_CHECK_INTERVAL_MS } from '../membership/monitor/section.ts'
import { DEFAULT_ALLOCATE_BY } from '../placement/allocator/section.ts'
import type { PeerSettings } from './peer-adapters.ts'

/** The settings of a peer without a configuration file, which equal those that `ipfs-cluster-service init` writes. */
export const defaultSettings: PeerSettings = {
  cluster: { ...defaultClusterSettings, pinOnlyOnTrustedPeers: false, history: defaultHistorySettings },
  ...consensusSettingsOf(raftSection.parse(raftInit)),
  tracker: defaultTrackerConfig,
  allocateBy: DEFAULT_ALLOCATE_BY,
  disk: diskConfig.parse(informersInit.disk),
  tags: tagsConfig.parse(informersInit.tags),
  pinQueue: pinQueueConfig.parse(informersInit.pinqueue),
  monitorCheckIntervalMs: DEFAULT_CHECK_INTERVAL_MS,
  connectSwarmsIntervalMs: 30_000,
}
