import type { NodeId, Server } from '../core/types.ts'

/**
 * The state of a server's log, as reported to other servers.
 * - `none`: no log, and no known earlier membership.
 * - `lost`: the log is missing or incomplete, but a group lists the server, which is waiting to recover it.
 * - `founding`: only the bootstrap entry; no leader has written to this log yet.
 * - `member`: a regular log.
 */
export interface LogStatus {
  readonly log: 'none' | 'lost' | 'founding' | 'member'
  /** The group ID, if known. */
  readonly group: string | undefined
  /**
   * The members of the server's group. A server without a log reports the initial peerset that it plans to bootstrap
   * with, or an empty list if it will not bootstrap.
   */
  readonly members: readonly Server[]
  /** The log was bootstrapped by the running process, so it holds nothing from an earlier run. */
  readonly isNew: boolean
  /** Whether the server knows a leader. Undefined if it does not say. */
  readonly hasLeader?: boolean | undefined
  /** The group was bootstrapped without an operator's request, by a server that found no log. */
  readonly startedEmpty?: boolean | undefined
}

/**
 * Chooses between two log statuses received from the same remote server. This is used while the local server has no
 * log. Normally the later status wins. But if the remote server first reported no log and has bootstrapped since, its
 * earlier status is kept. The local process was already running when the remote log was created, so the local server
 * cannot have lost any entries of that log. That exception ends once a group that lists `self` has had a leader, which
 * can admit the local server even if it may not bootstrap.
 */
export const newerLogStatus = (self: NodeId, before: LogStatus | undefined, now: LogStatus): LogStatus =>
  before?.log === 'none' && now.isNew && !(now.log === 'member' && lists(now, self)) ? before : now

export const lists = ({ members }: LogStatus, server: NodeId): boolean => members.some(({ id }) => id === server)
