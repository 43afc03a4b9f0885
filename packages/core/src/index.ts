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
  consensusSettingsOf,
  DEFAULT_MAX_VOTERS,
  encodeLogOp,
  importRecords,
  initialVoters,
  leftOutFile,
  linesWithLogTail,
  PinState,
  peerIdKey,
  quarantineFiles,
  RaftFolder,
  raftInit,
  raftSection,
  typedPeerId,
  withoutAccounts,
} from '@cluster/consensus-raft'
export { divergedError } from '@cluster/interface'
export type { ClusterSettings } from '@cluster/peer-kit'
export type { RemotePeers } from '@cluster/peer-kit/rpc'
export { createRemotePeers, type PeerMethods, peerHandlers, peerMethods } from '@cluster/peer-kit/rpc'
export {
  accountLineOf,
  ChangeFeed,
  damageIn,
  decodePinRecord,
  differencesOf,
  encodePinRecord,
  exportPins,
  importPins,
  lastApplied,
  levelStores,
  type PinOverrides,
  PinTextReader,
  pinsOfBackup,
} from '@cluster/pinset'
export type { HistoryStores } from '@cluster/replica'
export {
  Ballast,
  checkRepository,
  type DiskSpace,
  diskSpaceOf,
  LevelLedger,
  releaseBallastToOpen,
  trackerConfigOf,
  trackerSection,
} from '@cluster/replica'
export { withMethods } from '@cluster/runtime'
export {
  copyOfBackup,
  digestOf,
  Endings,
  type Line,
  lineOfRecord,
  linesOfBackup,
  type PinsetCopy,
  recordOfLine,
  type StoredBackup,
  timeOfFile,
  witnessesOf,
} from './claims/endings/index.ts'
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
export { decodePing } from './membership/peers/identity.ts'
export { storedPeerNames } from './membership/peers/peer-names.ts'
export { quorumObstacle } from './membership/peers/quorum.ts'
export { createPeer, type RaftPeer } from './node/create-peer.ts'
export { defaultSettings } from './node/default-settings.ts'
export { formerLines } from './node/former-lines.ts'
export { libp2pNetwork } from './node/libp2p-network.ts'
export type { ClusterNetwork, RpcService } from './node/network.ts'
export type { PeerAdapters, PeerSettings } from './node/peer-adapters.ts'
export { type IpfsFacts, PeerFacts } from './node/peer-facts.ts'
export type { ConsensusContext, ConsensusFactory, PeerOptions } from './node/peer-options.ts'
export { checkClusterKeys, clusterKeys, clusterSettingsOf } from './node/section.ts'
export type { Peer, PeerContext } from './node/start-peer.ts'
export { restoreAdmissions } from './node/stored-admissions.ts'
export { storedLines } from './node/stored-lines.ts'
export { allocatorSection } from './placement/allocator/section.ts'
