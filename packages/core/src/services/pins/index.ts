/** Reads and changes of the pinset. */

export type { AccountEdit, AccountRestore, AccountSteps, AccountUndo, StepOptions } from './bulk/account-steps.ts'
export { withEdit } from './bulk/edit-pin.ts'
export { expiryConflict, REMOVED_HERE } from './bulk/merge.ts'
export type { Plan, Step } from './bulk/plan.ts'
export { orWithOneReplica } from './bulk/restore-pin.ts'
export { isPastForMajority } from './expiry/expiry.ts'
export { assertIsContent, planAllocation } from './pin.ts'
export { PinService, type PinsDeps } from './service.ts'
export { PartPins } from './shards/part-pins.ts'
