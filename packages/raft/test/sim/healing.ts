import type { SeededRandom } from '@cluster/testkit'
import type { NodeId } from '../../src/core/types.ts'
import type { Autopilot } from './autopilot.ts'
import { canProgress, chooseSurvivors } from './budget.ts'
import { electionStatesOf, type FaultTarget } from './chaos.ts'
import { Violation } from './checkers.ts'
import type { DiskFaults } from './disk-faults.ts'
import type { Group } from './group.ts'
import type { SimNode } from './sim-node.ts'
import { tick } from './time.ts'

/** The maximum number of ticks for which a fault can keep delaying a node after fault injection has stopped. */
const maxStallTicks = 70

interface HealingTarget extends FaultTarget {
  readonly groups: readonly Group[]
  readonly autopilot: Autopilot | undefined
  isCalm: boolean
  next(): void
}

/**
 * Checks liveness. Once enough nodes for a quorum are free of faults, those nodes must converge and serve clients
 * again.
 */
export class Healing {
  readonly #world: HealingTarget
  readonly #random: SeededRandom
  /** The nodes that must make progress even if all others stay down. */
  readonly #core = new Set<SimNode>()
  readonly #diskFaults: DiskFaults
  /**
   * Whether all nodes stay up after fault injection stops. If they do, the simulation may then roll back the disk of
   * one follower, and the leader must detect the rollback.
   */
  readonly #isComplete: boolean

  constructor(world: HealingTarget, random: SeededRandom, diskFaults: DiskFaults) {
    this.#world = world
    this.#random = random
    this.#diskFaults = diskFaults
    this.#isComplete = world.swarm.oldDiskRate > 0 && random.chance(0.5)
  }

  run(): void {
    const world = this.#world
    world.isCalm = true
    world.network.calm()
    for (const node of world.nodes.values()) this.#heal(node)
    for (const group of world.groups) this.#choose(group)
    for (const node of world.nodes.values()) if (!this.#core.has(node)) this.#disable(node)
    this.#agree()
    if (this.#isComplete) {
      this.#diskFaults.rollBackOne([...this.#core].filter(({ isLeader }) => !isLeader))
      this.#agree()
    }
    this.#stayCalm()
  }

  #agree(): void {
    const { groups, swarm } = this.#world
    const targets = groups.map((group) => ({ group, index: group.checkers.committedIndex + 1 }))
    this.#await('a healed quorum makes progress', () =>
      targets.every(({ group, index }) => this.#hasConverged(group, index)),
    )
    if (swarm.hasOperator)
      this.#await('the right members vote', () => groups.every((group) => this.#hasRightVoters(group)))
  }

