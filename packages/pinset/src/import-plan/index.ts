/**
 * Decides which changes bring the pins of another source into a pinset, as `ipfs-cluster-ctl pin import` does. It reads
 * and writes nothing itself, and loads nothing of the store.
 */

export { mergedOptions, newOptionsOf } from './merge.ts'
export { changesOf, type MirrorPlan, type MirrorSource, type PlannedPin, planMirror } from './mirror-plan.ts'
export { digestOf, type Observer, Progress, skipReason, type Tally, THE_SOURCE, unsupportedReason } from './progress.ts'
export type { Read, ReadPin } from './read.ts'
export { comparable } from './requested-pins.ts'
