import { Progress } from './progress.ts'
import { isQuorum, quorumIndex } from './quorum.ts'
import { ReadIndex } from './read-index.ts'
import { heartbeat, replicate, sendTimeoutNow } from './replication.ts'
import type { Leadership, RaftState } from './state.ts'
import { stepDown } from './step-down.ts'
import type { Index, NodeId } from './types.ts'
import { EntryType } from './types.ts'

/**
 * The leader resends entries after this many election timeouts without a response. This is only a fallback, since the
 * transport normally reports a lost request much sooner.
 */
const RESEND_ELECTIONS = 2
/** Stop notifying a removed peer of its removal after this many election timeouts without a response. */
const REMOVED_ELECTIONS = 4
/** For this many election timeouts, a non-voter counts as new. */
const NEW_PEER_ELECTIONS = 3

export function becomeLeader(state: RaftState): void {
  const { log } = state
  const leadership: Leadership = {
    peers: new Map(),
    reads: new ReadIndex(),
    firstIndex: log.lastIndex + 1,
    ticks: 0,
    announced: 0,
    transfer: undefined,
  }
  state.role = { name: 'leader', leadership }
  state.leader = state.id
  state.lastLedTerm = state.term
  state.isLeaderMissing = false
  state.trace('became leader', { term: state.term, lastIndex: log.lastIndex, commit: log.commit })
  syncPeers(state, leadership)
  const name = state.group.toPropose(state.config.random, undefined)
  appendOwn(state, leadership, { type: EntryType.noop, data: name ?? new Uint8Array(0) })
  for (const peer of leadership.peers.values()) heartbeat(state, peer)
}

/** Appends an entry in the current term. A configuration takes effect immediately (dissertation 4.1). */
export function appendOwn(
  state: RaftState,
  leadership: Leadership,
  entry: Pick<Parameters<RaftState['appendEntry']>[0], 'type' | 'data' | 'configuration'>,
): Index {
  const index = state.log.lastIndex + 1
  state.appendEntry({ ...entry, index, term: state.term })
  if (entry.type === EntryType.configuration) {
    syncPeers(state, leadership)
    // With fewer voters the quorum is smaller, so more entries may be committed already.
    advanceCommit(state, leadership)
  }
  return index
}

/**
 * Updates the leader's per-peer progress after a configuration change. A new member is probed from the end of the log.
 * A removed member keeps receiving entries up to the one that removes it.
 */
function syncPeers(state: RaftState, { peers }: Leadership): void {
  const { membership, log } = state
  for (const { id } of membership.latest.servers) {
    if (id === state.id) continue
    const known = peers.get(id)
    if (known === undefined) peers.set(id, new Progress(id, log.lastIndex + 1))
    else known.removedAt = undefined
  }
  for (const peer of peers.values()) {
    if (!membership.contains(peer.id)) peer.removedAt ??= membership.latestIndex
  }
}

export function tickLeader(state: RaftState, leadership: Leadership): void {
  const { electionTicks, heartbeatTicks, leaseTicks } = state.config
  for (const peer of leadership.peers.values()) peer.tick(electionTicks * RESEND_ELECTIONS)
  if (state.isDiskStuck) {
    handOver(state, leadership, 'disk write stalled')
    return
  }
  const isActive = (id: NodeId) => {
    const peer = leadership.peers.get(id)
    return id === state.id || peer === undefined || (peer.counts && peer.silentTicks < leaseTicks)
  }
  // CheckQuorum: without recent contact with a quorum, another leader may have been elected (dissertation 6.2).
  if (!isQuorum(state.membership.voters, isActive)) {
    stepDown(state, state.term, undefined, 'lost quorum')
    return
  }
  dropRemovedPeers(state, leadership)
  tickTransfer(state, leadership)
  announce(state, leadership)
  leadership.ticks++
  if (leadership.ticks % electionTicks === 0) maybeAssignGroupId(state, leadership)
  for (const peer of leadership.peers.values()) {
    // Resend the commit index periodically: a follower may have restarted unnoticed and lost it.
    if (leadership.ticks % electionTicks === 0) peer.commitAcked = 0
    if (leadership.ticks % heartbeatTicks !== 0) continue
    peer.paused = false
    if (needsHeartbeat(state, peer)) heartbeat(state, peer)
  }
}

/**
 * A non-voter neither starts elections nor counts towards the lease, so it gets a heartbeat only after some time
 * without a response (docs/internals/raft.md#heartbeats). A new one gets all heartbeats, since its promotion may be
 * waiting for a response.
 */
function needsHeartbeat({ membership, config }: RaftState, { id, ticks, silentTicks }: Progress): boolean {
  const { electionTicks, nonVoterSilenceTicks = 0 } = config
  return membership.mayLead(id) || ticks < NEW_PEER_ELECTIONS * electionTicks || silentTicks >= nonVoterSilenceTicks
}

/**
 * Assigns an ID to a group that was created before group IDs existed. The leader first waits until every member has
 * reported whether it already knows an ID.
 */
function maybeAssignGroupId(state: RaftState, leadership: Leadership): void {
  const others = state.membership.latest.servers.flatMap(({ id }) =>
    id === state.id ? [] : [leadership.peers.get(id)],
  )
  const data = state.group.toPropose(
    state.config.random,
    others.map((peer) => peer?.group),
  )
  if (data !== undefined) appendOwn(state, leadership, { type: EntryType.noop, data })
}

