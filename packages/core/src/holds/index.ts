/** Why this peer may not delete content, and the two ways in which it does (docs/internals/content.md#holds). */

export { AutoGc } from './auto-gc.ts'
export { type CollectDeps, collectBlocks } from './collect.ts'
export { Downloads, downloadHolds } from './downloads.ts'
export { type ExplainHoldsDeps, explainHolds } from './explain.ts'
export { lostPins } from './lost-pins.ts'
export { type PinHoldsDeps, pinHolds } from './pin-holds.ts'
export { HoldRegistry } from './registry.ts'
export { UnconfirmedPins, wholeShards } from './unconfirmed.ts'
export { hasContentToHandOver, ReplicaRetention } from './unpin.ts'
