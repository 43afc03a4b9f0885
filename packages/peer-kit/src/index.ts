/**
 * A part of `@cluster/core`: what its other parts share. This entry has the consensus policy, the settings and the rules
 * for pins and claims. `./ipfs` has the IPFS port, and `./rpc` the calls between peers.
 */

export { AlertLog } from './alert-log.ts'
export { Cached } from './cached.ts'
export { type CannotStore, cannotStore, cannotStoreReason } from './cannot-store.ts'
export { catchUpBriefly } from './catch-up.ts'
export {
  accountRows,
  type Claim,
  changedOptions,
  claimOf,
  isRequestClaim,
  pinOfRequest,
  type RequestClaim,
  recordOfClaim,
} from './claims/claim.ts'
export { asNewestOfName, holdersOf, ipfsPathOf, resolveName } from './claims/names.ts'
export { assertIsContent, orWithOneReplica } from './claims/rules.ts'
export { keptByMerge, REMOVED_HERE, type Step, stepOf } from './claims/step.ts'
export type {
  AccountRecords,
  AccountRestore,
  Administrator,
  Caller,
  ClaimHandlers,
  ClaimStore,
  OwnedClaims,
  Preparing,
  RequestStore,
  StepOptions,
  Update,
} from './claims/store.ts'
export { DAG_READ_TIMEOUT_MS, linksOf, mayBeTopOnly, nodesAmong, partsOf } from './cluster-dag.ts'
export {
  assertWritable,
  missingCapability,
  type Reads,
  readModifyWrite,
  type WritableDeps,
  type Writes,
} from './consensus.ts'
export { type ConsensusPolicy, policyOf } from './consensus-policy.ts'
export { DUTY_CYCLE, DutyCycle } from './duty-cycle.ts'
export { ExpiringSet } from './expiring-set.ts'
export { isIpfsUnreachable } from './ipfs-unreachable.ts'
export { decodableLinks, linkChunks } from './links.ts'
export { type LivenessDeps, livePeers } from './live-peers.ts'
export {
  logAccountChange,
  logAdminState,
  logBulkChange,
  logPeerRequest,
  logPinned,
  logPurge,
  logUnpinned,
} from './log-lines.ts'
export {
  isLasting,
  laterExpiry,
  mergedPin,
  mergedWithOlder,
  takesFrom,
  withLinkEndOf,
  withLinkOf,
} from './merged-options.ts'
export { listWithVersions, type NamedPinDeps, requestedExpiryOf, showAllNames, showNames } from './named-pins.ts'
export {
  asOperation,
  formatOperation,
  isBulkOperation,
  isCommand,
  newOperation,
  type Operation,
  type OperationDeps,
  operationId,
  parseOperation,
  SINGLE_COMMANDS,
} from './operation.ts'
export {
  alsoRequestedBy,
  asOwnPin,
  editingAccountOf,
  isOnlyRequested,
  isRequested,
  type OwnChange,
  ownChangeOf,
  ownPin,
  ownPins,
  readPin,
  removablePinOf,
  requestedError,
  requestingAccounts,
  withoutOwnPin,
} from './own-pins.ts'
export { pinnedHere } from './pinned-here.ts'
export { POLL_MAX_MS, POLL_WAIT_MS, PolledTasks, type PollOptions } from './polled-tasks.ts'
export { RAW, rootOwnersOf } from './root-owners.ts'
export { decodeDagPb, isDagPb, isRaw, isSizedByRoot, sizeFromRoot } from './root-size.ts'
export {
  catchUpIfNew,
  hasOwnMark,
  isMarked,
  type MarkDeps,
  markedMetadata,
  type Provenance,
  pathSearch,
} from './search-mark.ts'
export {
  type ClusterSettings,
  defaultClusterSettings,
  type IntervalKey,
  IPNS_FOLLOW_INTERVAL_MS,
  LIVE_SETTINGS,
  type LiveSettings,
  type PartSettings,
  replicationFault,
  SCRUB_BYTES_PER_SECOND,
  type ScrubSettings,
  scrubSettingsOf,
} from './settings/cluster.ts'
export { defaultHistorySettings, type HistorySettings } from './settings/history.ts'
export { CLOCK_STEP_MS, isAhead, isPast, now, plausibleTimes } from './time.ts'