/**
 * Schedules a message with the commit index for all followers, or only for the follower `to`. If there are no entries
 * to send, that message is an empty append request.
 */
export function announce({ log }: RaftState, leadership: Leadership, to?: NodeId): void {
  const target = to === undefined ? leadership : leadership.peers.get(to)
  if (target !== undefined) target.announced = log.commit
}

function dropRemovedPeers(state: RaftState, { peers }: Leadership): void {
  const timeoutTicks = state.config.electionTicks * REMOVED_ELECTIONS
  for (const peer of peers.values()) {
    const { removedAt } = peer
    if (removedAt === undefined || removedAt > state.log.commit) continue
    const isToldAll = peer.commitAcked >= removedAt || !peer.counts
    if (!isToldAll && peer.silentTicks < timeoutTicks) continue
    peers.delete(peer.id)
    state.trace('removed peer dropped', { peer: peer.id, removedAt, isToldAll })
  }
}

function tickTransfer(state: RaftState, leadership: Leadership): void {
  const { transfer } = leadership
  if (transfer !== undefined && ++transfer.ageTicks >= state.config.electionTicks) {
    abortTransfer(state, leadership, 'timed out')
  }
}

export function abortTransfer(state: RaftState, leadership: Leadership, reason: string): void {
  const { transfer } = leadership
  if (transfer === undefined) return
  leadership.transfer = undefined
  state.trace('transfer aborted', { to: transfer.to, reason })
  state.refuse(transfer.context, 'PROPOSAL_DROPPED')
}

/** Only current-term entries are committed by counting replicas; earlier ones commit indirectly (paper 5.4.2). */
export function advanceCommit(state: RaftState, leadership: Leadership): void {
  const { log, membership } = state
  const matchOf = (id: NodeId) => (id === state.id ? log.persisted : (leadership.peers.get(id)?.match ?? 0))
  const index = quorumIndex(membership.voters, matchOf)
  if (index <= log.commit || log.termAt(index) !== state.term) return
  state.commitTo(index)
  if (membership.latestIndex <= log.commit && !membership.isVoter(state.id)) stepDownAfterRemoval(state, leadership)
}

/** A removed leader keeps leading until its removal commits, then transfers leadership (dissertation 4.2.2). */
function stepDownAfterRemoval(state: RaftState, leadership: Leadership): void {
  announce(state, leadership)
  for (const peer of leadership.peers.values()) replicate(state, leadership, peer)
  handOver(state, leadership, 'not a voter any more')
}

/** Steps down and sends TimeoutNow to the best follower, so that the group need not wait for an election timeout. */
function handOver(state: RaftState, leadership: Leadership, reason: string): void {
  const successor = bestSuccessor(state, leadership)
  if (successor !== undefined) sendTimeoutNow(state, successor)
  stepDown(state, state.term, undefined, reason)
}

/** The reachable voter with the highest match index, other than this server. */
export function bestSuccessor(state: RaftState, leadership: Leadership): NodeId | undefined {
  let best: Progress | undefined
  for (const id of state.membership.voters) {
    const peer = leadership.peers.get(id)
    if (peer === undefined || !peer.counts || peer.silentTicks >= state.config.leaseTicks) continue
    if (best === undefined || peer.match > best.match) best = peer
  }
  return best?.id
}

/** Sends TimeoutNow as soon as the transfer target has caught up. */
function continueTransfer(state: RaftState, { transfer, peers }: Leadership): void {
  if (transfer === undefined || transfer.sentId !== undefined) return
  if (peers.get(transfer.to)?.match !== state.log.lastIndex) return
  transfer.sentId = sendTimeoutNow(state, transfer.to)
}

/**
 * Confirms pending linearizable reads (ReadIndex, dissertation 6.4). A read may proceed once a quorum has acknowledged
 * a request sent after the read arrived, which proves that this server was still the leader.
 */
function continueReads(state: RaftState, { reads, peers, firstIndex }: Leadership): void {
  const confirm = () => {
    const { round } = reads
    if (round === undefined) return
    const isConfirmed = (id: NodeId) => {
      const peer = peers.get(id)
      return id === state.id || (peer?.counts === true && peer.ackedId >= round.id)
    }
    if (!isQuorum(state.membership.voters, isConfirmed)) return
    for (const context of round.contexts) state.outbox.read({ context, index: round.index })
    reads.finishRound()
  }
  confirm()
  // Do not start confirming leadership for pending reads until an entry of this term is committed. Until then, the
  // leader's commit index may be stale.
  if (reads.round !== undefined || !reads.isWaiting || state.log.commit < firstIndex) return
  reads.startRound(state.newId(), state.log.commit)
  if (!state.membership.isSoleVoter(state.id)) {
    for (const peer of peers.values()) if (state.membership.isVoter(peer.id)) heartbeat(state, peer)
  }
  confirm()
}

/** Sends each peer one message with everything that is new since the core last produced an output. */
export function flushLeader(state: RaftState, leadership: Leadership): void {
  for (const peer of leadership.peers.values()) replicate(state, leadership, peer)
  continueTransfer(state, leadership)
  continueReads(state, leadership)
}
