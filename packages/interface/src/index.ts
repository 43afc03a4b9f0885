/**
 * The contracts between the packages: pins, peers, statuses, the ports between components, and the error table.
 *
 * @example
 * ```ts
 * import { ClusterError, pinOf } from '@cluster/interface'
 *
 * console.log(pinOf('bafkqabtimvwgy3yk', { name: 'greeting' }).name) // greeting
 * console.log(new ClusterError('PIN_NOT_FOUND', { cid: 'bafkqabtimvwgy3yk' }).message) // pin is not part of the pinset
 * ```
 */

import './node-version.ts'

export type { NameTarget } from './accounts.ts'
export {
  type AccessToken,
  type Account,
  ADMIN_ACCOUNT,
  followedPath,
  inheritedFactors,
  NAME_MATCHES,
  type NameMatch,
  type NewAccessToken,
  type NewS3Key,
  type PinRequest,
  QUOTA_NAMES,
  type Quota,
  type QuotaChange,
  type QuotaName,
  REQUEST_STATUSES,
  type RequestApi,
  type RequestPage,
  type RequestQuery,
  type RequestStatus,
  SCOPES,
  type Scope,
  TOKEN_PREFIX,
  type TokenApi,
  type TokenOptions,
  type UploadTokenOptions,
  type Usage,
  type WantedPin,
} from './accounts.ts'
export { addOptionsOf, type PartialAddOptions } from './add-options.ts'
export { addressTypoHint, isLoopback } from './address-text.ts'
export { asAdopted, isAdopted } from './adopted-pin.ts'
export type {
  AccountHandlers,
  AccountsApi,
  AccountView,
  ClusterApi,
  Operations,
  PeerAnswers,
  PeerCallers,
  PeerHandlers,
  SiteApi,
  TakedownApi,
} from './api/cluster-api.ts'
export type { AccountRemoval, FinalizedUpgrade } from './api/operations/accounts.ts'
export type {
  GcProgress,
  JobProgress,
  Leftover,
  MoveCount,
  MoveProgress,
  Moves,
  PeerAdminState,
  PeerCheck,
  PeerDrain,
  PeerRemoval,
  PeerShare,
  PeersCheck,
  Rebalance,
  RemovalPlan,
  RepoGc,
  Stall,
  Verdict,
} from './api/operations/admin.ts'
export type { AccountBucket } from './api/operations/buckets.ts'
export type { Share } from './api/operations/gateway.ts'
export type { HistoryEntry, OperationInfo, OperationSummary, Purged, RestoredPin } from './api/operations/history.ts'
export type { Bandwidth, ConnectGraph } from './api/operations/monitoring.ts'
export type {
  ConfigChange,
  ConfigReload,
  ConfigValue,
  Invitation,
  InvitationList,
  NewInvitation,
} from './api/operations/peers.ts'
export type {
  HoldExplanation,
  OperationExplanation,
  PeerExplanation,
  PinExplanation,
  PinsetCheck,
  TrackerExplanation,
} from './api/operations/pins.ts'
export type {
  DefaultReplication,
  ExistingPins,
  OwnReplication,
  PeerReplication,
  ReplicationPlan,
} from './api/operations/replication.ts'
export type { BlockedPins, PinFault } from './api/replica-json.ts'
export {
  BACKUP_FORMAT,
  BACKUP_FORMAT_WITH_ACCOUNTS,
  type BackupAdmissions,
  type BackupTrailer,
  type BulkOptions,
  type PinsetBackup,
  type RestoreOptions,
} from './backup.ts'
export {
  type Body,
  type Bucket,
  type BucketApi,
  CHECKSUM_ALGORITHMS,
  type Checksum,
  type ChecksumKind,
  type ChooseParts,
  type Digests,
  isBucketName,
  KEY_BYTES_MAX,
  type KeyPage,
  type KeyQuery,
  type ListedObject,
  type MultipartUpload,
  type ObjectHeaders,
  type ObjectName,
  PAGE_MAX,
  PARTS_MAX,
  type StoredObject,
  type UploadedPart,
  type UploadName,
  type WriteCondition,
} from './buckets.ts'
export { cidTypoHint, isCommonCid, isCompleteCid, isPathNamespace, PATH_NAMESPACES } from './cid-text.ts'
export type {
  BatchedWrite,
  CommittedWrite,
  ConditionalWrites,
  ConsensusProvider,
  ConsensusService,
  ConsensusSession,
  DataFolder,
  ForwardedWrite,
  LogOptions,
  PeerSet,
  PinsetSync,
  Readiness,
  SessionHooks,
} from './consensus.ts'
export {
  type ByteRange,
  type CarOptions,
  type ContentDag,
  type ContentEntry,
  type ContentFile,
  type FolderOptions,
  LEVELS_MAX,
} from './content.ts'
export { cidIn, contentPath, takedownPathInUrl } from './content-path.ts'
export { distinctReplicas } from './distinct-replicas.ts'
export { assertNotDiverged, divergedError } from './divergence.ts'
export { formatGoDuration, parseDuration, parseGoDuration } from './duration.ts'
export { goDuration, positiveDuration } from './duration-codec.ts'
export { ERROR_DATA } from './error-data.ts'
export {
  badRequest,
  ClusterError,
  ERRORS,
  type ErrorCode,
  type ErrorData,
  errorText,
  isClusterError,
  isErrorCode,
  isOneOf,
  missingBlockOf,
} from './errors.ts'
export { escapeControls, escapeForTerminal } from './escape-controls.ts'
export { FACTORS_SYNTAX, type Factors, FEWER_COPIES, formatFactors, parseFactors } from './factors.ts'
export { decodeFileName, encodeFileName } from './file-name.ts'
export type {
  BlockReader,
  Denylist,
  GatewayInfo,
  GatewaySource,
  Site,
  SiteAddress,
  SiteDetails,
  Takedown,
  WantedSite,
} from './gateway.ts'
export { hostRouter } from './gateway-hosts.ts'
export { escapeAsGo, jsonList, jsonMap, jsonString, jsonStrings } from './go-json.ts'
export type {
  BulkChange,
  BulkLine,
  HistoryFilter,
} from './history.ts'
export {
  type InviteOptions,
  isInvitationId,
  type LocalInvitations,
} from './invitation.ts'
export { isObject } from './json-object.ts'
export { rejectUnknownPinOptions } from './known-options.ts'
export type {
  ClusterOverview,
  Condition,
  MetricHistory,
  PeerHealthFacts,
  PeerOverview,
  PeerWork,
  RoutingStatus,
  ScrubStatus,
  WriteCapacity,
} from './overview.ts'
export {
  type Alert,
  type GcKey,
  type IpfsId,
  type Metric,
  PEER_ROLES,
  type PeerInfo,
  type PeerRole,
  type PingValue,
  type RepoStat,
} from './peer.ts'
export { findPeer, hasPeerIdForm, type NamedPeer, namedPeerText, peerIdsIn, peerLabels } from './peer-names.ts'
export type { PeerNetwork } from './peer-network.ts'
export type {
  PeerStatus,
  PinsetDifference,
  PinsetDivergence,
  QuorumStatus,
  StateAge,
  SyncStatus,
} from './peer-status.ts'
export {
  type CidText,
  defaultPinOptions,
  depthOfMode,
  isAllocatedTo,
  isEverywhere,
  type MultiaddrText,
  modeOfDepth,
  type PeerId,
  PIN_MODES,
  PIN_TYPE_NAMES,
  type Pin,
  type PinDepth,
  type PinMode,
  type PinOptions,
  PinType,
  pinOf,
  pinTypeOf,
  revivePin,
  type SizedPin,
  type StringifiedPin,
  type UnixNanos,
} from './pin.ts'
export type { PinEdit, PinSelection } from './pin-edit.ts'
export {
  isIncompleteVersion,
  isPublished,
  isRecord,
  isReservedKey,
  kindOf,
  PinKey,
  type PinMarks,
  pinMarks,
  publishedMark,
  publishedUntil,
  RECORD_KINDS,
  rulesOf,
  withOwnCid,
  withoutSearchMark,
  wordsOf,
} from './pin-kinds.ts'
export { pinHasName, pinHasText, pinNamesOf, withNamedPins, withoutNamedPins } from './pin-names.ts'
export { PIN_SORTS, type PinSort, pinOrders } from './pin-orders.ts'
export { type PinTexts, pinReader } from './pin-reader.ts'
export { storedPinJson } from './pin-writer.ts'
export type { Pinset, PinsetPoint, PinsetView, PinWrite, StateJournal, StateListener } from './pinset.ts'
export type {
  AddedOutput,
  AddOptions,
  AddSource,
  AllocationRequest,
  Allocator,
  Block,
  BlockPutOptions,
  BlockRef,
  ConnectOptions,
  Consensus,
  DagLink,
  DecidePin,
  FileMetadata,
  GcOptions,
  HoldNode,
  Informer,
  IpfsConnector,
  ListOptions,
  Monitor,
  PeerAddresses,
  PinCallOptions,
  PinCriteria,
  PinListOptions,
  PinLocalOptions,
  PinOwner,
  PinProgress,
  PinTracker,
  ReadBack,
  ReadBackOptions,
  ReadPass,
  ReplicaSource,
  ResolvedName,
  ResolveNameOptions,
  ResolveOptions,
  ResumableRead,
  ScanOptions,
  StateChange,
  StateReader,
  UnpinOptions,
  UploadPart,
  WriteOptions,
} from './ports.ts'
export { privacyOf } from './privacy.ts'
export { PINSET_BACKUP, PUBLIC_BACKUPS } from './public-backups.ts'
export type { BlockRun, PullRequest, ReadAhead, ReadAheadBuffer } from './pull.ts'
export { successorOf, withSuccessor } from './replacement.ts'
export {
  isUnderReplicated,
  PEER_STATES,
  type PeerState,
  type ReplicaCount,
  type ReplicaHealth,
  type Replication,
} from './replicas.ts'
export { isEarlierWrite, type Replica, replicaOf, replicasIn, replicationOf } from './replication.ts'
export {
  holdsOnlyObjects,
  ownPinOf,
  type PinViews,
  pinViews,
  requestersOf,
  withoutRequesters,
  withRequesters,
} from './requested-pin.ts'
export type { AccountLog, Row, RowRange, Rows, RowWrite } from './rows.ts'
export type {
  AbortOptions,
  ChangeOptions,
  Clock,
  LogFields,
  Logger,
  LogLevels,
  Random,
  Requester,
  Startable,
  Timer,
  Tracing,
} from './runtime.ts'
export type { DialFailure, ProviderSearch, SearchReport } from './search.ts'
export { finderOf } from './search-text.ts'
export {
  COMPOSITE_STATUSES,
  type GlobalPinInfo,
  IpfsPinStatus,
  matchesFilter,
  type PeerPinStatus,
  type PinInfo,
  STATUS_NAMES,
  type StatusFilter,
  TrackerStatus,
} from './status.ts'
export { formatExpiry, formatTime, isUnsetTime, millisOf, nanosOf, parseTime, parseTypedTime } from './time.ts'
export { jsonReplacer, withToJson } from './to-json.ts'
export { normalized } from './unicode.ts'
export type { VerifyOptions } from './verify.ts'
