import {
  onLeaderDisconnected,
  onTermPersisted,
  onTimeoutNow,
  onVoteRequest,
  onVoteResponse,
  onVoteUnreachable,
  tickElection,
} from './candidate.ts'
import { onAppend, onHeartbeat, onSnapshot } from './follower.ts'
import { invariant } from './invariants.ts'
import { advanceCommit, announce, flushLeader, tickLeader } from './leader.ts'
import type { RaftLog } from './log.ts'
import { isWellFormed } from './message-check.ts'
import { readmitPeers } from './readmission.ts'
import { changeMembers, propose, read, transfer } from './requests.ts'
import { onPeerResponse, onUnreachable } from './responses.ts'
import { isResponse, RaftState } from './state.ts'
import type {
  Index,
  Message,
  PeerProgress,
  RaftCoreConfig,
  RaftInitialState,
  RaftInput,
  RaftOutput,
  RaftStatus,
  RefusalCode,
  SnapshotMeta,
} from './types.ts'

/**
 * The Raft algorithm for one server, as a deterministic state machine without clock, disk or network. The same inputs
 * and random numbers yield the same outputs (types.ts). Throws `RaftInvariantError` on a safety violation, and must not
 * be used afterwards.
 */
export class RaftCore {
  readonly #state: RaftState

  constructor(config: RaftCoreConfig, initial: RaftInitialState) {
    this.#state = new RaftState(config, initial)
  }

  step(input: RaftInput): void {
    const state = this.#state
    switch (input.type) {
      case 'tick':
        onTick(state)
        break
      case 'announce':
        if (state.role.name === 'leader') announce(state, state.role.leadership, input.to)
        break
      case 'message':
        onMessage(state, input.message)
        break
      case 'unreachable':
        if (state.role.name === 'leader') onUnreachable(state, state.role.leadership, input.to, input.id)
        else onVoteUnreachable(state, input.to, input.id)
        break
      case 'disconnected':
        if (state.role.name === 'leader') state.role.leadership.peers.get(input.peer)?.lostContact()
        else if (state.role.name === 'follower' && state.leader === input.peer) onLeaderDisconnected(state)
        break
      case 'compact':
        compact(state, input.meta, input.keepEntries)
        break
      default: {
        const refusal = onRequest(state, input)
        if (refusal !== undefined) state.refuse(input.context, refusal)
      }
    }
  }

  /** The work resulting from the inputs so far (etcd's `Ready`); undefined if there is none. */
  takeOutput(): RaftOutput | undefined {
    const state = this.#state
    if (state.role.name === 'leader') {
      readmitPeers(state, state.role.leadership)
      flushLeader(state, state.role.leadership)
    }
    return state.outbox.take(state.log, state.softState, state.ticks)
  }

  /** Notifies the core that all its outputs up to sequence number `seq` have been written to disk. */
  persisted(seq: number): void {
    const state = this.#state
    invariant(seq <= state.outbox.seq, 'only emitted outputs are persisted', { seq, last: state.outbox.seq })
    const durable = state.outbox.persisted(seq)
    if (durable === undefined) return
    state.persisted(seq, durable.lastIndex)
    state.durableTerm = Math.max(state.durableTerm, durable.term)
    if (state.role.name === 'leader') advanceCommit(state, state.role.leadership)
    else if (state.durableTerm === state.term) onTermPersisted(state)
  }

  /** The state machine has applied everything up to `index`. */
  applied(index: Index): void {
    this.#state.log.appliedTo(index)
  }

  /**
   * The number of upcoming ticks that will only advance counters. A tick is idle in this sense if this server is a
   * follower and its election timer does not fire.
   */
  get idleTicks(): number {
    const { id, role, leader, membership, electionTicks, electionTimeout } = this.#state
    const follows = role.name === 'follower' && leader !== undefined && !membership.isSoleVoter(id)
    return follows ? Math.max(0, electionTimeout - electionTicks - 1) : 0
  }

  get log(): Pick<RaftLog, 'entriesAfter' | 'termAt'> {
    return this.#state.log
  }

