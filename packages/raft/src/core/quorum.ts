import type { Index, NodeId } from './types.ts'

/** The size of a majority. Any two majorities overlap. */
export function quorumSize(voters: number): number {
  return Math.floor(voters / 2) + 1
}

/** The highest index replicated on a quorum; 0 if there are no voters. */
export function quorumIndex(voters: readonly NodeId[], matchOf: (id: NodeId) => Index): Index {
  if (voters.length === 0) return 0
  const matches = voters.map(matchOf).sort((a, b) => b - a)
  return matches[quorumSize(voters.length) - 1] ?? 0
}

/** Whether a majority of the voters satisfies the predicate. False if there are no voters. */
export function isQuorum(voters: readonly NodeId[], holds: (id: NodeId) => boolean): boolean {
  let count = 0
  for (const id of voters) if (holds(id)) count++
  return voters.length > 0 && count >= quorumSize(voters.length)
}

export type VoteResult = 'won' | 'lost' | 'open'

/** Like `voteResult`, for an election that needs every vote. */
export function unanimousResult(voters: readonly NodeId[], votes: ReadonlyMap<NodeId, boolean>): VoteResult {
  if (voters.some((id) => votes.get(id) === false)) return 'lost'
  return voters.every((id) => votes.has(id)) ? 'won' : 'open'
}

/** The outcome of an election so far: `open` while the outstanding votes can still decide it. */
export function voteResult(voters: readonly NodeId[], votes: ReadonlyMap<NodeId, boolean>): VoteResult {
  if (isQuorum(voters, (id) => votes.get(id) === true)) return 'won'
  const stillPossible = isQuorum(voters, (id) => votes.get(id) !== false)
  return stillPossible ? 'open' : 'lost'
}
