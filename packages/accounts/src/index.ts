/**
 * The accounts, tokens, pin requests and quotas of a cluster, as a deterministic state machine over ordered rows.
 *
 * @example
 * ```ts
 * import { applyCommand, Transaction } from '@cluster/accounts'
 *
 * const tx = new Transaction({ rows: new Map(), getSync: () => undefined })
 * applyCommand(tx, 1, { type: 'account', account: { name: 'alice', createdAt: Date.now(), quota: { pins: 10 } } })
 * console.log(tx.tables.account('alice')?.quota.pins) // 10
 * ```
 */

export { applyCommand } from './apply.ts'
export { accountLines, type BackupLine, hasSecret, linesOfWrites, parseBackupLine, restoreCommandOf } from './backup.ts'
export { higher, writeOwnPin } from './combine.ts'
export {
  ACCOUNTS_VERSION,
  type Command,
  type CommandOf,
  dataFormatFor,
  encodeSwitchRequest,
  type Outcome,
  parseCommand,
  parseSwitchRequest,
  type Refusal,
  type SwitchRequest,
  versionOf,
} from './commands.ts'
export { outdatedByNext, outdatedByUpload, replacedBy, versionsOf } from './displaced.ts'
export { entryOwners, meetsCondition, writeRefusal } from './entry-commands.ts'
export { subjectOfKey } from './keys.ts'
export { listBuckets, listObjects, listParts, listUploads } from './listings.ts'
export { ifSameVersions, ifUnchanged, preconditionOf } from './preconditions.ts'
export { formerPrivateContent, type PrivateContent, privateContent } from './private-content.ts'
export { queryRequests, type StoredPage } from './query.ts'
export { bytesFreedBy } from './quota.ts'
export {
  ACCOUNT_NAME,
  type AccountRecord,
  type Entry,
  type EntryOf,
  type Former,
  hasContent,
  isCurrent,
  isListed,
  isPending,
  isPrivate,
  isReadable,
  isUnreleased,
  isWorthKeeping,
  type RequestRecord,
  type StoredAccount,
  type StoredEntry,
  type StoredRequest,
  TIME_MAX,
  TOKEN_DEPTH_MAX,
  type TokenRecord,
} from './records.ts'
export { differingOptions } from './request-commands.ts'
export { weightOf } from './request-store.ts'
export {
  expiredRequests,
  namesWithHistory,
  ownerNames,
  pendingRequests,
  requestsByCid,
  scanAccounts,
  scanEntries,
  scanHistory,
  scanNamedPins,
  scanNames,
  scanRequests,
  scanRequestsAndEntries,
  scanTemporaryTokens,
  scanTokens,
} from './scans.ts'
export { likelyBases, openComparisons, possibleBases } from './shares.ts'
export { bucketId, contentlessRecord, ENTRY_SCHEME, nameOfEntry, occupantOf } from './slots.ts'
export { withoutStaleCredit } from './stale-credit.ts'
export { type Need, type StoredUsage, Tables } from './tables.ts'
export { needsWrapper, targetOf } from './target.ts'
export { type PinUpdate, type StateSource, Transaction } from './transaction.ts'
export { adminVersionCids, mayBeAdminVersion, versionNames } from './versions.ts'
