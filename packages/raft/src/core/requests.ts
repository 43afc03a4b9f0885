import { appendOwn, bestSuccessor } from './leader.ts'
import { entryBytes } from './log.ts'
import { changeConfiguration } from './membership.ts'
import type { Progress } from './progress.ts'
import type { RaftState } from './state.ts'
import type { ConfChange, Entry, Index, NodeId, RefusalCode } from './types.ts'
import { EntryType } from './types.ts'

// Handlers for local requests. Each returns a refusal code if it rejects the request, which then has no effect.

/** Appends all items as entries, or none of them. */
export function propose(state: RaftState, context: number, data: readonly Uint8Array[]): RefusalCode | undefined {
  if (state.role.name !== 'leader') return 'NOT_LEADER'
  const { leadership } = state.role
  if (leadership.transfer !== undefined) return 'TRANSFER_IN_PROGRESS'
  if (data.length === 0) return 'PROPOSAL_DROPPED'
  const payloads = data.map((bytes) => ({ data: bytes }))
  if (!hasRoom(state, payloads)) {
    // The log is full, and only a snapshot can free space. A stalled disk would never complete that snapshot, so test
    // the disk by saving the unchanged term and vote. If this write hangs, the leader steps down.
    state.saveTerm(state.term, state.vote)
    return 'LOG_FULL'
  }
  const first = state.log.lastIndex + 1
  for (const payload of payloads) appendOwn(state, leadership, { type: EntryType.command, ...payload })
  return proposed(state, context, first, state.log.lastIndex)
}

type Payload = Pick<Entry, 'data' | 'configuration'>

function hasRoom({ log, config }: RaftState, payloads: readonly Payload[]): boolean {
  if (log.length + payloads.length > config.tailEntriesMax) return false
  return payloads.reduce((bytes, payload) => bytes + entryBytes(payload), log.bytes) <= config.tailBytesMax
}

function proposed(state: RaftState, context: number, first: Index, last: Index): undefined {
  state.outbox.propose({ context, term: state.term, first, last })
}

/**
 * Appends a membership change. Only one change may be pending at a time, and the leader must first have committed an
 * entry in its current term. Otherwise two leaders could each commit a change, yielding configurations with disjoint
 * quorums (Ongaro's 2015 correction to dissertation 4.1).
 */
export function changeMembers(state: RaftState, context: number, change: ConfChange): RefusalCode | undefined {
  if (state.role.name !== 'leader') return 'NOT_LEADER'
  const { leadership } = state.role
  const { log, membership } = state
  if (leadership.transfer !== undefined) return 'TRANSFER_IN_PROGRESS'
  if (membership.latestIndex > log.commit || log.commit < leadership.firstIndex) {
    return 'CONF_CHANGE_PENDING'
  }
  const peer = leadership.peers.get(change.id)
  // Refuse to promote a peer that is not ready. Otherwise the peer could vote before it has recovered all the entries
  // that it once acknowledged.
  if (change.type === 'add-voter' && peer && !(peer.mayVote && knowsOwnMembership(state, peer)))
    return 'CONF_CHANGE_PENDING'
  const configuration = changeConfiguration(membership.latest, change)
  if (typeof configuration === 'string') return configuration
  const payload = { data: new Uint8Array(0), configuration }
  if (!hasRoom(state, [payload])) return 'LOG_FULL'
  const index = appendOwn(state, leadership, { type: EntryType.configuration, ...payload })
  return proposed(state, context, index, index)
}

/**
 * Whether the peer knows that it is a member. If a peer was removed and re-added, it may have received the entry that
 * removes it, but not yet the one that re-adds it. Such a peer would discard its log.
 */
const knowsOwnMembership = ({ membership }: RaftState, peer: Progress): boolean =>
  !membership.contains(peer.id) || peer.match >= membership.latestIndex

export function read(state: RaftState, context: number): RefusalCode | undefined {
  if (state.role.name !== 'leader') return 'NOT_LEADER'
  return state.role.leadership.reads.add(context) ? undefined : 'PROPOSAL_DROPPED'
}

/**
 * Transfers leadership (dissertation 3.10). Proposals are rejected until the target takes over or an election timeout
 * passes.
 */
export function transfer(state: RaftState, context: number, to: NodeId | undefined): RefusalCode | undefined {
  if (state.role.name !== 'leader') return 'NOT_LEADER'
  const { leadership } = state.role
  if (leadership.transfer !== undefined) return 'TRANSFER_IN_PROGRESS'
  const successor = to ?? bestSuccessor(state, leadership)
  if (successor === undefined || successor === state.id || !state.membership.isVoter(successor)) {
    return 'UNKNOWN_SERVER'
  }
  leadership.transfer = { context, to: successor, ageTicks: 0, sentId: undefined }
  state.trace('transfer started', { to: successor, term: state.term })
  return undefined
}
