import type { SeededRandom } from '@cluster/testkit'
import { changeConfiguration } from '../../src/core/membership.ts'
import type { ConfChange, Configuration, HardState, NodeId } from '../../src/core/types.ts'

/*
 * The fault budget: the faults that Raft must tolerate. A simulation may use all of it, but no more.
 * - Servers may be down or lose their state, as long as the others can elect a leader without them. Committed entries
 *   then survive, since every quorum contains a server that has them.
 * - A rolled-back disk counts as lost until its server has caught up. That server does not notice the loss and keeps
 *   voting, so a quorum without it must have the entries that it lacks.
 * - Two processes with the same identity could vote twice. Raft guarantees nothing then, so this is never simulated.
 */

/** The state of a node that matters for an election. */
export interface ElectionState {
  readonly id: NodeId
  readonly lastIndex: number
  readonly lastTerm: number
  /** The latest configuration in its log. */
  readonly configuration: Configuration
  /** Earlier configurations of the node's group that may become active again. */
  readonly earlier: readonly Configuration[]
  /**
   * Whether the node may start an election. It may if it is a voter, or if it does not know yet that its removal is
   * committed.
   */
  readonly mayLead: boolean
  /** Whether the node still has all its stored votes and acknowledged entries. */
  readonly remembers: boolean
}

/**
 * Picks a random set of nodes with which Raft must make progress, even if all other nodes stay down. Each node uses the
 * latest configuration in its own log, committed or not, so the set must contain a quorum of each of those
 * configurations. The set must also contain a node that can win an election. A quorum does not guarantee this, because
 * a non-voter whose log is longer than the voters' logs may reject every candidate.
 */
export function chooseSurvivors(nodes: readonly ElectionState[], random: SeededRandom): ReadonlySet<NodeId> {
  const waiting = [...nodes]
  const chosen: ElectionState[] = []
  while (waiting.length > 0 && !canProgress(chosen)) {
    chosen.push(...waiting.splice(random.int(0, waiting.length - 1), 1))
  }
  return new Set(chosen.map((node) => node.id))
}

/**
 * Whether `nodes` can elect a leader that can commit. `others` do not participate, but their entries may still reach
 * `nodes`.
 */
export function canProgress(nodes: readonly ElectionState[], others: readonly ElectionState[] = []): boolean {
  const members = nodes.filter((node) => node.remembers)
  const canWin = (node: ElectionState) =>
    node.mayLead &&
    hasMajority(
      node.configuration,
      members.filter((voter) => !isAhead(voter, node)),
    )
  const isPossible = (node: ElectionState) => !node.remembers || hasMajority(node.configuration, members)
  return members.some(canWin) && members.every(isPossible) && others.every(isPossible)
}

/**
 * Whether the group can still make progress if the simulation wipes or permanently removes the server `id`. The check
 * assumes that any other server may crash or lose uncommitted entries. It also assumes that a leader may promote a
 * server to voter without knowing that the server has lost its state. That server may be `id`, or one that was wiped
 * earlier.
 */
export function mayForget(id: NodeId, nodes: readonly ElectionState[]): boolean {
  const others = nodes.filter((node) => node.id !== id && node.remembers)
  const isPossible = (configuration: Configuration) =>
    hasMajority(configuration, others) && hasMajority(withVotes(configuration, others), others)
  const lost = nodes.find((node) => node.id === id)
  // Assume the worst case: entries that server `id` sent before its disk was wiped still arrive, but only at servers
  // that cannot become leader. Those servers then have the longest logs, and refuse to vote for any other candidate.
  const after = others.map((node) =>
    node.mayLead || lost === undefined || !isAhead(lost, node)
      ? node
      : { ...node, lastIndex: lost.lastIndex, lastTerm: lost.lastTerm },
  )
  return (
    canProgress(others) &&
    canProgress(after) &&
    nodes.every((node) => [node.configuration, ...node.earlier].every(isPossible))
  )
}

/** Returns a copy of the configuration in which every server that is not in `others` is a voter. */
const withVotes = ({ servers }: Configuration, others: readonly ElectionState[]): Configuration => ({
  servers: servers.map((server) =>
    others.some((other) => other.id === server.id) ? server : { id: server.id, suffrage: 'voter' },
  ),
})

/**
 * Whether the simulation may propose this membership change on `leader`. Servers that are down do not matter, since
 * they return with their logs. But once a server has lost its disk, removing another voter may destroy the last quorum.
 */
export function mayChange(leader: ElectionState, change: ConfChange, nodes: readonly ElectionState[]): boolean {
  const remembering = nodes.filter((node) => node.remembers).map(({ id }) => id)
  if (votersOf(leader.configuration).every((id) => remembering.includes(id))) return true
  const configuration = changeConfiguration(leader.configuration, change)
  return (
    typeof configuration !== 'string' &&
    canProgress(nodes.map((node) => (node.id === leader.id ? { ...node, configuration } : node)))
  )
}

function hasMajority(configuration: Configuration, nodes: readonly { readonly id: NodeId }[]): boolean {
  const voters = votersOf(configuration)
  return voters.length === 0 || nodes.filter(({ id }) => voters.includes(id)).length > voters.length / 2
}

const votersOf = ({ servers }: Configuration): readonly NodeId[] =>
  servers.filter((server) => server.suffrage === 'voter').map((server) => server.id)

type LogEnd = Pick<ElectionState, 'lastIndex' | 'lastTerm'>

function isAhead(a: LogEnd, b: LogEnd): boolean {
  return a.lastTerm > b.lastTerm || (a.lastTerm === b.lastTerm && a.lastIndex > b.lastIndex)
}

/** A server's persistent state. */
export interface DurableState extends LogEnd {
  readonly id: NodeId
  readonly hardState: HardState
  readonly configuration: Configuration
  readonly isCandidate: boolean
}

/**
 * Whether the simulation may roll back the disk of `node` to a time when its configuration was `then`. In that
 * configuration and every later one, a quorum of other servers must have all the entries of `node`. Those servers must
 * also be in a later term, or have cast the same vote as `node`. Otherwise `node` could vote a second time and elect a
 * second leader in the same term.
 */
export function mayRollBack(node: DurableState, then: Configuration, all: readonly DurableState[]): boolean {
  const { term, vote } = node.hardState
  const others = all.filter(({ id }) => id !== node.id)
  if (vote === node.id || others.some((other) => other.isCandidate && other.hardState.term === term)) return false
  const isSettled = ({ hardState }: DurableState) =>
    hardState.term > term || (hardState.term === term && (vote === undefined || hardState.vote === vote))
  const knowing = others.filter((other) => isSettled(other) && !isAhead(node, other))
  return [then, ...all.map(({ configuration }) => configuration)].every((one) => hasMajority(one, knowing))
}
