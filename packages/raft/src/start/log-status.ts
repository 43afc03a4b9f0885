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
  /** The group's members. Without a log, the planned initial peerset; empty if the server will not bootstrap. */
  readonly members: readonly Server[]
  /** The log was bootstrapped by the running process, so it holds nothing from an earlier run. */
  readonly isNew: boolean
}

/**
 * Picks which of a server's two replies a process without a log should use. The later one wins, unless the server had
 * no log and has bootstrapped since. It then still counts as having none: this process was running throughout, so it
 * cannot have lost any part of that log.
 */
export const newerLogStatus = (before: LogStatus | undefined, now: LogStatus): LogStatus =>
  before?.log === 'none' && now.isNew ? before : now

export const lists = ({ members }: LogStatus, server: NodeId): boolean => members.some(({ id }) => id === server)
