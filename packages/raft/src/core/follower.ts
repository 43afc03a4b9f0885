import { requestsAdmission } from './admission.ts'
import { DivergedLogError } from './invariants.ts'
import { entryBytes } from './log.ts'
import { type RaftState, resetToSnapshot } from './state.ts'
import { stepDown } from './step-down.ts'
import type { AppendRequest, Entry, Heartbeat, Index, NodeId, SnapshotMeta, SnapshotRequest, Term } from './types.ts'
import { entryToCompare, isOfThisGroup } from './unknown-leader.ts'

/**
 * A follower's in-memory log may exceed the leader's limit by this factor. Followers compact at different times, and
 * must not reject entries that the leader has accepted.
 */
const FOLLOWER_TAIL_FACTOR = 2

type FromLeader = AppendRequest | Heartbeat | SnapshotRequest

/** Returns whether the sender is accepted as the leader, and follows it if so. */
function accepts(state: RaftState, message: FromLeader): boolean {
  if (message.term < state.term) return false
  const { membership, leader } = state
  const isMember = !state.knowsMembers || membership.knows(message.from)
  const isOther = leader !== message.from
  // A term has only one leader. If both a member and a non-member claim to be the leader of this term, follow the
  // member.
  const isFirst = !state.isLeader && (leader === undefined || (isMember && !membership.knows(leader)))
  if (message.term === state.term && isOther && !isFirst) {
    state.trace('second leader in this term rejected', { from: message.from, term: message.term, leader })
    return false
  }
  if (!isMember && (state.isImplausibleTerm(message.term) || !isOfThisGroup(state, message))) {
    state.trace('non-member leader rejected', { from: message.from, term: message.term, leader })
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
  if (requestsAdmission(state, message)) return
  const { lastIndex } = state.log
  const success = accepts(state, message)
  const { id, from: to } = message
  const { term, wouldReturn: isReturning } = state
  state.respond({ type: 'heartbeat-response', id, from: state.id, to, term, success, lastIndex, isReturning }, 'term')
}

/**
 * Handles an append request (Raft paper 5.3). As in Go, the response carries the follower's last index from before this
 * request (docs/internals/go/raft.md#rules).
 */
export function onAppend(state: RaftState, message: AppendRequest): void {
  if (requestsAdmission(state, message)) return
  const { id, from: to } = message
  const header = { type: 'append-response', id, from: state.id, to } as const
  const compared = entryToCompare(state, message)
  if (compared !== undefined) {
    const conflict = { success: false, lastIndex: compared - 1, noRetryBackoff: true }
    state.respond({ ...header, term: message.term, ...conflict }, 'term')
    return
  }
  const { lastIndex } = state.log
  const verdict = accepts(state, message) ? appendFromLeader(state, message) : 'refused'
  const success = verdict === 'success'
  const noRetryBackoff = verdict === 'conflict'
  const isReturning = success ? state.isReturning : state.wouldReturn
  const rest = { term: state.term, success, lastIndex, noRetryBackoff, isReturning }
  state.respond({ ...header, ...rest }, success ? 'persist' : 'term')
}

function appendFromLeader(state: RaftState, message: AppendRequest): 'success' | 'conflict' | 'refused' {
  if (!state.log.matches(message.prevIndex, message.prevTerm)) {
    if (state.log.termAt(message.prevIndex) !== undefined) checkDivergence(state, message.prevIndex, message.prevTerm)
    return 'conflict'
  }
  if (isFull(state, message.entries)) {
    state.trace('append rejected: log full', { entries: state.log.length, bytes: state.log.bytes })
    return 'refused'
  }
  appendMissing(state, message.entries)
  state.heardCommit = Math.max(state.heardCommit, message.commit)
  // Commit only the prefix that this message proved to match. Later entries may be left over from an older term.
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
  // Report the log as full only if compaction can free space by dropping committed entries. A log full of uncommitted
  // entries must accept further appends: nothing would ever commit otherwise, and the group would deadlock.
  return isOver && state.compactionPoint(log.commit, config.tailEntriesMax) > log.baseIndex
}

/**
 * Appends the entries that the log lacks. The log is truncated only on a conflict, because a delayed message with
 * entries that already exist must not shorten it.
 */
function appendMissing(state: RaftState, entries: readonly Entry[]): void {
  for (const entry of entries) {
    if (state.log.matches(entry.index, entry.term)) continue
    if (entry.index <= state.log.lastIndex) truncate(state, entry.index, entry.term)
    state.appendEntry(entry)
  }
}

/**
 * Throws if the leader's log conflicts with a locally committed entry. A leader has every committed entry, so such a
 * conflict means that the two logs have diverged.
 */
function checkDivergence({ log, leader = '', term: currentTerm }: RaftState, index: Index, termOfLeader: Term): void {
  const { commit } = log
  if (index > commit) return
  throw new DivergedLogError(index, leader, { commit, termHere: log.termAt(index), termOfLeader, currentTerm })
}

function truncate(state: RaftState, index: Index, term: Term): void {
  const { log, membership, outbox, group } = state
  checkDivergence(state, index, term)
  state.trace('log truncated', { from: index, last: log.lastIndex })
  log.truncateFrom(index)
  outbox.truncateFrom(index)
  group.truncateFrom(index)
  if (membership.truncateFrom(index)) state.trace('configuration reverted', { index: membership.latestIndex })
}

/**
 * Throws if a leader sends a snapshot to a server that is the sole voter according to its own log. This happens when
 * the server's disk was restored from a backup made before the other servers joined. Any entries that the server has
 * committed alone since then exist in no other log. Installing the snapshot would discard those entries, and there is
 * no way to check whether the snapshot contains them.
 */
function checkSoleVoterDivergence(state: RaftState, meta: SnapshotMeta): void {
  const { log, membership, id, leader = '', term } = state
  // Skip this check for a server that is catching up after losing its log. That server may be replaying old entries
  // from a time when it was the sole voter.
  if (!membership.isSoleVoter(id) || log.commit === 0 || state.isReturning) return
  throw new DivergedLogError(log.commit, leader, { commit: log.commit, snapshot: meta.index, currentTerm: term })
}

/**
 * Handles a snapshot from the leader. The snapshot's data is already on disk. The snapshot is not installed if the
 * local log already has all the entries that the snapshot covers (Raft paper 7).
 */
export function onSnapshot(state: RaftState, message: SnapshotRequest): void {
  const { meta, id, from: to } = message
  const success = state.memory !== 'blank' && accepts(state, message)
  const after = success ? 'persist' : 'term'
  if (success && meta.index > state.log.commit) {
    if (state.log.termAt(meta.index) === meta.term) {
      state.commitTo(meta.index)
    } else {
      checkSoleVoterDivergence(state, meta)
      resetToSnapshot(state, meta, message.group)
      state.trace('snapshot accepted', { index: meta.index, term: meta.term })
    }
  }
  state.respond(
    { type: 'snapshot-response', id, from: state.id, to, term: state.term, success, index: meta.index },
    after,
  )
}
