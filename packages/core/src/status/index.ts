/** Reports on pins, peers and the cluster. */

export { untilKnown } from './first-sync.ts'
export { StatusService } from './service.ts'
export { conditionAskedBy } from './tally.ts'
