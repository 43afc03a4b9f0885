/**
 * A cluster peer: the pinset, consensus, allocation, pin tracking and the cluster operations. `createPeer` starts a
 * complete peer.
 *
 * @example
 * ```ts
 * import { text } from 'node:stream/consumers'
 * import { createPeer } from '@cluster/core'
 * import { EmbeddedConnector, embeddedConfig } from '@cluster/ipfs-connector/embedded'
 *
 * const config = embeddedConfig.parse({ folder: 'ipfs', listen_multiaddress: ['/ip4/127.0.0.1/tcp/0'] })
 * const { cluster, stop } = await createPeer({ ipfs: new EmbeddedConnector({ config }) })
 *
 * for await (const { cid } of cluster.add({ path: 'hello.txt', content: 'hello' }, { name: 'greeting' })) {
 *   const file = await cluster.fileAt(`/ipfs/${cid}`)
 *   console.log(await text(file.read())) // hello
 * }
 * await stop()
 * ```
 */

export {
  type ApplyOutcome,
  consensusSettingsOf,
  DEFAULT_MAX_VOTERS,
  decodeLogOp,
  encodeLogOp,
  importRecords,
  initialVoters,
  type JoinIntent,
  type LogOp,
  type LogStatusHandler,
  leftOutFile,
  linesWithLogTail,
  Membership,
  PinState,
  peerIdKey,
  quarantineFiles,
  RaftConsensus,
  RaftFolder,
  type RequestLogStatus,
  raftInit,
  raftSection,
  type StartRecord,
  teeToSnapshot,
  typedPeerId,
  type Waiting,
  withoutAccounts,
} from '@cluster/consensus-raft'
export type { LogOptions, StateListener } from '@cluster/interface'
export { divergedError, type PinsetPoint } from '@cluster/interface'
export type { PinStoreOptions as PinStateOptions, StateStores } from '@cluster/pinset'
export {
  accountLineOf,
  ChangeFeed,
  type Difference,
  decodePinRecord,
  differencesOf,
  encodePinRecord,
  exportPins,
  importPins,
  keyOfRecord,
  lastApplied,
  levelStores,
  type PinOverrides,
  type PinTextOptions,
  PinTextReader,
  pinsOfBackup,
} from '@cluster/pinset'
export { withMethods } from '@cluster/runtime'
export { adoptionStore } from './adoption/folder-store.ts'
export { checkRepository, type LastRepository } from './adoption/repository.ts'
export { Ballast, type DiskSpace, diskSpaceOf, releaseBallastToOpen } from './capacity/ballast.ts'
export { LevelSizeStore } from './capacity/level-size-store.ts'
export type { SizeStore, StoredSize } from './capacity/size-store.ts'
export { measureSpace } from './capacity/space.ts'
export * from './deprecated.ts'
export { type HistoryStores, levelHistoryStores } from './history/stores.ts'
export {
  type DiskConfig,
  diskConfig,
  informersInit,
  type PinQueueConfig,
  pinQueueConfig,
  type TagsConfig,
  tagsConfig,
} from './monitor/informer/config.ts'
export { publishedTags } from './monitor/informer/tags.ts'
export type { MetricCodec } from './monitor/monitor.ts'
export { monitorInit, monitorSection } from './monitor/section.ts'
export { type ComposedPeer, composePeer, type PeerAdapters, type PeerSettings } from './node/compose.ts'
export { createPeer, type RaftPeer } from './node/create-peer.ts'
export { defaultSettings } from './node/default-settings.ts'
export { type Libp2pNetworkOptions, libp2pNetwork } from './node/libp2p-network.ts'
export type { ClusterNetwork, RpcService } from './node/network.ts'
export { type IpfsFacts, PeerFacts } from './node/peer-facts.ts'
export type { ConsensusContext, ConsensusFactory, PeerOptions } from './node/peer-options.ts'
export { requestLogStatus, rpcHandlers } from './node/raft-rpc.ts'
export type { Peer, PeerContext } from './node/start-peer.ts'
export { adminStateFile } from './peers/admin-state-file.ts'
export { decodePing } from './peers/identity.ts'
export type { PeerNameRecord, PeerNameStore } from './peers/peer-names.ts'
export { storedPeerNames } from './peers/peer-names-file.ts'
export { quorumObstacle } from './peers/quorum.ts'
export { trustedTimeFile } from './pins/expiry/trusted-time-file.ts'
export { allocatorSection } from './placement/allocator/section.ts'
export { type PeerMethods, peerMethods } from './rpc/methods.ts'
export { createRemotePeers } from './rpc/rpc-remote-peers.ts'
export type { SuppliedLocalPeer as LocalPeer, SuppliedRemotePeers as RemotePeers } from './rpc/supplied.ts'
export type { ClusterSettings } from './settings/cluster.ts'
export { checkClusterKeys, clusterKeys, clusterSettingsOf } from './settings/section.ts'
export { LevelLedger } from './tracker/level-ledger.ts'
export { trackerConfigOf, trackerSection } from './tracker/section.ts'
