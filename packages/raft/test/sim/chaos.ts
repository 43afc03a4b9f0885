import type { SeededRandom } from '@cluster/testkit'
import type { ConfChange, NodeId } from '../../src/core/types.ts'
import { type ElectionState, mayChange } from './budget.ts'
import type { Clients } from './clients.ts'
import type { SimNetwork } from './network.ts'
import type { SimNode } from './sim-node.ts'
import type { Swarm } from './swarm.ts'
import { tick } from './time.ts'
import type { SimEvent } from './transport.ts'

/** The parts of the simulation (`World`) that fault injection needs. */
export interface FaultTarget {
  readonly now: number
  readonly swarm: Swarm
  readonly nodes: ReadonlyMap<NodeId, SimNode>
  readonly network: SimNetwork
  readonly clients: Clients
  start(node: SimNode): void
  /** Crashes a node. Without `downTicks`, it is not restarted. */
  crash(node: SimNode, downTicks?: number): void
  disconnect(node: SimNode, peer: NodeId): void
  plan(delay: number, simEvent: SimEvent): void
  note(node: SimNode | undefined, text: () => string): void
}

/** Picks the target of a fault: the leader or a random node. */
export function victim({ nodes, swarm }: FaultTarget, random: SeededRandom): SimNode {
  const all = [...nodes.values()]
  const leader = all.find((node) => node.isLeader)
  return leader !== undefined && random.chance(swarm.leaderFaultRate) ? leader : random.pick(all)
}

export const electionStatesOf = (nodes: readonly SimNode[]): readonly ElectionState[] =>
  nodes.map((node) => node.electionState)

/** Injects partitions and crashes, and requests membership changes and leadership transfers at the worst moments. */
export class Chaos {
  readonly #world: FaultTarget
  readonly #random: SeededRandom

  constructor(world: FaultTarget, random: SeededRandom) {
    this.#world = world
    this.#random = random
  }

  /** Called on every tick until the simulation stops injecting faults. */
  injectFaults(): void {
    const { swarm, now, clients } = this.#world
    const random = this.#random
    if (!swarm.hasOperator && random.chance(swarm.membershipRate)) this.changeMembers(clients.askedNode())
    if (random.chance(swarm.transferRate)) this.#transfer()
    if (random.chance(swarm.partitionRate)) this.#partition(this.#victim())
    // A full disk is simulated as a crash. It stops a node in the same way, since nothing is acknowledged unless it is
    // durable.
    if (random.chance(swarm.crashRate) || random.chance(swarm.diskFullRate)) this.#crash(this.#victim())
    if (random.chance(swarm.pauseRate)) this.#victim().pausedUntil = now + random.int(1, swarm.pauseTicksMax) * tick
    if (random.chance(swarm.disconnectRate / 20)) this.#world.disconnect(this.#anyNode(), this.#anyNode().id)
  }

  /** Decides at random whether a new leader gets a membership change before it has committed anything in its term. */
  onElected(): boolean {
    const { eagerRate, hasOperator } = this.#world.swarm
    return !hasOperator && this.#random.chance(eagerRate)
  }

  changeMembers(node: SimNode): void {
    const members = node.core?.status().configuration.servers.length ?? 0
    const types: ConfChange['type'][] = ['add-non-voter', 'add-voter', 'add-voter', 'demote', 'remove']
    const type = this.#random.pick(members <= 2 ? types.slice(0, 3) : types)
    // As in `RaftNode`, a server without a log joins as a non-voter. A server with a log may be re-added as either a
    // voter or a non-voter.
    const group = [...this.#world.nodes.values()].filter((one) => one.group === node.group)
    const { id, remembers } = this.#random.pick(group).electionState
    const change: ConfChange = { type: type === 'add-voter' && !remembers ? 'add-non-voter' : type, id }
    if (!mayChange(node.electionState, change, electionStatesOf(group))) return
    const isCutOff = node.isLeader && this.#random.chance(this.#world.swarm.eagerRate)
    const isCutOffBefore = this.#random.chance(0.5)
    if (isCutOff && isCutOffBefore) this.#partition(node)
    node.step({ type: 'conf-change', context: this.#world.clients.newContext(), change })
    if (isCutOff && !isCutOffBefore) this.#partition(node)
  }

  /** Lets state machines take snapshots. Called on every tick, also after fault injection has stopped. */
  compact(): void {
    const { now, swarm, nodes } = this.#world
    const { compactEntries, core, keepEntries } = swarm
    for (const node of nodes.values()) {
      const status = node.core?.status()
      if (status === undefined || Math.max(node.pausedUntil, node.hangsUntil) > now) continue
      const isDue = status.tailEntries >= compactEntries || status.tailBytes >= core.tailBytesMax / 2
      if (isDue && node.machine.applied > status.snapshotIndex) node.compact(keepEntries, this.#random.chance(0.5))
    }
  }

  #anyNode(): SimNode {
    return this.#random.pick([...this.#world.nodes.values()])
  }

  #victim(): SimNode {
    return victim(this.#world, this.#random)
  }

  #transfer(): void {
    const { clients } = this.#world
    const to = this.#random.chance(0.5) ? undefined : this.#anyNode().id
    clients.askedNode().step({ type: 'transfer', context: clients.newContext(), to })
  }

  #crash(node: SimNode): void {
    if (!node.isDown) this.#world.crash(node, this.#random.int(0, this.#world.swarm.downTicksMax))
  }

  /** Partitions a node. Some of its peers notice the disconnect immediately. */
  #partition(lost: SimNode): void {
    const { network, nodes, now, swarm } = this.#world
    network.partition([...nodes.keys()], lost.id, now + this.#random.int(1, swarm.partitionTicksMax) * tick)
    for (const node of nodes.values()) {
      if (!network.isBlocked(lost.id, node.id, now)) continue
      if (this.#random.chance(swarm.disconnectRate)) this.#world.disconnect(node, lost.id)
    }
  }
}
