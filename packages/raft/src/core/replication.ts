import type { Progress } from './progress.ts'
import type { Leadership, RaftState } from './state.ts'
import type { NodeId } from './types.ts'

/**
 * For each peer, the leader remembers up to `REMEMBERED_WINDOWS * inflightMax` requests that it has sent. This lets it
 * match a late response to its request.
 */
const REMEMBERED_WINDOWS = 4

export function heartbeat(state: RaftState, peer: Progress): void {
  state.send({ type: 'heartbeat', id: state.newId(), from: state.id, to: peer.id, term: state.term })
}

export function sendTimeoutNow(state: RaftState, to: NodeId): number {
  const id = state.newId()
  state.send({ type: 'timeout-now', id, from: state.id, to, term: state.term })
  state.trace('timeout-now sent', { to, term: state.term })
  return id
}

/** Sends the peer what it lacks, within its in-flight window: entries, the commit index, or a snapshot. */
export function replicate(state: RaftState, leadership: Leadership, peer: Progress): void {
  if (peer.isWaiting) return
  // A peer that lost its log accepts no snapshot until an append request has admitted it back into the group. So send
  // an append first. Start that append at the end of the leader's log, because earlier entries may have been compacted.
  if (!peer.counts) peer.next = state.log.lastIndex + 1
  while (peer.hasRoom(state.config.inflightMax) && needsAppend(state, leadership, peer)) {
    if (peer.next - 1 < state.log.baseIndex || isSnapshotCheaper(state, peer)) {
      requestSnapshot(state, peer)
      return
    }
    sendAppend(state, peer)
  }
}

/**
 * Whether to send a snapshot instead of entries. A peer with an empty log gets the snapshot even if no entries were
 * compacted, because the snapshot is smaller than the log.
 */
const isSnapshotCheaper = ({ snapshotIndex }: RaftState, { next, match }: Progress): boolean =>
  next === 1 && match === 0 && snapshotIndex > 0

function needsAppend({ log }: RaftState, { announced }: Leadership, peer: Progress): boolean {
  // A removed peer gets nothing after the entry that removes it (docs/internals/go/raft.md#rules).
  const last = peer.removedAt ?? log.lastIndex
  if (peer.state === 'probe') return peer.match < last || peer.commitAcked < Math.min(log.commit, last)
  if (peer.next <= last) return true
  // Send an empty append for the commit index only if no append is in flight. Otherwise the next append with entries
  // will carry the index.
  return peer.waiting === 0 && peer.commitAcked < Math.min(Math.max(announced, peer.announced), peer.match, last)
}

function sendAppend(state: RaftState, peer: Progress): void {
  const { log, config } = state
  const prevIndex = peer.next - 1
  const room = peer.removedAt === undefined ? config.appendEntriesMax : peer.removedAt - prevIndex
  const entries = log.slice(peer.next, Math.min(config.appendEntriesMax, Math.max(room, 0)), config.appendBytesMax)
  const id = state.newId()
  const lastIndex = prevIndex + entries.length
  // For a removed peer, cap the commit index at its removal entry. Otherwise the peer would wait for entries that it
  // never receives.
  const commit = Math.min(log.commit, peer.removedAt ?? log.commit)
  peer.record(
    { id, prevIndex, lastIndex, commit, matchThen: peer.match, ageTicks: 0, expired: false },
    config.inflightMax * REMEMBERED_WINDOWS,
  )
  const { admission } = peer
  state.send({
    type: 'append',
    id,
    from: state.id,
    to: peer.id,
    term: state.term,
    prevIndex,
    prevTerm: log.termAt(prevIndex) ?? 0,
    entries,
    commit,
    ...(admission && { admits: { ...admission, group: state.group.committed } }),
  })
}

/**
 * Tells the node to send a snapshot to the peer. Does nothing if the peer is unreachable or was removed, so that the
 * snapshot is not read from disk needlessly.
 */
function requestSnapshot(state: RaftState, peer: Progress): void {
  if (peer.removedAt !== undefined || !peer.heard || peer.silentTicks >= state.config.leaseTicks) {
    peer.paused = true
    return
  }
  peer.awaitSnapshot(state.newId())
  state.outbox.sendSnapshot({
    to: peer.id,
    id: peer.snapshotId,
    term: state.term,
    group: state.group.forSnapshots,
  })
  state.trace('snapshot requested', { peer: peer.id, next: peer.next, base: state.log.baseIndex })
}
