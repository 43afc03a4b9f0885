import type { RaftState } from './state.ts'
import type { AppendRequest, Entry, Heartbeat, Index, SnapshotRequest } from './types.ts'
import { EntryType } from './types.ts'

/**
 * Checks whether a leader that is missing from the local configuration belongs to this group. That leader may have
 * joined while this server was offline, or may lead another group that still lists this server. Normally the group IDs
 * are compared. A Go leader sends no group ID, so this server makes it resend a committed entry and compares that entry
 * with the local copy. Two groups can have the same indexes and terms, but not the same entry contents.
 */
export function isOfThisGroup(state: RaftState, message: AppendRequest | Heartbeat | SnapshotRequest): boolean {
  const isShared = state.group.isShared(message.group)
  if (isShared !== undefined) return isShared
  if (state.leader === message.from) return true
  if (message.type !== 'append') return false
  const compared = message.entries.filter((entry) => entry.index <= certainTo(state) && isDistinctive(entry))
  return compared.length > 0 && compared.every((entry) => isSame(state.log.at(entry.index), entry))
}

/**
 * Returns the index of a committed entry that the leader should resend. This is used to verify a leader that is not in
 * the local configuration: if the resent entry equals the local one, the leader belongs to this group. Returns
 * undefined if this check is unnecessary or impossible, or if the message already contains a committed entry.
 */
export function entryToCompare(state: RaftState, message: AppendRequest): Index | undefined {
  const { membership, log, group, leader } = state
  if (!state.knowsMembers || membership.knows(message.from) || leader === message.from) return undefined
  if (message.term < state.term || state.hearsFromLeader || group.isShared(message.group) !== undefined)
    return undefined
  if (message.entries.some(({ index }) => index <= certainTo(state))) return undefined
  for (let index = certainTo(state); index > log.baseIndex; index--) {
    const entry = log.at(index)
    if (entry !== undefined && isDistinctive(entry)) return index
  }
  return undefined
}

/**
 * The index of the last log entry that can no longer change. This is at least 1: all initial peers write the same first
 * entry, so that entry is final even before it is committed.
 */
const certainTo = ({ log }: RaftState): Index => Math.max(log.commit, 1)

/** Whether an entry can distinguish two groups. The noops that start each term look the same in every group. */
const isDistinctive = ({ type }: Entry): boolean => type !== EntryType.noop

function isSame(ours: Entry | undefined, theirs: Entry): boolean {
  if (ours === undefined || ours.term !== theirs.term || ours.type !== theirs.type) return false
  const servers = theirs.configuration?.servers ?? []
  const known = ours.configuration?.servers ?? []
  if (servers.length !== known.length || !servers.every(({ id }) => known.some((server) => server.id === id)))
    return false
  return ours.data.length === theirs.data.length && ours.data.every((byte, i) => byte === theirs.data[i])
}
