export type InvariantNumbers = Readonly<Record<string, number | string | boolean | undefined>>

/** Raft does not keep its promises on this node any more, so it has to stop. The numbers say what is wrong. */
export class RaftInvariantError extends Error {
  readonly numbers: InvariantNumbers

  constructor(rule: string, numbers: InvariantNumbers) {
    const list = Object.entries(numbers).map(([name, value]) => `${name}=${value}`)
    super(`raft invariant broken: ${rule} (${list.join(' ')})`)
    this.name = 'RaftInvariantError'
    this.numbers = numbers
  }
}

/**
 * The leader of this group has another entry where one is committed here. So there are two histories, and each has
 * writes that users were told of (docs/raft.md#two-histories). Neither may be deleted.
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

/** Checked in production, too: a node that is wrong has to stop before it answers. */
export function invariant(condition: boolean, rule: string, numbers: InvariantNumbers): asserts condition {
  if (!condition) throw new RaftInvariantError(rule, numbers)
}