  status(): RaftStatus {
    const state = this.#state
    const { log, membership, role } = state
    return {
      id: state.id,
      group: state.group.committed || undefined,
      memory: state.memory,
      term: state.term,
      role: role.name,
      leader: state.leader,
      lastIndex: log.lastIndex,
      commit: log.commit,
      applied: log.applied,
      snapshotIndex: state.snapshotIndex,
      lastTerm: state.log.lastTerm,
      configuration: membership.latest,
      configurationIndex: membership.latestIndex,
      committedConfiguration: membership.committed,
      progress: progressOf(state),
      tailBytes: log.bytes,
      tailEntries: log.length,
      ticksSinceLeader: state.isLeader ? 0 : state.ticksSinceLeader,
    }
  }
}

function onTick(state: RaftState): void {
  state.ticks++
  if (state.role.name === 'leader') tickLeader(state, state.role.leadership)
  else tickElection(state)
}

type OwnRequest = Extract<RaftInput, { context: number }>

function onRequest(state: RaftState, input: OwnRequest): RefusalCode | undefined {
  switch (input.type) {
    case 'propose':
      return propose(state, input.context, input.data)
    case 'conf-change':
      return changeMembers(state, input.context, input.change)
    case 'read':
      return read(state, input.context)
    case 'transfer':
      return transfer(state, input.context, input.to)
  }
}

function onMessage(state: RaftState, message: Message): void {
  if (message.to !== state.id || message.from === state.id || !isWellFormed(message)) {
    state.trace('malformed message', { type: message.type, from: message.from, to: message.to, term: message.term })
    return
  }
  if (isOfAnotherGroup(state, message)) {
    state.trace('message from another group', { type: message.type, from: message.from, group: message.group })
    return
  }
  if (isResponse(message) && state.membership.knows(message.from)) state.recordGroupId(message.from, message.group)
  switch (message.type) {
    case 'append':
      onAppend(state, message)
      break
    case 'heartbeat':
      onHeartbeat(state, message)
      break
    case 'snapshot':
      onSnapshot(state, message)
      break
    case 'vote':
    case 'pre-vote':
      onVoteRequest(state, message)
      break
    case 'vote-response':
    case 'pre-vote-response':
      onVoteResponse(state, message)
      break
    case 'timeout-now':
      onTimeoutNow(state, message)
      break
    case 'append-response':
    case 'heartbeat-response':
    case 'snapshot-response':
      onPeerResponse(state, message)
      break
    case 'timeout-now-response':
  }
}

function isOfAnotherGroup(state: RaftState, message: Message): boolean {
  const { group } = state
  if (isResponse(message)) return group.isForeignResponse(message.group)
  return group.isShared(message.group) === false && !isLateInitialPeer(state, message)
}

/**
 * Whether the message is a pre-vote request from a founding member that has been offline since bootstrap. That member
 * has no group ID yet. Its request is answered anyway, so that it learns the ID from the response. It cannot win the
 * vote, because its log is too short.
 */
const isLateInitialPeer = ({ membership }: RaftState, message: Message): boolean =>
  message.type === 'pre-vote' && message.group === '' && message.lastIndex <= 1 && membership.contains(message.from)

function compact(state: RaftState, meta: SnapshotMeta, keepEntries: number): void {
  const { log } = state
  if (meta.index <= state.snapshotIndex) return
  invariant(meta.index <= log.applied, 'a snapshot covers only applied entries', {
    index: meta.index,
    applied: log.applied,
  })
  state.snapshotIndex = meta.index
  state.compact(keepEntries)
  state.trace('log compacted', { snapshot: meta.index, base: log.baseIndex, entries: log.length })
}

function progressOf(state: RaftState): readonly PeerProgress[] {
  if (state.role.name !== 'leader') return []
  const { peers } = state.role.leadership
  return state.membership.latest.servers.flatMap(({ id, suffrage }) => {
    const peer = peers.get(id)
    if (peer === undefined) return []
    const { match, next, silentTicks, ackedId } = peer
    return [{ id, suffrage, match, next, state: peer.state, silentTicks, ackedId }]
  })
}
