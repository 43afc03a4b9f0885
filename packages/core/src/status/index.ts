/** Reports on pins, peers and the cluster. */

export { StatusService } from './service.ts'
export { conditionAskedBy } from './tally.ts'
