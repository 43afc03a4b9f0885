import { isQuorum } from '../core/quorum.ts'
import type { NodeId, Server } from '../core/types.ts'

/** Which members of a group without a leader still have the log. */
export interface LogAvailability {
  /** Voters that have the log, as far as they have said so. */
  readonly withLog: readonly NodeId[]
  /** Voters that have not said anything: each may have more of the log than the others. */
  readonly silent: readonly NodeId[]
  /** Members that have lost the log. */
  readonly lost: readonly NodeId[]
  /** Too many voters have lost their log: there is no majority that could let them in, even if all other voters come back. */
  readonly needsDecision: boolean
}

/** `hasLog` gives undefined for a server that has not answered. */
export function logAvailabilityOf(
  members: readonly Server[],
  hasLog: (id: NodeId) => boolean | undefined,
): LogAvailability {
  const voters = members.flatMap(({ id, suffrage }) => (suffrage === 'voter' ? [id] : []))
  return {
    withLog: voters.filter((id) => hasLog(id) === true),
    silent: voters.filter((id) => hasLog(id) === undefined),
    lost: members.flatMap(({ id }) => (hasLog(id) === false ? [id] : [])),
    needsDecision: voters.length > 0 && !isQuorum(voters, (id) => hasLog(id) !== false),
  }
}
