export type InvariantNumbers = Readonly<Record<string, number | string | boolean | undefined>>

/** A Raft safety invariant was violated and the node must stop. `numbers` holds the offending values. */
export class RaftInvariantError extends Error {
  readonly numbers: InvariantNumbers

  constructor(rule: string, numbers: InvariantNumbers) {
    const list = Object.entries(numbers).map(([name, value]) => `${name}=${value}`)
    super(`raft invariant violated: ${rule} (${list.join(' ')})`)
    this.name = 'RaftInvariantError'
    this.numbers = numbers
  }
}

/**
 * Split brain: the leader's log conflicts with a locally committed entry (docs/internals/raft.md#split-brain). Both logs contain
 * acknowledged writes, so neither may be discarded.
 */
export class DivergedLogError extends RaftInvariantError {
  readonly index: number
  readonly leader: string

  constructor(index: number, leader: string, numbers: InvariantNumbers) {
    super('a committed entry conflicts with the leader', { index, ...numbers, leader })
    this.index = index
    this.leader = leader
  }
}

/**
 * Throws `RaftInvariantError` unless `condition` holds. Invariants are also checked in production, because a node in an
 * inconsistent state must stop before it responds.
 */
export function invariant(condition: boolean, rule: string, numbers: InvariantNumbers): asserts condition {
  if (!condition) throw new RaftInvariantError(rule, numbers)
}
