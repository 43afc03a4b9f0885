export { ADMISSIONS_MAX, type AdmissionCounts, admissionCounts } from './admissions.ts'
export { type BlockOwner, type BlockOwners, OWNERS_MAX } from './block-owners.ts'
export { DOWNLOADS_MAX } from './downloads.ts'
export { FailureLog } from './failure-log.ts'
export {
  callOrDefault,
  collectGarbageOn,
  dagSizesOn,
  goMembers,
  isPreparedBy,
  linksOf,
  overviewOf,
  replicationOn,
  reportIfSupported,
  withReleases,
} from './fallbacks.ts'
export type { HistoryPage, HistoryRequest } from './history.ts'
export { HOLDINGS, HOLDINGS_MAX, type Holding } from './holdings.ts'
export { memberNodes, type NodeKind, queryNode, wasPrivate } from './member-nodes.ts'
export { type MemberRecords, type MemberRecordsDeps, savedAnswers } from './member-records.ts'
export { MemberReleases, RELEASES_FILE } from './member-releases.ts'
export { type PeerMethods, peerMethods, SIZES_PER_CALL } from './methods.ts'
export type { AgedMetric, MetricTable, MetricWatch } from './metric-table.ts'
export { ORPHANS_MAX } from './orphans.ts'
export type { PeerLinks } from './peer-links.ts'
export { type Compared, type Comparison, PROGRESS_MAX, type Progress, type ProgressQuestion } from './progress.ts'
export { RUN_BYTES } from './pull.ts'
export { accountsVersionOf, type Release } from './release.ts'
export type { LocalOption, LocalPeer, RemotePeers } from './remote-peers.ts'
export type { ContentRequest, ReadRequest, ReadResult } from './replica-read.ts'
export {
  DEVIATIONS,
  type Deviation,
  IPFS_DOWN,
  RECONCILER_ROLES,
  type ReconcilerRole,
  type ReportChunk,
  type ReportRequest,
} from './replica-report.ts'
export { callWhileResponsive, streamWhileResponsive } from './responsive.ts'
export { peerHandlers } from './rpc-handlers.ts'
export { createRemotePeers, type PeerClient } from './rpc-remote-peers.ts'
export {
  BATCH_BLOCKS,
  BATCH_BYTES,
  type BatchHeader,
  type BatchMessage,
  type BeginUpload,
  BLOCK_STATE,
  type CompleteDags,
  type EndUpload,
  SHARED_BYTES,
  SMALL_BYTES,
  type SmallUpload,
} from './uploads.ts'
