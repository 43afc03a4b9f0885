import type { NodeId, Server } from '../core/types.ts'

/**
 * What a server tells others of its log.
 * - `none`: it has none, and knows of no group that it was in.
 * - `lost`: it has none, or not all of it, but a group lists it: it waits to get it back.
 * - `founding`: the founding entry and nothing else. No leader has ever written anything here.
 * - `member`: a log.
 */
export interface LogStatus {
  readonly log: 'none' | 'lost' | 'founding' | 'member'
  /** The identity of the group, where that is known. */
  readonly group: string | undefined
  /** The members of the group. Without a log, the members of the group to be founded; empty if the server will found none. */
  readonly members: readonly Server[]
  /** The log was founded by this process: nothing in it is older than that. */
  readonly isNew: boolean
}

/**
 * Which of two answers of a server counts, for a process without a log. That is the later one, with one exception: if
 * the server had no log before, and has founded one since, it still counts as one without. This process was there all
 * the time, and can have forgotten nothing of that log.
 */
export const newerLogStatus = (before: LogStatus | undefined, now: LogStatus): LogStatus =>
  before?.log === 'none' && now.isNew ? before : now

export const lists = ({ members }: LogStatus, server: NodeId): boolean => members.some(({ id }) => id === server)
