import type { SeededRandom } from '@cluster/testkit'
import { changeConfiguration } from '../../src/core/membership.ts'
import type { ConfChange, Configuration, HardState, NodeId } from '../../src/core/types.ts'

/*
 * What raft can bear. Worlds may take all of it away from a group, and not more:
 * - Servers may be down, or without their memory, as long as the others can elect a leader by themselves. So what a majority
 *   holds survives: of those that can elect somebody, one has it.
 * - An old disk counts as a lost one, until everything is there again. But its server does not notice that it has forgotten
 *   something, and goes on to vote: so what it lacks has to be known to a majority without it.
 * - Two processes with one identity have two votes, and nothing is promised while both run: no world has them.
 */

/** What a node brings to an election. */
export interface Standpoint {
  readonly id: NodeId
  readonly lastIndex: number
  readonly lastTerm: number
  /** The latest in its log. */
  readonly configuration: Configuration
  /** Earlier configurations that may count again. */
  readonly earlier: readonly Configuration[]
  /** It may ask for votes: as a voter, or while it is not certain that it is none. */
  readonly mayLead: boolean
  /** It has everything that it ever promised. */
  readonly remembers: boolean
}

/**
 * A random set of nodes that raft must be able to go on with. A majority of the committed configuration is not enough:
 * each member decides by the latest configuration in its own log, so the set has a majority of each of those; and a log
 * that ends with what a non-voter got from a leader that is gone can keep that non-voter's vote from all that may ask
 * for it, so the set has a node that can win.
 */
export function chooseCore(nodes: readonly Standpoint[], random: SeededRandom): ReadonlySet<NodeId> {
  const waiting = [...nodes]
  const chosen: Standpoint[] = []
  while (waiting.length > 0 && !canGoOn(chosen)) {
    chosen.push(...waiting.splice(random.int(0, waiting.length - 1), 1))
  }
  return new Set(chosen.map((node) => node.id))
}

/**
 * Whether these can elect a leader, and it can commit. What is in the logs of `others`, who are of no help, may still reach them.
 */
export function canGoOn(nodes: readonly Standpoint[], others: readonly Standpoint[] = []): boolean {
  const members = nodes.filter((node) => node.remembers)
  const canWin = (node: Standpoint) =>
    node.mayLead &&
    hasMajority(
      node.configuration,
      members.filter((voter) => !isAhead(voter, node)),
    )
  const isPossible = (node: Standpoint) => !node.remembers || hasMajority(node.configuration, members)
  return members.some(canWin) && members.every(isPossible) && others.every(isPossible)
}

/**
 * Whether this server may lose all that it remembers, or vanish, when any of the others may crash, or have to give up
 * uncommitted entries. A leader that does not know it yet may still make a voter of it, and of servers that have
 * forgotten before.
 */
export function mayForget(id: NodeId, nodes: readonly Standpoint[]): boolean {
  const others = nodes.filter((node) => node.id !== id && node.remembers)
  const isPossible = (configuration: Configuration) =>
    hasMajority(configuration, others) && hasMajority(withVotes(configuration, others), others)
  const lost = nodes.find((node) => node.id === id)
  // The entries that this server has sent may still reach servers that cannot lead, and keep their votes from all
  // others.
  const after = others.map((node) =>
    node.mayLead || lost === undefined || !isAhead(lost, node)
      ? node
      : { ...node, lastIndex: lost.lastIndex, lastTerm: lost.lastTerm },
  )
  return (
    canGoOn(others) && canGoOn(after) && nodes.every((node) => [node.configuration, ...node.earlier].every(isPossible))
  )
}

/** With a vote for all but `others`, too. */
const withVotes = ({ servers }: Configuration, others: readonly Standpoint[]): Configuration => ({
  servers: servers.map((server) =>
    others.some((other) => other.id === server.id) ? server : { id: server.id, suffrage: 'voter' },
  ),
})

/**
 * Whether `leader` may be asked for this change. Servers that are down do not matter: they come back with their logs.
 * But after a server has lost its disk, removing another voter may take away the last majority.
 */
export function mayChange(leader: Standpoint, change: ConfChange, nodes: readonly Standpoint[]): boolean {
  const remembering = nodes.filter((node) => node.remembers).map(({ id }) => id)
  if (votersOf(leader.configuration).every((id) => remembering.includes(id))) return true
  const configuration = changeConfiguration(leader.configuration, change)
  return (
    typeof configuration !== 'string' &&
    canGoOn(nodes.map((node) => (node.id === leader.id ? { ...node, configuration } : node)))
  )
}

function hasMajority(configuration: Configuration, nodes: readonly { readonly id: NodeId }[]): boolean {
  const voters = votersOf(configuration)
  return voters.length === 0 || nodes.filter(({ id }) => voters.includes(id)).length > voters.length / 2
}

const votersOf = ({ servers }: Configuration): readonly NodeId[] =>
  servers.filter((server) => server.suffrage === 'voter').map((server) => server.id)

type LogEnd = Pick<Standpoint, 'lastIndex' | 'lastTerm'>

function isAhead(a: LogEnd, b: LogEnd): boolean {
  return a.lastTerm > b.lastTerm || (a.lastTerm === b.lastTerm && a.lastIndex > b.lastIndex)
}

/** What is on the disk of a server. */
export interface Memory extends LogEnd {
  readonly id: NodeId
  readonly hardState: HardState
  readonly configuration: Configuration
  readonly isCandidate: boolean
}

/**
 * Whether the disk of `node` may be replaced by one from when its peerset was `then`. A majority without it, of that peerset
 * and of each that counts since, has all its entries, and cannot help to elect another leader in its term: each of them is in
 * a later term, or has given the same vote. Otherwise the second vote of this server could make a second leader.
 */
export function mayRollBack(node: Memory, then: Configuration, all: readonly Memory[]): boolean {
  const { term, vote } = node.hardState
  const others = all.filter(({ id }) => id !== node.id)
  if (vote === node.id || others.some((other) => other.isCandidate && other.hardState.term === term)) return false
  const isSettled = ({ hardState }: Memory) =>
    hardState.term > term || (hardState.term === term && (vote === undefined || hardState.vote === vote))
  const knowing = others.filter((other) => isSettled(other) && !isAhead(node, other))
  return [then, ...all.map(({ configuration }) => configuration)].every((one) => hasMajority(one, knowing))
}
