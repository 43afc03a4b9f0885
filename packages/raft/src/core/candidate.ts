import { becomeLeader } from './leader.ts'
import { unanimousResult, voteResult } from './quorum.ts'
import type { Campaign, RaftState } from './state.ts'
import { stepDown } from './step-down.ts'
import type { NodeId, TimeoutNow, VoteRequest, VoteResponse } from './types.ts'

/** Maximum random delay, in ticks, between losing the connection to the leader and starting a pre-vote. */
const DISCONNECT_TICKS_MAX = 2

/**
 * After this many election timeouts without a leader, this server also votes for candidates that are missing from its
 * configuration. They may have joined while this server was offline.
 */
const UNKNOWN_CANDIDATE_ELECTIONS = 4

/**
 * In its first election after starting, a server raises its term by a random amount below this bound. With a higher
 * bound, two elections are less likely to pick the same term. However, terms then grow faster, and an offline server
 * reaches the maximum tolerated term difference (`TERMS_MAX`) sooner.
 */
const TERM_SPREAD = 1_000

/** Advances the election timer of a follower or candidate by one tick. */
export function tickElection(state: RaftState): void {
  state.ticksSinceLeader++
  state.electionTicks++
  // A sole voter campaigns immediately, unless it is receiving messages from a leader. Such messages show that its
  // configuration is stale and that other voters exist.
  if (state.membership.isSoleVoter(state.id) && state.mayCampaign && !state.hearsFromLeader) {
    if (state.role.name !== 'candidate') campaign(state, false)
    return
  }
  if (state.electionTicks < state.electionTimeout) return
  state.resetElectionTimer()
  if (state.leader !== undefined) state.trace('leader timed out', { leader: state.leader, term: state.term })
  state.leader = undefined
  if (state.mayCampaign) preCampaign(state)
  else state.role = { name: 'follower' }
}

/**
 * Handles a closed connection to the leader, whose process has probably exited. This server forgets the leader, so that
 * it can grant votes to candidates.
 */
export function onLeaderDisconnected(state: RaftState): void {
  state.trace('leader disconnected', { leader: state.leader, term: state.term })
  state.leader = undefined
  state.ticksSinceLeader = Math.max(state.ticksSinceLeader, state.config.electionTicks)
  state.isLeaderMissing = true
  if (!state.mayCampaign) return
  state.resetElectionTimer()
  state.electionTimeout = Math.min(state.electionTimeout, 1 + Math.floor(state.config.random() * DISCONNECT_TICKS_MAX))
}

/**
 * Pre-vote (dissertation 9.6): checks that a quorum would vote for this server before incrementing the term, so that a
 * partitioned server does not disrupt the leader when it reconnects.
 */
function preCampaign(state: RaftState): void {
  const asked: Campaign = { term: state.term + 1, votes: new Map(), asked: new Map(), isTransfer: false }
  state.role = { name: 'pre-candidate', campaign: asked }
  state.trace('became pre-candidate', { term: asked.term, lastIndex: state.log.lastIndex })
  asked.votes.set(state.id, true)
  requestVotes(state, asked, 'pre-vote')
  countVotes(state)
}

/** Starts an election (paper 5.2). The candidate's own vote counts once it is persisted: see `onTermPersisted`. */
function campaign(state: RaftState, isTransfer: boolean): void {
  state.saveTerm(state.term + 1 + termsToSkip(state), state.id)
  const asked: Campaign = { term: state.term, votes: new Map(), asked: new Map(), isTransfer }
  state.role = { name: 'candidate', campaign: asked }
  state.leader = undefined
  // Use the full timeout: voters must persist their votes before replying, which can be slow.
  state.resetElectionTimer(false)
  state.trace('became candidate', { term: state.term, lastIndex: state.log.lastIndex, isTransfer })
  requestVotes(state, asked, 'vote')
}

/**
 * Returns how many terms a new election skips: a random number, or 0 if this process has seen a leader in the current
 * term. This server's disk may have been restored from an old backup, so the next terms may already have been used.
 * Reusing a term would let different entries share an index and term, and Raft would treat them as identical
 * (docs/internals/raft.md#split-brain).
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
    // Persist the term first. Otherwise, after a crash, this server could campaign in the same term with a different
    // log and count votes from the earlier campaign.
    if (type === 'vote') state.sendAfterPersist(request)
    else state.send(request)
  }
}

/** Counts the candidate's own vote, now that it is persisted. */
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
  // Do not step down for the higher term in a granted pre-vote response, even one that arrives after the campaign has
  // ended. Such a response only echoes the term that this server proposed, which no server has reached yet.
  const isEcho = message.type === 'pre-vote-response' && message.granted
  if (!isEcho && message.term > proposed && state.membership.contains(message.from)) {
    stepDown(state, message.term, undefined, 'higher term in vote response')
    return
  }
  if (role.name !== wanted || !('campaign' in role)) return
  if (role.campaign.asked.get(message.from) !== message.id) return
  role.campaign.votes.set(message.from, message.granted && message.term === role.campaign.term)
  countVotes(state)
}

