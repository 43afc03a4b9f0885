import { DivergedLogError } from './invariants.ts'
import { entryBytes } from './log.ts'
import { asksToBeLetIn } from './newcomer.ts'
import { entryToCompare, isOfThisGroup } from './outside.ts'
import { type RaftState, resetToSnapshot } from './state.ts'
import { stepDown } from './step-down.ts'
import type { AppendRequest, Entry, Heartbeat, Index, NodeId, SnapshotMeta, SnapshotRequest, Term } from './types.ts'

/**
 * The log of a follower may take so many times the memory that the leader's may take. It can be longer, since the
 * follower takes its snapshots at other times, and it must not refuse what the leader has accepted.
 */
const FOLLOWER_TAIL_FACTOR = 2

type FromLeader = AppendRequest | Heartbeat | SnapshotRequest

/** Whether this server follows the sender from now on, or does so already. */
function accepts(state: RaftState, message: FromLeader): boolean {
  if (message.term < state.term) return false
  const { membership, leader } = state
  const isMember = !state.knowsMembers || membership.knows(message.from)
  const isOther = leader !== message.from
  // Only one leader is elected in a term. If a member and a non-member both claim to lead, the member is followed.
  const isFirst = !state.isLeader && (leader === undefined || (isMember && !membership.knows(leader)))
  if (message.term === state.term && isOther && !isFirst) {
    state.trace('second leader refused', { from: message.from, term: message.term, leader })
    return false
  }
  if (!isMember && (state.isBeyondReach(message.term) || !isOfThisGroup(state, message))) {
    state.trace('leader from outside refused', { from: message.from, term: message.term, leader })
    return false
  }
  follow(state, message.from, message.term)
  return true
}

function follow(state: RaftState, leader: NodeId, term: Term): void {
  if (state.role.name !== 'follower' || term > state.term || state.leader !== leader) {
    stepDown(state, term, leader, 'heard from leader')
  }
  state.lastLedTerm = term
  state.isLeaderMissing = false
  state.ticksSinceLeader = 0
  state.resetElectionTimer()
}

export function onHeartbeat(state: RaftState, message: Heartbeat): void {
  if (asksToBeLetIn(state, message)) return
  const { lastIndex } = state.log
  const success = accepts(state, message)
  const { id, from: to } = message
  const { term, wouldReturn: isReturning } = state
  state.answer({ type: 'heartbeat-response', id, from: state.id, to, term, success, lastIndex, isReturning }, 'term')
}

/** Raft paper 5.3. The answer tells where the log ended before this request, as with Go (docs/go/raft.md#rules). */
export function onAppend(state: RaftState, message: AppendRequest): void {
  if (asksToBeLetIn(state, message)) return
  const { id, from: to } = message
  const answer = { type: 'append-response', id, from: state.id, to } as const
  const compared = entryToCompare(state, message)
  if (compared !== undefined) {
    const conflict = { success: false, lastIndex: compared - 1, noRetryBackoff: true }
    state.answer({ ...answer, term: message.term, ...conflict }, 'term')
    return
  }
  const { lastIndex } = state.log
  const verdict = accepts(state, message) ? appendFromLeader(state, message) : 'refused'
  const success = verdict === 'success'
  const noRetryBackoff = verdict === 'conflict'
  const isReturning = success ? state.isReturning : state.wouldReturn
  const rest = { term: state.term, success, lastIndex, noRetryBackoff, isReturning }
  state.answer({ ...answer, ...rest }, success ? 'persist' : 'term')
}

function appendFromLeader(state: RaftState, message: AppendRequest): 'success' | 'conflict' | 'refused' {
  if (!state.log.matches(message.prevIndex, message.prevTerm)) {
    if (state.log.termAt(message.prevIndex) !== undefined) checkHistory(state, message.prevIndex, message.prevTerm)
    return 'conflict'
  }
  if (isFull(state, message.entries)) {
    state.trace('append refused: log full', { entries: state.log.length, bytes: state.log.bytes })
    return 'refused'
  }
  appendMissing(state, message.entries)
  state.heardCommit = Math.max(state.heardCommit, message.commit)
  // Only as far as this message has shown the logs to be equal. Entries behind that may be left from an older term.
  state.commitTo(Math.min(message.commit, message.prevIndex + message.entries.length))
  return 'success'
}

function isFull(state: RaftState, entries: readonly Entry[]): boolean {
  const { log, config } = state
  const last = entries.at(-1)
  if (last === undefined || last.index <= log.lastIndex) return false
  const bytes = entries.reduce((sum, entry) => sum + entryBytes(entry), 0)
  const isOver =
    log.length + entries.length > config.tailEntriesMax * FOLLOWER_TAIL_FACTOR ||
    log.bytes + bytes > config.tailBytesMax * FOLLOWER_TAIL_FACTOR
  // A refusal only helps if a snapshot can make room, that is if there are committed entries to delete. The others
  // become committed by further entries, so refusing those would never end.
  return isOver && state.compactionPoint(log.commit, config.tailEntriesMax) > log.baseIndex
}

/** Entries that are here already stay, with all that follow: an old message must not shorten the log. */
function appendMissing(state: RaftState, entries: readonly Entry[]): void {
  for (const entry of entries) {
    if (state.log.matches(entry.index, entry.term)) continue
    if (entry.index <= state.log.lastIndex) truncate(state, entry.index, entry.term)
    state.appendEntry(entry)
  }
}

/** A leader of this group has everything that is committed. If it has another entry there, two logs went on separately. */
function checkHistory({ log, leader = '', term: currentTerm }: RaftState, index: Index, termOfLeader: Term): void {
  const { commit } = log
  if (index > commit) return
  throw new DivergedLogError(index, leader, { commit, termHere: log.termAt(index), termOfLeader, currentTerm })
}

function truncate(state: RaftState, index: Index, term: Term): void {
  const { log, membership, outbox, group } = state
  checkHistory(state, index, term)
  state.trace('log truncated', { from: index, last: log.lastIndex })
  log.truncateFrom(index)
  outbox.truncateFrom(index)
  group.truncateFrom(index)
  if (membership.truncateFrom(index)) state.trace('configuration reverted', { index: membership.latestIndex })
}

/**
 * By its log this server is the only voter, but another server leads. So its disk was put back to a copy from before
 * the others joined. The entries that it has committed since then are in no other log. A snapshot would delete them,
 * and cannot be compared with them.
 */
function checkLoneHistory(state: RaftState, meta: SnapshotMeta): void {
  const { log, membership, id, leader = '', term } = state
  // A server that is getting its log again may be at the part from when it was alone.
  if (!membership.isSoleVoter(id) || log.commit === 0 || state.isReturning) return
  throw new DivergedLogError(log.commit, leader, { commit: log.commit, snapshot: meta.index, currentTerm: term })
}

/** The bytes of the snapshot are on disk already. It is not used if the log has everything that it covers (paper 7). */
export function onSnapshot(state: RaftState, message: SnapshotRequest): void {
  const { meta, id, from: to } = message
  const success = state.memory !== 'blank' && accepts(state, message)
  const after = success ? 'persist' : 'term'
  if (success && meta.index > state.log.commit) {
    if (state.log.termAt(meta.index) === meta.term) {
      state.commitTo(meta.index)
    } else {
      checkLoneHistory(state, meta)
      resetToSnapshot(state, meta, message.group)
      state.trace('snapshot accepted', { index: meta.index, term: meta.term })
    }
  }
  state.answer(
    { type: 'snapshot-response', id, from: state.id, to, term: state.term, success, index: meta.index },
    after,
  )
}
