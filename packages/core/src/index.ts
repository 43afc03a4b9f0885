/**
 * A cluster peer: the pinset, consensus, allocation, pin tracking and the cluster operations. `createPeer` starts a
 * complete peer; `composePeer` assembles one from your own adapters.
 *
 * @example
 * ```ts
 * import { createPeer } from '@cluster/core'
 * import { pinOf } from '@cluster/interface'
 * import { EmbeddedConnector, embeddedConfig } from '@cluster/ipfs-connector/embedded'
 *
 * const config = embeddedConfig.parse({ folder: process.env.FOLDER, listen_multiaddresses: ['/ip4/127.0.0.1/tcp/0'] })
 * const ipfs = new EmbeddedConnector({ config })
 * const { cluster, stop } = await createPeer({ ipfs })
 * await cluster.pin(pinOf('bafkqabtimvwgy3yk', { name: 'greeting' }))
 * console.log((await cluster.pinGet('bafkqabtimvwgy3yk')).name) // greeting
 * await stop()
 * ```
 */

export { adoptionStore } from './adoption/folder-store.ts'
export { allocatorSection } from './allocator/section.ts'
export { LevelSizeStore } from './capacity/level-size-store.ts'
export type { SizeStore, StoredSize } from './capacity/size-store.ts'
export { adminStateFile } from './cluster/admin-state-file.ts'
export type { ClusterSettings } from './cluster/config.ts'
export { divergedError } from './cluster/quarantine.ts'
export { quarantineFiles } from './cluster/quarantine-files.ts'
export { checkClusterKeys, clusterKeys, clusterSettingsOf } from './cluster/section.ts'
export { trustedTimeFile } from './cluster/trusted-time-file.ts'
export { type ComposedPeer, composePeer, type PeerAdapters, type PeerSettings } from './compose.ts'
export { initialVoters } from './consensus/init-peerset.ts'
export { Membership, type Waiting } from './consensus/membership.ts'
export { peerIdKey, typedPeerId } from './consensus/peer-id-key.ts'
export { RaftConsensus } from './consensus/raft-consensus.ts'
export { type JoinIntent, RaftFolder, type StartRecord } from './consensus/raft-folder.ts'
export { consensusSettingsOf, raftInit, raftSection } from './consensus/section.ts'
export { createPeer, type PeerOptions } from './create-peer.ts'
export { defaultSettings } from './default-settings.ts'
export * from './deprecated.ts'
export { type HistoryStores, levelHistoryStores } from './history/stores.ts'
export {
  type DiskConfig,
  diskConfig,
  type PinQueueConfig,
  pinQueueConfig,
  type TagsConfig,
  tagsConfig,
} from './informer/config.ts'
export type { MetricCodec } from './monitor/monitor.ts'
export { monitorInit, monitorSection } from './monitor/section.ts'
export { type LogStatusHandler, type RequestLogStatus, requestLogStatus } from './rpc/log-status.ts'
export { type PeerMethods, type PinsetPoint, peerMethods } from './rpc/methods.ts'
export type { LocalPeer, LogOptions, RemotePeers } from './rpc/remote-peers.ts'
export { rpcHandlers } from './rpc/rpc-handlers.ts'
export { createRemotePeers } from './rpc/rpc-remote-peers.ts'
export { pinsOfBackup } from './state/backup-text.ts'
export { ChangeFeed } from './state/change-feed.ts'
export { exportPins, importPins } from './state/export-import.ts'
export { lastApplied, levelStores } from './state/level-stores.ts'
export { decodeLogOp, encodeLogOp, type LogOp } from './state/log-op.ts'
export { withLogTail } from './state/log-tail.ts'
export { decodePinRecord, encodePinRecord, keyOfRecord } from './state/pin-record.ts'
export { type ApplyOutcome, PinState, type PinStateOptions, type StateListener } from './state/pin-state.ts'
export { type PinOverrides, type PinTextOptions, PinTextReader } from './state/pin-text.ts'
export { type Difference, differencesOf } from './state/pinset-difference.ts'
export { teeToSnapshot } from './state/snapshot-format.ts'
export type { StateStores } from './state/stores.ts'
export { LevelLedger } from './tracker/level-ledger.ts'
export { trackerConfigOf, trackerSection } from './tracker/section.ts'
export { withMethods } from './with-methods.ts'
