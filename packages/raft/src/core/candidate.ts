import { becomeLeader } from './leader.ts'
import { voteResult } from './quorum.ts'
import type { Campaign, RaftState } from './state.ts'
import { stepDown } from './step-down.ts'
import type { NodeId, TimeoutNow, VoteRequest, VoteResponse } from './types.ts'

/** A follower whose connection to the leader closed asks for pre-votes after a random time of at most so many ticks. */
const HASTE_TICKS_MAX = 2

/**
 * After so many election timeouts without a leader, this server votes for candidates that it does not know: new members
 * may have joined while it was away.
 */
const STRANGER_ELECTIONS = 4

/** More would make a collision rarer, but would sooner take the terms beyond the reach of a server that is away. */
const TERM_SPREAD = 1_000

/** One tick of a server that does not lead. */
export function tickElection(state: RaftState): void {
  state.ticksSinceLeader++
  state.electionTicks++
  // The only voter need not wait for votes. But if it hears a leader, its log is old, and there are other voters now.
  if (state.membership.isSoleVoter(state.id) && state.mayCampaign && !state.hearsFromLeader) {
    if (state.role.name !== 'candidate') campaign(state, false)
    return
  }
  if (state.electionTicks < state.electionTimeout) return
  state.resetElectionTimer()
  if (state.leader !== undefined) state.trace('leader is silent', { leader: state.leader, term: state.term })
  state.leader = undefined
  if (state.mayCampaign) askForPreVotes(state)
  else state.role = { name: 'follower' }
}

/**
 * The connection to the leader closed, so most likely its process has ended. Without a leader this server can give
 * votes.
 */
export function onLeaderDisconnected(state: RaftState): void {
  state.trace('leader disconnected', { leader: state.leader, term: state.term })
  state.leader = undefined
  state.ticksSinceLeader = Math.max(state.ticksSinceLeader, state.config.electionTicks)
  state.isLeaderMissing = true
  if (!state.mayCampaign) return
  state.resetElectionTimer()
  state.electionTimeout = Math.min(state.electionTimeout, 1 + Math.floor(state.config.random() * HASTE_TICKS_MAX))
}

/**
 * Asks whether a majority would vote for this server, before it raises its term (dissertation 9.6). So a server that
 * was cut off does not end the term of the leader when it comes back.
 */
function askForPreVotes(state: RaftState): void {
  const asked: Campaign = { term: state.term + 1, votes: new Map(), asked: new Map(), isTransfer: false }
  state.role = { name: 'pre-candidate', campaign: asked }
  state.trace('became pre-candidate', { term: asked.term, lastIndex: state.log.lastIndex })
  asked.votes.set(state.id, true)
  requestVotes(state, asked, 'pre-vote')
  countVotes(state)
}

/** Stands for election (paper 5.2). Its own vote counts when it is on disk: `onTermPersisted`. */
export function campaign(state: RaftState, isTransfer: boolean): void {
  state.saveTerm(state.term + 1 + termsToSkip(state), state.id)
  const asked: Campaign = { term: state.term, votes: new Map(), asked: new Map(), isTransfer }
  state.role = { name: 'candidate', campaign: asked }
  state.leader = undefined
  // Not the short timeout: voters write their votes to disk first, which can take long.
  state.resetElectionTimer(false)
  state.trace('became candidate', { term: state.term, lastIndex: state.log.lastIndex, isTransfer })
  requestVotes(state, asked, 'vote')
}

/**
 * The disk may be a restored copy, and the next terms may have been used since it was made. Different entries would
 * then have the same index and term, and pass for equal. So a random number of terms is skipped, unless this process
 * has seen a leader in the current term (docs/raft.md#two-histories).
 */
function termsToSkip({ config, term, lastLedTerm }: RaftState): number {
  const { termSpread = TERM_SPREAD } = config
  return term === lastLedTerm || termSpread === 1 ? 0 : Math.floor(config.random() * termSpread)
}

function requestVotes(state: RaftState, asked: Campaign, type: VoteRequest['type']): void {
  const { lastIndex, lastTerm } = state.log
  const { term, isTransfer: leadershipTransfer } = asked
  for (const to of state.membership.voters) {
    if (to === state.id) continue
    const id = state.newId()
    asked.asked.set(to, id)
    const request: VoteRequest = { type, id, from: state.id, to, term, lastIndex, lastTerm, leadershipTransfer }
    // Not before the term is on disk. After a crash this server would ask in the same term again, with another log, and
    // could count votes that were given to the first one.
    if (type === 'vote') state.sendAfterPersist(request)
    else state.send(request)
  }
}

/** The own vote is on disk. */
export function onTermPersisted(state: RaftState): void {
  const { role } = state
  if (role.name !== 'candidate' || role.campaign.votes.has(state.id)) return
  role.campaign.votes.set(state.id, true)
  countVotes(state)
}

export function onVoteResponse(state: RaftState, message: VoteResponse): void {
  const { role } = state
  const wanted = message.type === 'vote-response' ? 'candidate' : 'pre-candidate'
  const proposed = role.name === 'pre-candidate' ? role.campaign.term : state.term
  // A granted pre-vote echoes the proposed term, which no server has yet. It may arrive after the campaign has ended.
  const isEcho = message.type === 'pre-vote-response' && message.granted
  if (!isEcho && message.term > proposed && state.membership.contains(message.from)) {
    stepDown(state, message.term, undefined, 'vote answered in a higher term')
    return
  }
  if (role.name !== wanted || !('campaign' in role)) return
  if (role.campaign.asked.get(message.from) !== message.id) return
  role.campaign.votes.set(message.from, message.granted && message.term === role.campaign.term)
  countVotes(state)
}