  #heal(node: SimNode): void {
    const { now } = this.#world
    node.pausedUntil = Math.min(node.pausedUntil, now)
    if (node.hangsUntil === Number.POSITIVE_INFINITY) this.#world.crash(node)
    node.hangsUntil = Math.min(node.hangsUntil, now)
    if (node.isDown && !node.hasLeft) this.#world.start(node)
  }

  #choose(group: Group): void {
    const nodes = [...this.#world.nodes.values()].filter((node) => node.group === group && !node.isDown)
    const chosen = this.#isComplete
      ? new Set(nodes.map(({ id }) => id))
      : chooseSurvivors(electionStatesOf(nodes), this.#random)
    for (const node of nodes) if (chosen.has(node.id)) this.#core.add(node)
    this.#world.note(undefined, () => `heals, with ${[...chosen].join(' ')}`)
  }

  /**
   * Disables a node that is not among those chosen to make progress. The node either stays down, or keeps communicating
   * with a permanently stalled disk.
   */
  #disable(node: SimNode): void {
    node.hasLeft = true
    if (node.isDown) return
    const core = [...this.#core].filter(({ group }) => group === node.group)
    const isHung = node.isUp && this.#world.swarm.hungDiskRate > 0 && this.#random.chance(0.5)
    if (isHung && canProgress(electionStatesOf(core), [node.electionState])) {
      node.hangsUntil = Number.POSITIVE_INFINITY
      return
    }
    this.#world.crash(node)
  }

  /** Checks that removed or lagging nodes do not disrupt the group, and that every member serves its clients. */
  #stayCalm(): void {
    const { swarm, groups, clients } = this.#world
    // Wait until earlier activity has ended: membership changes, leadership transfers, pauses and slow writes.
    this.#run(2 + maxStallTicks / swarm.core.electionTicks)
    // Wait for convergence again, since the member that was added last may have been catching up until now.
    this.#agree()
    const termsOf = () => groups.map((group) => this.#leaderOf(group)?.core?.status().term)
    const before = termsOf()
    clients.call(groups.flatMap((group) => this.#membersOf(group)))
    this.#run(4)
    const after = termsOf()
    if (before.some((term, at) => after[at] !== term)) {
      throw this.#violation('a fault-free group keeps its leader', { before, after })
    }
    if (clients.waiting.length > 0)
      throw this.#violation('a fault-free group serves its clients', { waiting: clients.waiting })
  }

  #run(elections: number): void {
    const until = this.#world.now + elections * this.#world.swarm.core.electionTicks * tick
    while (this.#world.now < until) this.#world.next()
  }

  #await(promise: string, isSo: () => boolean): void {
    const timeout = this.#world.now + (maxStallTicks + 40 * this.#world.swarm.core.electionTicks) * tick
    while (!isSo()) {
      if (this.#world.now > timeout) throw this.#violation(promise, {})
      this.#world.next()
    }
  }

  #violation(promise: string, facts: Record<string, unknown>): Violation {
    const nodes = [...this.#world.nodes.values()].map(
      (node) => `${this.#core.has(node) ? '' : 'without '}${describe(node)}`,
    )
    return new Violation(promise, { ...facts, nodes })
  }

  #leaderOf(group: Group): SimNode | undefined {
    return [...this.#core].find((node) => node.group === group && node.isLeader)
  }

  /**
   * The nodes in the leader's configuration that must make progress. A node that shut down after its removal is
   * excluded, even if it was re-added since.
   */
  #membersOf(group: Group): readonly SimNode[] {
    const servers = this.#leaderOf(group)?.core?.status().configuration.servers ?? []
    const ids: readonly NodeId[] = servers.map(({ id }) => id)
    return [...this.#core].filter((node) => node.group === group && ids.includes(node.id) && !node.hasLeft)
  }

  /** Without a limit, all members must be voters, including those demoted after losing their log. */
  #hasRightVoters(group: Group): boolean {
    const { autopilot } = this.#world
    const leader = this.#leaderOf(group)
    if (leader !== undefined && autopilot?.runsOn(leader))
      return autopilot.hasSettled(
        leader,
        this.#membersOf(group).map(({ id }) => id),
      )
    const servers = leader?.core?.status().configuration.servers ?? []
    const voters = servers.filter(({ suffrage }) => suffrage === 'voter').map(({ id }) => id)
    return voters.length > 0 && this.#membersOf(group).every(({ id }) => voters.includes(id))
  }

  /** Whether the group has a leader, and all members that must make progress have applied the log up to `target`. */
  #hasConverged(group: Group, target: number): boolean {
    const status = this.#leaderOf(group)?.core?.status()
    if (status === undefined || status.commit < Math.max(target, status.configurationIndex)) return false
    return this.#membersOf(group).every((node) => node.machine.applied >= target)
  }
}

function describe({ id, core }: SimNode): string {
  if (core === undefined) return `${id} down`
  const { memory, role, leader, term, lastIndex, commit, configuration, configurationIndex } = core.status()
  const servers = configuration.servers.map((server) => (server.suffrage === 'voter' ? server.id : `(${server.id})`))
  const log = `${commit} of ${lastIndex} committed, ${configurationIndex}: ${servers.join(' ')}`
  return `${id} ${memory} ${role} of ${leader} in ${term}, ${log}`
}