/** Counts an unreachable peer as having rejected the vote request, as hashicorp/raft does. */
export function onVoteUnreachable(state: RaftState, peer: NodeId, id: number): void {
  const { role } = state
  if (!('campaign' in role) || role.campaign.asked.get(peer) !== id || role.campaign.votes.has(peer)) return
  role.campaign.votes.set(peer, false)
  countVotes(state)
}

function countVotes(state: RaftState): void {
  const { role } = state
  if (!('campaign' in role)) return
  // After a forced recovery, a committed entry may be in the log of one survivor only. That survivor must have a veto.
  const resultOf = state.group.isRecovering ? unanimousResult : voteResult
  const result = resultOf(state.membership.voters, role.campaign.votes)
  if (result === 'lost') stepDown(state, state.term, undefined, `${role.name} lost`)
  if (result !== 'won') return
  if (role.name === 'pre-candidate') campaign(state, false)
  else becomeLeader(state)
}

/** Leadership transfer (dissertation 3.10): at the leader's request, campaign immediately, without a pre-vote. */
export function onTimeoutNow(state: RaftState, message: TimeoutNow): void {
  const { id, from: to } = message
  const accepted = state.leader === message.from && state.role.name === 'follower' && state.mayCampaign
  if (accepted) campaign(state, true)
  else state.trace('timeout-now rejected', { from: message.from, leader: state.leader })
  state.respond({ type: 'timeout-now-response', id, from: state.id, to, term: state.term }, 'term')
}

type Verdict = { readonly granted: boolean; readonly reason?: string }

/**
 * Handles a vote or pre-vote request, following section 5.4.1 of the Raft paper and the rules that hashicorp/raft adds
 * (docs/internals/go/raft.md#rules).
 */
export function onVoteRequest(state: RaftState, message: VoteRequest): void {
  const isPreVote = message.type === 'pre-vote'
  const { granted, reason } = decideVote(state, message)
  const { id, from: to } = message
  const text = isPreVote ? 'pre-vote' : 'vote'
  state.trace(granted ? `${text} granted` : `${text} refused`, { to, term: message.term, reason })
  if (isPreVote) {
    // A candidate that was granted this pre-vote is likely to win, so postpone this server's own election. If both
    // servers are in the pre-vote phase, the one with the greater ID gives up its campaign to avoid a split vote.
    if (granted && state.usesFastTimeout) state.resetElectionTimer()
    if (granted && state.role.name === 'pre-candidate' && to < state.id) {
      stepDown(state, state.term, undefined, 'avoiding split vote')
    }
    const term = granted ? message.term : state.term
    state.send({ type: 'pre-vote-response', id, from: state.id, to, term, granted })
    return
  }
  state.respond(
    { type: 'vote-response', id, from: state.id, to, term: state.term, granted },
    granted ? 'persist' : 'term',
  )
}

/**
 * Whether to vote for a candidate that is missing from the local configuration. The candidate may have joined while
 * this server was offline, and rejecting it could block elections permanently (docs/internals/raft.md#membership-changes). The
 * candidate qualifies if its log is ahead and there has been no leader for a long time. If the group has an ID, the
 * candidate must also present that ID. Otherwise the candidate could belong to another group that still lists this
 * server as a member.
 */
function mayBeNewMember(state: RaftState, message: VoteRequest): boolean {
  const { log, config } = state
  const isAhead =
    message.lastTerm > log.lastTerm || (message.lastTerm === log.lastTerm && message.lastIndex > log.lastIndex)
  const isLeaderless = state.ticksSinceLeader >= config.electionTicks * UNKNOWN_CANDIDATE_ELECTIONS
  const isOurs = state.group.isShared(message.group) ?? !state.group.committed
  return isOurs && isAhead && isLeaderless && !state.isImplausibleTerm(message.term)
}

function decideVote(state: RaftState, message: VoteRequest): Verdict {
  const { membership } = state
  const isPreVote = message.type === 'pre-vote'
  const candidate = message.from
  const isTransfer = message.leadershipTransfer && !isPreVote
  if (state.hearsFromLeader && state.leader !== candidate && !isTransfer) {
    return { granted: false, reason: 'the leader is still active' }
  }
  if (state.memory !== 'whole') return { granted: false, reason: 'this server may have lost its state' }
  if (!membership.contains(candidate) && !mayBeNewMember(state, message))
    return { granted: false, reason: 'not a member' }
  if (message.term < state.term) return { granted: false, reason: 'old term' }
  if (!isPreVote && message.term > state.term) stepDown(state, message.term, undefined, 'higher term in vote request')
  const votedInTerm = message.term === state.term ? state.vote : undefined
  if (!isPreVote && votedInTerm === candidate) return { granted: true }
  if (!isPreVote && votedInTerm !== undefined) return { granted: false, reason: 'voted already' }
  if (!state.log.isNotAheadOf(message.lastIndex, message.lastTerm)) return { granted: false, reason: 'older log' }
  // Reject a candidate whose log is shorter than the highest commit index received from a leader. Do so even if the
  // local log is just as short: the candidate's disk, or this server's, may have been restored from an older backup.
  if (message.lastIndex < state.heardCommit) return { granted: false, reason: 'log is behind the commit index' }
  if (!isPreVote) {
    state.saveTerm(message.term, candidate)
    stepDown(state, message.term, undefined, 'voted')
    state.resetElectionTimer()
  }
  return { granted: true }
}
