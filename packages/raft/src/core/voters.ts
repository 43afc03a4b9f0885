import type { MemberHealth } from './health.ts'
import { quorumSize } from './quorum.ts'
import type { NodeId } from './types.ts'

/** What a member has told the leader about itself. */
export interface VoterProfile {
  /** `always`: it cannot work without a vote. `never`: it asks not to vote. `any`: the leader decides. */
  readonly votes: 'always' | 'never' | 'any'
  /** Members that have the same value for a tag are likely to fail together. */
  readonly tags: Readonly<Record<string, string>>
}

type Member = MemberHealth & VoterProfile

export interface VotersInput {
  readonly leader: NodeId
  /** `Infinity` gives a vote to every member that accepts one, and never replaces a voter. */
  readonly maxVoters: number
  readonly members: readonly Member[]
}

export interface VoterChange {
  /** `transfer` makes `id` the leader, because the current leader must lose its vote. */
  readonly type: 'add-voter' | 'demote' | 'transfer'
  readonly id: NodeId
  readonly reason: 'needs-vote' | 'vacancy' | 'replacement' | 'spread' | 'failed' | 'never-votes' | 'surplus'
}

/**
 * Decides the next change of the voters, if any (docs/internals/raft.md#choosing-the-voters). A pure function. A vote moves in
 * two steps: a promotion takes the voters above the limit, and the next call demotes the least useful one.
 */
export function nextVoterChange(input: VotersInput): VoterChange | undefined {
  const voters = input.members.filter(({ isVoter }) => isVoter)
  const surplus = voters.length > input.maxVoters ? demotion(input, voters) : undefined
  if (surplus?.reason === 'failed') return surplus
  return promotion(input, voters) ?? resignation(input, voters) ?? surplus ?? spreading(input, voters)
}

/** How many more voters can fail without the loss of the quorum. Negative if the quorum is lost. */
export const failureTolerance = (voters: number, healthy: number): number => healthy - quorumSize(voters)

const keepsQuorum = (voters: readonly Member[]): boolean =>
  failureTolerance(voters.length, voters.filter(({ isHealthy }) => isHealthy).length) >= 0

const without = (voters: readonly Member[], member: Member) => voters.filter((voter) => voter !== member)

/** A new leader needs some time to find out which members are healthy. */
const isLeaderSettled = ({ leader, members }: VotersInput): boolean =>
  members.some(({ id, isStable }) => id === leader && isStable)

const candidatesOf = ({ members }: VotersInput): readonly Member[] =>
  members.filter(({ isVoter, isHealthy, votes }) => !isVoter && isHealthy && votes !== 'never')

function promotion(input: VotersInput, voters: readonly Member[]): VoterChange | undefined {
  const candidates = candidatesOf(input).filter((candidate) => keepsQuorum([...voters, candidate]))
  const needy = candidates.find(({ votes }) => votes === 'always')
  if (needy !== undefined) return { type: 'add-voter', id: needy.id, reason: 'needs-vote' }
  const staying = voters.filter(({ votes, hasFailed }) => votes === 'always' || (votes === 'any' && !hasFailed))
  if (staying.length >= input.maxVoters) return undefined
  // A free vote is given at once, so that a join is fast. To take over another member's vote, a candidate must be stable.
  const isVacancy = voters.length < input.maxVoters
  const overlap = overlapIn(input)
  const best = lowest(
    candidates.filter(({ isStable }) => isVacancy || isStable),
    (candidate) => overlap(candidate, staying) + (candidate.isStable ? 0 : 0.5),
  )
  return best && { type: 'add-voter', id: best.id, reason: isVacancy ? 'vacancy' : 'replacement' }
}

/** Demotes a voter that asks never to vote. */
function resignation(input: VotersInput, voters: readonly Member[]): VoterChange | undefined {
  if (!isLeaderSettled(input)) return undefined
  const unwilling = voters.filter((voter) => voter.votes === 'never' && keepsQuorum(without(voters, voter)))
  const follower = unwilling.find(({ id }) => id !== input.leader)
  if (follower !== undefined) return { type: 'demote', id: follower.id, reason: 'never-votes' }
  // A successor that cannot work without a vote would not demote anyone either.
  const successor = voters.find(({ votes, isStable }) => votes === 'any' && isStable)
  return unwilling.length > 0 && successor ? { type: 'transfer', id: successor.id, reason: 'never-votes' } : undefined
}

const demotableOf = ({ leader }: VotersInput, voters: readonly Member[]): readonly Member[] =>
  voters.filter((voter) => voter.id !== leader && voter.votes !== 'always' && keepsQuorum(without(voters, voter)))

function demotion(input: VotersInput, voters: readonly Member[]): VoterChange | undefined {
  if (!isLeaderSettled(input)) return undefined
  const demotable = demotableOf(input, voters).toReversed()
  const failed = demotable.find(({ hasFailed }) => hasFailed)
  if (failed !== undefined) return { type: 'demote', id: failed.id, reason: 'failed' }
  // A voter that is waiting to resign is the surplus. Demoting another one would only cause a new promotion.
  if (voters.filter(({ votes }) => votes !== 'never').length <= input.maxVoters) return undefined
  const overlap = overlapIn(input)
  const worst =
    demotable.find(({ isHealthy }) => !isHealthy) ?? lowest(demotable, (one) => -overlap(one, without(voters, one)))
  return worst && { type: 'demote', id: worst.id, reason: 'surplus' }
}

/** Starts a swap only if it lowers the total overlap of the voters, so that swaps cannot go on forever. */
function spreading(input: VotersInput, voters: readonly Member[]): VoterChange | undefined {
  if (voters.length !== input.maxVoters || !voters.every(({ isStable, votes }) => isStable && votes !== 'never'))
    return undefined
  const overlap = overlapIn(input)
  const swaps = demotableOf(input, voters).flatMap((voter) => {
    const others = without(voters, voter)
    const before = overlap(voter, others)
    return candidatesOf(input)
      .filter(({ isStable }) => isStable)
      .map((candidate) => ({ id: candidate.id, change: overlap(candidate, others) - before }))
  })
  const best = lowest(swaps, ({ change }) => change)
  return best && best.change < 0 ? { type: 'add-voter', id: best.id, reason: 'spread' } : undefined
}

/** Returns a function that counts the tag values that a member shares with others. A missing tag is a value too. */
function overlapIn({ members }: VotersInput): (member: Member, others: readonly Member[]) => number {
  const names = [...new Set(members.flatMap(({ tags }) => Object.keys(tags)))]
  return ({ tags }, others) =>
    others.reduce((sum, other) => sum + names.filter((name) => other.tags[name] === tags[name]).length, 0)
}

/** The first item with the lowest score. */
function lowest<T>(items: readonly T[], scoreOf: (item: T) => number): T | undefined {
  const scores = items.map(scoreOf)
  return items[scores.indexOf(Math.min(...scores))]
}
