import { isQuorum } from '../core/quorum.ts'
import type { NodeId, Server } from '../core/types.ts'

/** Describes which members still have the Raft log, in a group that currently has no leader. */
export interface LogAvailability {
  /** Members that report having the log. A non-voter's copy may be the only one left. */
  readonly withLog: readonly NodeId[]
  /** Members that have not replied. Any of them may have a longer log than the others. */
  readonly silent: readonly NodeId[]
  /** Members that have lost the log. */
  readonly lost: readonly NodeId[]
  /**
   * Whether an operator must intervene. This is the case if too few voters can still have the log to form a quorum,
   * even counting those that are offline. No leader can then be elected to readmit the voters that lost their log.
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
  const ids = members.map(({ id }) => id)
  return {
    withLog: ids.filter((id) => hasLog(id) === true),
    silent: ids.filter((id) => hasLog(id) === undefined),
    lost: ids.filter((id) => hasLog(id) === false),
    needsDecision: voters.length > 0 && !isQuorum(voters, (id) => hasLog(id) !== false),
  }
}
