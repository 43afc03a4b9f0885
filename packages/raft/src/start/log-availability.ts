import { isQuorum } from '../core/quorum.ts'
import type { NodeId, Server } from '../core/types.ts'

/** Which members of a group without a leader still have the log. */
export interface LogAvailability {
  /** Voters that report having the log. */
  readonly withLog: readonly NodeId[]
  /** Voters that have not replied. Any of them may have a longer log than the others. */
  readonly silent: readonly NodeId[]
  /** Members that have lost the log. */
  readonly lost: readonly NodeId[]
  /**
   * Whether an operator must intervene: the voters that may still have the log cannot form a quorum, even if all of
   * them come back, so no leader can readmit the voters that lost it.
   */
  readonly needsDecision: boolean
}

/**
 * Sorts a group's members by whether they still have the log. `hasLog` returns undefined for a server that has not
 * replied.
 */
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
