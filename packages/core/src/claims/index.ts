/** What should be stored: the use cases of claims, and the store of plain pins. */

export { restorePins } from './bulk/restore.ts'
export { type DefaultsDeps, ReplicationDefaults } from './defaults/service.ts'
export { ReplicationSetting } from './defaults/setting.ts'
export type { Line, StoredBackup } from './endings/index.ts'
export { isPastForMajority } from './expiry/expiry.ts'
export { claimHandlers } from './handlers.ts'
export { planAllocation } from './pin.ts'
export { PinService, type PinsDeps } from './service.ts'
export { PartPins } from './shards/part-pins.ts'
