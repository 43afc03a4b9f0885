import type { Progress } from './progress.ts'
import type { Leadership, RaftState } from './state.ts'
import type { NodeId } from './types.ts'

/** So many times the requests that may be unanswered are remembered, so that late answers are still understood. */
const REMEMBERED_WINDOWS = 4

export function heartbeat(state: RaftState, peer: Progress): void {
  state.send({ type: 'heartbeat', id: state.newId(), from: state.id, to: peer.id, term: state.term })
}

export function sendTimeoutNow(state: RaftState, to: NodeId): number {
  const id = state.newId()
  state.send({ type: 'timeout-now', id, from: state.id, to, term: state.term })
  state.trace('takeover asked', { to, term: state.term })
  return id
}

/** Sends what the peer lacks and its window has room for: entries, the commit index, or a snapshot. */
export function replicate(state: RaftState, leadership: Leadership, peer: Progress): void {
  if (peer.isWaiting) return
  // A peer that has lost its log is let in by a request for entries, and takes no snapshot before. So it is first sent
  // the end of the log, which is always there.
  if (!peer.counts) peer.next = state.log.lastIndex + 1
  while (peer.hasRoom(state.config.inflightMax) && needsAppend(state, leadership, peer)) {
    if (peer.next - 1 < state.log.baseIndex || isShorterWay(state, peer)) {
      requestSnapshot(state, peer)
      return
    }
    sendAppend(state, peer)
  }
}

/** A peer that has nothing at all gets the snapshot, even if all entries are still here: that is less to send. */
const isShorterWay = ({ snapshotIndex }: RaftState, { next, match }: Progress): boolean =>
  next === 1 && match === 0 && snapshotIndex > 0

function needsAppend({ log }: RaftState, { announced }: Leadership, peer: Progress): boolean {
  // A removed peer gets nothing after the entry that removes it (docs/go/raft.md#rules).
  const last = peer.removedAt ?? log.lastIndex
  if (peer.state === 'probe') return peer.match < last || peer.commitAcked < Math.min(log.commit, last)
  if (peer.next <= last) return true
  // If entries are on their way, the next request with entries will carry the commit index.
  return peer.waiting === 0 && peer.commitAcked < Math.min(Math.max(announced, peer.announced), peer.match, last)
}

function sendAppend(state: RaftState, peer: Progress): void {
  const { log, config } = state
  const prevIndex = peer.next - 1
  const room = peer.removedAt === undefined ? config.appendEntriesMax : peer.removedAt - prevIndex
  const entries = log.slice(peer.next, Math.min(config.appendEntriesMax, Math.max(room, 0)), config.appendBytesMax)
  const id = state.newId()
  const lastIndex = prevIndex + entries.length
  // A removed peer is told of no commit beyond its removal. It would wait for entries that it never gets.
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
    ...(admission && { admits: { ...admission, group: state.group.inForce } }),
  })
}

/**
 * Asks the node to send a snapshot, but not to a peer that is away or was removed: it would be read from disk for
 * nothing.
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
    group: state.group.toldForCertain,
  })
  state.trace('snapshot requested', { peer: peer.id, next: peer.next, base: state.log.baseIndex })
}
