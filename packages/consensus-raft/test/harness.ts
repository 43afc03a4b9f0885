/** What the tests of other packages take from this one. It is neither built nor published. */
export { withTraces } from '../src/log/traces.ts'
export {
  decodeLogStatus,
  encodeLogStatus,
  type LogStatusHandler,
  type RequestLogStatus,
} from '../src/membership/log-status.ts'
export { openRaftSession } from '../src/session/session.ts'
export { contactTarget, expectMembership } from '../src/start/join.ts'
export { cidOf, PEERS, pinEntry, unpinEntry } from './commands.ts'
export { Group } from './session/group.ts'
