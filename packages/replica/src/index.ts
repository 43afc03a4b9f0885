/**
 * A part of `@cluster/core`: what one peer stores. Core builds it in three steps: `createCapacity` for free space,
 * `createStorage` for the blocks and the pin tracker, and `createUndo` for the history.
 */

export { checkRepository, recordRepository } from './adoption/repository.ts'
export type { Orphans } from './adoption/store.ts'
export type { ReplicaChecker } from './blocks/check/checker.ts'
export type { BlockReader, Pulling } from './blocks/read/reader.ts'
export type { Receipt, Vacancies } from './blocks/send/destination-set.ts'
export type { MemoryShare } from './blocks/send/memory.ts'
export type { BlockSender } from './blocks/send/sender.ts'
export type { Transfer } from './blocks/send/transfer.ts'
export type { BlockStore } from './blocks/store/store.ts'
export { Ballast, type DiskSpace, diskSpaceOf, releaseBallastToOpen } from './capacity/ballast.ts'
export type { Capacity } from './capacity/capacity.ts'
export { Reclaimer } from './capacity/reclaimer.ts'
export {
  defaultReserve,
  isFull,
  type Space,
  type SpaceDeps,
  spaceOf,
} from './capacity/space.ts'
export type { SpaceReport } from './capacity/space-report.ts'
export { FolderDisk, type StateDisk } from './capacity/state-disk.ts'
export { roomOf } from './capacity/usable.ts'
export { createCapacity, type ReplicaCapacity } from './create-capacity.ts'
export { createStorage, type ReplicaStorage } from './create-storage.ts'
export { createUndo, type Undo } from './create-undo.ts'
export { formerPin, type StoredEntry } from './history/entry.ts'
export { migrateTrash } from './history/former-trash.ts'
export { type GracePeriod, isStartedBy } from './history/grace-periods.ts'
export { type AutoGcState, History, storedEntries } from './history/history.ts'
export {
  type HistoryStores,
  levelHistoryStores,
  memoryHistoryStores,
  type TemporaryStore,
} from './history/stores.ts'
export type {
  Hold,
  HoldReason,
  HoldSource,
  Holds,
  ListOptions,
  LookUpOptions,
} from './holds.ts'
export { type ReplicaStores, replicaStoresIn } from './stores.ts'
export { defaultTrackerConfig, type TrackerConfig } from './tracker/config.ts'
export type { ControlledTracker } from './tracker/controlled-tracker.ts'
export type { PinNeeds, Retention, UnpinOptions } from './tracker/deps.ts'
export { confirms, hadReplica, isDamaged, isPin, Ledger } from './tracker/ledger.ts'
export { LevelLedger } from './tracker/level-ledger.ts'
export { MemoryLedger } from './tracker/memory-ledger.ts'
export { NO_ACCOUNT } from './tracker/operation.ts'
export type { StatePinTracker } from './tracker/pin-tracker.ts'
export type { Outcome } from './tracker/run.ts'
export { trackerConfigOf, trackerSection } from './tracker/section.ts'
export type { Throttle } from './tracker/throttle.ts'
export { TracedPins } from './tracker/traced-pins.ts'
