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
  damageIn,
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
export { Ballast, type DiskSpace, diskSpaceOf, releaseBallastToOpen } from './capacity/ballast.ts'
export { LevelSizeStore } from './capacity/level-size-store.ts'
export type { SizeStore, StoredSize } from './capacity/size-store.ts'
export { measureSpace } from './capacity/space.ts'
export { withLinkOf } from './common/merged-options.ts'
export { type PeerMethods, peerMethods } from './common/rpc/methods.ts'
export { createRemotePeers } from './common/rpc/rpc-remote-peers.ts'
export type { SuppliedLocalPeer as LocalPeer, SuppliedRemotePeers as RemotePeers } from './common/rpc/supplied.ts'
export type { ClusterSettings } from './common/settings/cluster.ts'
export { checkClusterKeys, clusterKeys, clusterSettingsOf } from './common/settings/section.ts'
export * from './deprecated.ts'
export {
  type DiskConfig,
  diskConfig,
  informersInit,
  type PinQueueConfig,
  pinQueueConfig,
  type TagsConfig,
  tagsConfig,
} from './membership/monitor/informer/config.ts'
export { publishedTags } from './membership/monitor/informer/tags.ts'
export type { MetricCodec } from './membership/monitor/monitor.ts'
export { monitorInit, monitorSection } from './membership/monitor/section.ts'
export { adminStateFile } from './membership/peers/admin-state-file.ts'
export { decodePing } from './membership/peers/identity.ts'
export type { PeerNameRecord, PeerNameStore } from './membership/peers/peer-names.ts'
export { storedPeerNames } from './membership/peers/peer-names-file.ts'
export { quorumObstacle } from './membership/peers/quorum.ts'
export { type ComposedPeer, composePeer, type PeerAdapters, type PeerSettings } from './node/compose.ts'
export { createPeer, type RaftPeer } from './node/create-peer.ts'
export { defaultSettings } from './node/default-settings.ts'
export { type Libp2pNetworkOptions, libp2pNetwork } from './node/libp2p-network.ts'
export type { ClusterNetwork, RpcService } from './node/network.ts'
export { type IpfsFacts, PeerFacts } from './node/peer-facts.ts'
export type { ConsensusContext, ConsensusFactory, PeerOptions } from './node/peer-options.ts'
export { requestLogStatus, rpcHandlers } from './node/raft-rpc.ts'
export type { Peer, PeerContext } from './node/start-peer.ts'
export { storedLines } from './node/stored-lines.ts'
export { allocatorSection } from './replication/placement/allocator/section.ts'
export { trustedTimeFile } from './services/pins/expiry/trusted-time-file.ts'
export { adoptionStore } from './storage/adoption/folder-store.ts'
export { checkRepository, type LastRepository } from './storage/adoption/repository.ts'
export { type HistoryStores, levelHistoryStores } from './storage/history/stores.ts'
export { LevelLedger } from './storage/tracker/level-ledger.ts'
export { trackerConfigOf, trackerSection } from './storage/tracker/section.ts'
