import type { SeededRandom } from '@cluster/testkit'
import type { ConfChange, PeerProgress, RaftStatus } from '../../src/core/types.ts'
import type { Autopilot } from './autopilot.ts'
import { mayChange, mayForget } from './budget.ts'
import { electionStatesOf, type FaultTarget } from './chaos.ts'
import type { Group } from './group.ts'
import type { SimNode } from './sim-node.ts'

/** Probability per tick that a process takes its next step in a membership change. */
const workRate = 0.3
/** A non-voter within this many entries of the leader counts as caught up. */
const lagMax = 5

interface OperatorTarget extends FaultTarget {
  readonly groups: readonly Group[]
  readonly autopilot: Autopilot | undefined
}

/**
 * Simulates an operator who removes members, adds them and moves them between clusters. Also simulates how cluster
 * peers react to those changes.
 */
export class Operator {
  readonly counts = { removals: 0, takenBack: 0, returns: 0, moves: 0 }
  readonly #world: OperatorTarget
  readonly #random: SeededRandom
  /** Nodes that are asking to join, or are being re-added without asking. */
  readonly #joining = new Set<SimNode>()
  /**
   * For each node, the value of its restart counter (`incarnation`) when the node last saw itself listed as a member.
   */
  readonly #members = new Map<SimNode, number>()

  constructor(world: OperatorTarget, random: SeededRandom) {
    this.#world = world
    this.#random = random
  }

  /** Called on every tick, also after fault injection has stopped. */
  serve(): void {
    if (!this.#world.swarm.hasOperator) return
    for (const node of this.#world.nodes.values()) {
      if (this.#isRemoved(node) && this.#works()) this.#leave(node)
      if (node.isLeader && node.pausedUntil <= this.#world.now && this.#works()) this.#lead(node)
    }
    for (const node of this.#joining) if (this.#works()) this.#admit(node)
  }

  /** Called on every tick until the simulation stops injecting faults. */
  injectFaults(): void {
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

  /** Finds the leader by asking a random node of the same group, as when a peer forwards a request. */
  #leaderOf({ group }: SimNode): SimNode | undefined {
    const asked = this.#random.pick([...this.#world.nodes.values()].filter((node) => node.group === group))
    const leader = this.#world.nodes.get(asked.core?.status().leader ?? '')
    return leader?.isLeader && leader.pausedUntil <= this.#world.now ? leader : undefined
  }

  /** Removes a member, or undoes a mistaken removal by re-adding the node if it is still running. */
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
    if (!mayChange(leader.electionState, change, electionStatesOf(this.#groupOf(node)))) return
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

  /** Moves a node to another group without notifying its old group, which keeps listing the node as a member. */
  #move(node: SimNode, to: Group): void {
    if (node.group === to || !mayForget(node.id, electionStatesOf(this.#groupOf(node)))) return
    this.#archiveLog(node, to)
    this.#join(node)
    this.counts.moves++
  }

  /**
   * Whether the node has learned of its own removal. Like `Membership.onRemoved` in a real cluster peer, this check
   * ignores peersets from before the node joined.
   */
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

  /** The node archives its log and stays down until it is told which group to join. */
  #leave(node: SimNode): void {
    this.#archiveLog(node, node.group)
    this.#joining.delete(node)
    node.hasLeft = true
  }

  #archiveLog(node: SimNode, group: Group): void {
    if (!node.isDown) this.#world.crash(node)
    node.replace(undefined, group)
    this.#world.note(node, () => 'archived its log')
  }

  #admit(node: SimNode): void {
    const leader = this.#leaderOf(node)
    const status = leader?.core?.status()
    if (leader === undefined || status === undefined) return
    if (status.committedConfiguration.servers.some(({ id }) => id === node.id)) this.#joining.delete(node)
    else this.#change(leader, { type: 'add-non-voter', id: node.id })
  }

  #lead(leader: SimNode): void {
    const { autopilot } = this.#world
    if (autopilot?.runsOn(leader)) autopilot.serve(leader)
    else this.#promote(leader)
  }

  /** Without a limit on voters, the leader promotes every non-voter that has caught up. */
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
