/** What the tests of other packages take from this one. It is neither built nor published. */
export { lacking } from '../src/rpc/fallbacks.ts'
export type { WantedRun } from '../src/rpc/pull.ts'
export { completeFake } from './support/connector.ts'
export { amongMembers, trackerPolicy } from './support/policy.ts'
