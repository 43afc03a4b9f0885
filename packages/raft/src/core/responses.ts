import { abortTransfer, advanceCommit } from './leader.ts'
import type { Leadership, RaftState } from './state.ts'
import { stepDown } from './step-down.ts'
import type { AppendResponse, HeartbeatResponse, NodeId, SnapshotResponse } from './types.ts'

type PeerResponse = AppendResponse | HeartbeatResponse | SnapshotResponse

/** Handles a follower's response on the leader. */
export function onPeerResponse(state: RaftState, message: PeerResponse): void {
  if (message.term > state.term) {
    // Only members can depose the leader. A removed peer may have raised its term in failed elections.
    if (state.membership.contains(message.from)) stepDown(state, message.term, undefined, 'higher term in response')
    return
  }
  if (state.role.name !== 'leader') return
  const { leadership } = state.role
  if (message.term < state.term) {
    // A server that does not follow this leader yet rejects snapshots, and its rejection carries an older term. Process
    // that response anyway, so that the leader stops waiting for it.
    if (message.type === 'snapshot-response') onSnapshotResponse(state, leadership, message)
    return
  }
  const peer = leadership.peers.get(message.from)
  if (peer === undefined) return
  const isLate = peer.recordResponse(message.id)
  peer.group = message.group
  if ('blank' in message && message.blank !== undefined) {
    if (!isLate) peer.forget(message.blank, state.log.lastIndex)
    return
  }
  if ('isReturning' in message && !isLate) peer.isReturning = message.isReturning === true
  switch (message.type) {
    case 'heartbeat-response':
      peer.paused = false
      return
    case 'append-response':
      onAppendResponse(state, leadership, message)
      return
    case 'snapshot-response':
      onSnapshotResponse(state, leadership, message)
  }
}

function onAppendResponse(state: RaftState, leadership: Leadership, message: AppendResponse): void {
  const peer = leadership.peers.get(message.from)
  const sent = peer?.takeSent(message.id)
  if (peer === undefined || sent === undefined) return
  peer.endReadmission()
  if (message.success) {
    if (peer.succeeded(sent)) advanceCommit(state, leadership)
    return
  }
  if (sent.expired) return
  if (message.noRetryBackoff && sent.prevIndex <= sent.matchThen) {
    state.trace('peer lost acknowledged entries', {
      peer: peer.id,
      had: sent.matchThen,
      has: message.lastIndex,
    })
    peer.forget(undefined, message.lastIndex)
    return
  }
  if (message.noRetryBackoff) {
    peer.conflicted(sent, message.lastIndex, state.log.baseIndex + 1)
    state.trace('append conflicted', { peer: peer.id, prevIndex: sent.prevIndex, peerLast: message.lastIndex })
    return
  }
  peer.lost()
}

function onSnapshotResponse(state: RaftState, leadership: Leadership, message: SnapshotResponse): void {
  const peer = leadership.peers.get(message.from)
  if (peer === undefined || peer.state !== 'snapshot' || peer.snapshotId !== message.id) return
  state.trace('snapshot response', { peer: peer.id, index: message.index, success: message.success })
  if (!message.success) {
    peer.lost()
    return
  }
  peer.match = Math.max(peer.match, Math.min(message.index, state.log.lastIndex))
  peer.commitAcked = Math.max(peer.commitAcked, peer.match)
  peer.probeFrom(peer.match + 1)
  advanceCommit(state, leadership)
}

export function onUnreachable(state: RaftState, leadership: Leadership, to: NodeId, id: number): void {
  if (leadership.transfer?.sentId === id) abortTransfer(state, leadership, 'unreachable')
  const peer = leadership.peers.get(to)
  if (peer === undefined) return
  peer.lostContact()
  if (peer.state === 'snapshot') {
    if (peer.snapshotId === id) peer.lost()
    return
  }
  const sent = peer.takeSent(id)
  if (sent !== undefined && !sent.expired) peer.lost()
}