/** A peer that cannot be reached counts as a refusal, as in hashicorp/raft. */
export function onVoteUnreachable(state: RaftState, peer: NodeId, id: number): void {
  const { role } = state
  if (!('campaign' in role) || role.campaign.asked.get(peer) !== id || role.campaign.votes.has(peer)) return
  role.campaign.votes.set(peer, false)
  countVotes(state)
}

function countVotes(state: RaftState): void {
  const { role } = state
  if (!('campaign' in role)) return
  const result = voteResult(state.membership.voters, role.campaign.votes)
  if (result === 'lost') stepDown(state, state.term, undefined, `${role.name} lost`)
  if (result !== 'won') return
  if (role.name === 'pre-candidate') campaign(state, false)
  else becomeLeader(state)
}

/** The leader asks this server to take over, which then stands at once, without a pre-vote (dissertation 3.10). */
export function onTimeoutNow(state: RaftState, message: TimeoutNow): void {
  const { id, from: to } = message
  const accepted = state.leader === message.from && state.role.name === 'follower' && state.mayCampaign
  if (accepted) campaign(state, true)
  else state.trace('takeover refused', { from: message.from, leader: state.leader })
  state.answer({ type: 'timeout-now-response', id, from: state.id, to, term: state.term }, 'term')
}

type Verdict = { readonly granted: boolean; readonly reason?: string }

/** Raft paper 5.4.1, with the rules that hashicorp/raft adds (docs/go/raft.md#rules). */
export function onVoteRequest(state: RaftState, message: VoteRequest): void {
  const isPreVote = message.type === 'pre-vote'
  const { granted, reason } = judge(state, message)
  const { id, from: to } = message
  const text = isPreVote ? 'pre-vote' : 'vote'
  state.trace(granted ? `${text} granted` : `${text} refused`, { to, term: message.term, reason })
  if (isPreVote) {
    // The candidate is likely to win, so this server waits with an election of its own. If both ask at the same moment,
    // they could split the votes: the one with the greater id gives way.
    if (granted && state.isHastened) state.resetElectionTimer()
    if (granted && state.role.name === 'pre-candidate' && to < state.id) {
      stepDown(state, state.term, undefined, 'gave way')
    }
    const term = granted ? message.term : state.term
    state.send({ type: 'pre-vote-response', id, from: state.id, to, term, granted })
    return
  }
  state.answer(
    { type: 'vote-response', id, from: state.id, to, term: state.term, granted },
    granted ? 'persist' : 'term',
  )
}

/**
 * Whether a candidate that is no member by this log may be one all the same. It may have joined while this server was
 * away. If this server refused it, there could be no majority for ever (docs/raft.md#changes-of-the-peerset). So it
 * gets the vote if there was no leader for long, and its log is ahead. Where the group has a name, it also has to tell
 * the name: it could belong to another group that still lists this server.
 */
function mayKnowMore(state: RaftState, message: VoteRequest): boolean {
  const { log, config } = state
  const isAhead =
    message.lastTerm > log.lastTerm || (message.lastTerm === log.lastTerm && message.lastIndex > log.lastIndex)
  const isSilent = state.ticksSinceLeader >= config.electionTicks * STRANGER_ELECTIONS
  const isOurs = state.group.isShared(message.group) ?? !state.group.inForce
  return isOurs && isAhead && isSilent && !state.isBeyondReach(message.term)
}

function judge(state: RaftState, message: VoteRequest): Verdict {
  const { membership } = state
  const isPreVote = message.type === 'pre-vote'
  const candidate = message.from
  const isTransfer = message.leadershipTransfer && !isPreVote
  if (state.hearsFromLeader && state.leader !== candidate && !isTransfer) {
    return { granted: false, reason: 'hears from leader' }
  }
  if (state.memory !== 'whole') return { granted: false, reason: 'may have promised otherwise' }
  if (!membership.contains(candidate) && !mayKnowMore(state, message)) return { granted: false, reason: 'not a member' }
  if (message.term < state.term) return { granted: false, reason: 'old term' }
  if (!isPreVote && message.term > state.term) stepDown(state, message.term, undefined, 'vote asked in a higher term')
  const votedInTerm = message.term === state.term ? state.vote : undefined
  if (!isPreVote && votedInTerm === candidate) return { granted: true }
  if (!isPreVote && votedInTerm !== undefined) return { granted: false, reason: 'voted already' }
  if (!state.log.isNotAheadOf(message.lastIndex, message.lastTerm)) return { granted: false, reason: 'older log' }
  // Even if this log is as short. This or the other disk may have been put back to an earlier copy.
  if (message.lastIndex < state.heardCommit) return { granted: false, reason: 'lacks what is committed' }
  if (!isPreVote) {
    state.saveTerm(message.term, candidate)
    stepDown(state, message.term, undefined, 'voted')
    state.resetElectionTimer()
  }
  return { granted: true }
}
