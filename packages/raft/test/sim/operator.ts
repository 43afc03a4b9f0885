import type { SeededRandom } from '@cluster/testkit'
import type { ConfChange, PeerProgress, RaftStatus } from '../../src/core/types.ts'
import { mayChange, mayForget } from './budget.ts'
import { type Disturbed, standpointsOf } from './chaos.ts'
import type { Group } from './group.ts'
import type { SimNode } from './sim-node.ts'

/** How often, in each tick, a process does what it has to do for a change of members. */
const workRate = 0.3
/** A non-voter that lacks no more entries than this has caught up. */
const lagMax = 5

interface Operated extends Disturbed {
  readonly groups: readonly Group[]
}

/**
 * The simulated operator, who removes members, lets others in, and moves them to another cluster; and the reactions of
 * the product.
 */
export class Operator {
  readonly counts = { removals: 0, takenBack: 0, returns: 0, moves: 0 }
  readonly #world: Operated
  readonly #random: SeededRandom
  /** The nodes that ask to be let in, and the nodes that are added again without having asked. */
  readonly #joining = new Set<SimNode>()
  /** The process in which it was seen to be a member. */
  readonly #members = new Map<SimNode, number>()

  constructor(world: Operated, random: SeededRandom) {
    this.#world = world
    this.#random = random
  }

  /** Once a tick of the world, for ever. */
  serve(): void {
    if (!this.#world.swarm.hasOperator) return
    for (const node of this.#world.nodes.values()) {
      if (this.#isRemoved(node) && this.#works()) this.#leave(node)
      if (node.isLeader && node.pausedUntil <= this.#world.now && this.#works()) this.#promote(node)
    }
    for (const node of this.#joining) if (this.#works()) this.#letIn(node)
  }

  /** Once a tick of the world, until it heals. */
  disturb(): void {
    const { swarm, nodes, groups } = this.#world
    const random = this.#random
    if (!swarm.hasOperator || !random.chance(swarm.membershipRate)) return
    const node = random.pick([...nodes.values()])
    const isMoved = groups.length > 1 && random.chance(0.2)
    if (isMoved) this.#move(node, random.pick(groups))
    else if (node.hasLeft) this.#join(node)
    else this.#removeOrTakeBack(node)
  }

  #works(): boolean {
    return this.#random.chance(workRate)
  }

  /** A node of the same group that knows the leader passes the request on. */
  #leaderOf({ group }: SimNode): SimNode | undefined {
    const asked = this.#random.pick([...this.#world.nodes.values()].filter((node) => node.group === group))
    const leader = this.#world.nodes.get(asked.core?.status().leader ?? '')
    return leader?.isLeader && leader.pausedUntil <= this.#world.now ? leader : undefined
  }

  /** A removal may have been a mistake: then the member is added again, if it is still there. */
  #removeOrTakeBack(node: SimNode): void {
    const leader = this.#leaderOf(node)
    if (leader === undefined) return
    if (!leader.core?.status().configuration.servers.some(({ id }) => id === node.id)) {
      if (!node.isUp) return
      this.#joining.add(node)
      this.counts.takenBack++
      return
    }
    const change: ConfChange = { type: 'remove', id: node.id }
    if (!mayChange(leader.standpoint, change, standpointsOf(this.#groupOf(node)))) return
    this.#joining.delete(node)
    this.#change(leader, change)
    this.counts.removals++
  }

  #join(node: SimNode): void {
    node.isJoining = true
    node.hasLeft = false
    this.#joining.add(node)
    this.#world.start(node)
    this.counts.returns++
  }

  /** Moves a node to another group. Its old group is not told, and still lists it. */
  #move(node: SimNode, to: Group): void {
    if (node.group === to || !mayForget(node.id, standpointsOf(this.#groupOf(node)))) return
    this.#putAway(node, to)
    this.#join(node)
    this.counts.moves++
  }

  /** As `Membership.onRemoved` of the product: a peerset from the time before it was a member says nothing. */
  #isRemoved(node: SimNode): boolean {
    const status = node.core?.status()
    if (status === undefined || node.pausedUntil > this.#world.now) return false
    const isIn = ({ servers }: RaftStatus['configuration']) => servers.some(({ id }) => id === node.id)
    if (isIn(status.committedConfiguration)) this.#members.set(node, node.incarnation)
    const wasMember = this.#members.get(node) === node.incarnation
    return (
      wasMember &&
      !isIn(status.committedConfiguration) &&
      !isIn(status.configuration) &&
      status.commit >= node.heardCommit
    )
  }

  /** The log is kept elsewhere. The peer does not start again before it is told which group to join. */
  #leave(node: SimNode): void {
    this.#putAway(node, node.group)
    this.#joining.delete(node)
    node.hasLeft = true
  }

  #putAway(node: SimNode, group: Group): void {
    if (!node.isDown) this.#world.crash(node)
    node.replace(undefined, group)
    this.#world.note(node, () => 'has put its log away')
  }

  #letIn(node: SimNode): void {
    const leader = this.#leaderOf(node)
    const status = leader?.core?.status()
    if (leader === undefined || status === undefined) return
    if (status.committedConfiguration.servers.some(({ id }) => id === node.id)) this.#joining.delete(node)
    else this.#change(leader, { type: 'add-non-voter', id: node.id })
  }

  /** As the product, a leader makes every non-voter a voter that keeps up. */
  #promote(leader: SimNode): void {
    const status = leader.core?.status()
    const isReady = ({ id, suffrage, state, match }: PeerProgress) =>
      suffrage === 'non-voter' &&
      state === 'replicate' &&
      (status?.lastIndex ?? 0) - match <= lagMax &&
      this.#world.nodes.get(id)?.hasLeft === false
    const peer = status?.progress.find(isReady)
    if (peer !== undefined) this.#change(leader, { type: 'add-voter', id: peer.id })
  }

  #change(leader: SimNode, change: ConfChange): void {
    leader.step({ type: 'conf-change', context: this.#world.clients.newContext(), change })
  }

  #groupOf({ group }: SimNode): readonly SimNode[] {
    return [...this.#world.nodes.values()].filter((node) => node.group === group)
  }
}
