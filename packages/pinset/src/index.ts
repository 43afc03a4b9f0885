/**
 * The pin store of a cluster peer: durable, ordered by CID, and independent of the consensus provider.
 *
 * @example
 * ```ts
 * import { pinOf } from '@cluster/interface'
 * import { levelStores, PinStore, pinWrite } from '@cluster/pinset'
 * import { silentLogger, systemClock } from '@cluster/runtime'
 *
 * const store = await PinStore.open({ stores: levelStores(process.env.FOLDER), clock: systemClock, logger: silentLogger })
 * const index = store.appliedIndex() + 1
 * await store.commit([pinWrite({ type: 'pin', pin: pinOf('bafkqabtimvwgy3yk', { name: 'greeting' }) }, index)], index)
 * console.log((await store.get('bafkqabtimvwgy3yk'))?.name) // greeting
 * await store.close()
 * ```
 */

export { backupText, pinsOfBackup } from './backup-text.ts'
export { ChangeFeed, type ChangeFeedDeps } from './change-feed.ts'
export { fingerprintOf } from './cid-fingerprint.ts'
export { CidSet } from './cid-set.ts'
export { exportPins, importPins } from './export-import.ts'
export { damageIn, damageInOpen } from './level/damage.ts'
export { LevelBatch } from './level-batch.ts'
export { lastApplied, levelStores, openIfIntact } from './level-stores.ts'
export { memoryStores } from './memory-stores.ts'
export { releasePages, withOwnPages } from './own-pages.ts'
export { hasNeeds, inPlaceOf, isPart, isUpToDate, type Needs, needsOf, versionOf, withNeeds } from './part-needs.ts'
export { computeDigest, readMeta } from './pin-level.ts'
export { decodePinRecord, encodePinRecord, keyOfRecord } from './pin-record.ts'
export { type LoadedStore, PinStore, type PinStoreOptions } from './pin-store.ts'
export { accountLineOf, type PinOverrides, type PinTextOptions, PinTextReader } from './pin-text.ts'
export { pinWrite } from './pin-write.ts'
export { type Difference, differencesOf, differingKeys } from './pinset-difference.ts'
export { ALL_ROWS, rowRecord, splitRowRecord } from './rows.ts'
export { stateHash } from './state-hash.ts'
export type { Level, StateStores } from './stores.ts'
export { WriteBuffer } from './write-buffer.ts'
