/**
 * What one peer stores: its pin tracker, blocks, scrubs, free space and undo history.
 *
 * @example
 * ```ts
 * import { pinOf } from '@cluster/interface'
 * import { Ledger, MemoryLedger } from '@cluster/replica'
 *
 * const [ours, theirs] = ['bafkqabtimvwgy3yk', 'bafkqaaa']
 * const ledger = new Ledger(new MemoryLedger())
 * await ledger.pinned(pinOf(ours))
 *
 * const ipfs = { ownerOf: async (cid) => (cid === ours ? 'cluster' : 'user') }
 * console.log(await ledger.ownsPin(ipfs, ours, {})) // true
 * console.log(await ledger.ownsPin(ipfs, theirs, {})) // false
 * ```
 */

export { Adoption } from './adoption/adoption.ts'
export { adoptionStore } from './adoption/folder-store.ts'
export { checkRepository, recordRepository } from './adoption/repository.ts'
export type { AdoptionStore, Orphans } from './adoption/store.ts'
export {
  BlockReader,
  BlockSender,
  BlockStore,
  type Pulling,
  type Receipt,
  ReplicaChecker,
  type Transfer,
  type Vacancies,
  VerifiedBlocks,
  type VerifiedStore,
  verifiedFile,
} from './blocks/index.ts'
export { Ballast, type DiskSpace, diskSpaceOf, releaseBallastToOpen } from './capacity/ballast.ts'
export { Capacity } from './capacity/capacity.ts'
export { LevelSizeStore } from './capacity/level-size-store.ts'
export { type PendingCollection, pendingCollectionFile } from './capacity/pending-collection.ts'
export { Reclaimer } from './capacity/reclaimer.ts'
export type { SizeStore, StoredSize } from './capacity/size-store.ts'
export {
  defaultReserve,
  isFull,
  type MeasureSpaceDeps,
  measureSpace,
  min,
  type Space,
  type SpaceDeps,
  spaceOf,
} from './capacity/space.ts'
export type { SpaceReport } from './capacity/space-report.ts'
export { FolderDisk, type StateDisk, spoolGuard } from './capacity/state-disk.ts'
export { usableBytesOf } from './capacity/usable.ts'
export type { UndoDeps } from './history/deps.ts'
export { formerPin, type StoredEntry } from './history/entry.ts'
export { type GracePeriod, isStartedBy } from './history/grace-periods.ts'
export { type AutoGcState, History, type HistoryDeps } from './history/history.ts'
export { HistoryMaintenance } from './history/maintenance.ts'
export { purgeAll, purgeHere } from './history/purge.ts'
export { completeHistory, formerPins } from './history/queries.ts'
export { removedCids } from './history/removed-cids.ts'
export {
  type HistoryStores,
  levelHistoryStores,
  memoryHistoryStores,
  plansIn,
  type TemporaryStore,
} from './history/stores.ts'
export { historyPage } from './history/sync.ts'
export type { Hold, HoldReason, HoldSource, Holds, ListOptions, LookUpOptions } from './holds.ts'
export { defaultTrackerConfig, type TrackerConfig } from './tracker/config.ts'
export type { ControlledTracker } from './tracker/controlled-tracker.ts'
export type { PinNeeds, Retention, TrackerDeps, UnpinOptions } from './tracker/deps.ts'
export { confirms, hadReplica, isDamaged, isPin, Ledger } from './tracker/ledger.ts'
export type { PinLedger } from './tracker/ledger-store.ts'
export { LevelLedger } from './tracker/level-ledger.ts'
export { MemoryLedger } from './tracker/memory-ledger.ts'
export { NO_ACCOUNT } from './tracker/operation.ts'
export { Operations } from './tracker/operations.ts'
export { StatePinTracker } from './tracker/pin-tracker.ts'
export type { Outcome } from './tracker/run.ts'
export { searchRefusal } from './tracker/search-refusal.ts'
export { trackerConfigOf, trackerSection } from './tracker/section.ts'
export { TracedPins } from './tracker/traced-pins.ts'
