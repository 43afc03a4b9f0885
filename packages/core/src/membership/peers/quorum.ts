import type { PeerId } from '@cluster/interface'

export interface VoterView {
  readonly voters: readonly PeerId[]
  isUp(voter: PeerId): boolean
  /** False only if `from` is known not to reach `to`. */
  reaches(from: PeerId, to: PeerId): boolean
}

/** Explains why the other voters could not elect a leader if the `stopped` peers were down. Returns undefined if they could. */
export function quorumObstacle(
  { voters, isUp, reaches }: VoterView,
  stopped: readonly PeerId[],
  noun = 'voters',
): string | undefined {
  const isQuorum = (peers: readonly PeerId[]) => 2 * peers.length > voters.length
  const others = voters.filter((voter) => !stopped.includes(voter))
  const up = others.filter(isUp)
  const text = `${up.length} of ${voters.length} ${noun} would be up`
  if (!isQuorum(up)) {
    const down = others.filter((voter) => !up.includes(voter))
    return down.length === 0 ? text : `${text}; unreachable: ${down.join(', ')}`
  }
  // A leader must reach a quorum, but its followers need not reach each other.
  const linkedTo = (one: PeerId) => up.filter((other) => other === one || (reaches(one, other) && reaches(other, one)))
  if (up.some((voter) => isQuorum(linkedTo(voter)))) return undefined
  return `${text}, but too many of them cannot reach each other: ${up.join(', ')}`
}
