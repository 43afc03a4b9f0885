import type { SeededRandom } from '@cluster/testkit'
import type { NodeId, Server } from '../../src/core/types.ts'
import { decideStart } from '../../src/start/decide.ts'
import { type LogStatus, newerLogStatus } from '../../src/start/standing.ts'
import { type Disturbed, tick } from './chaos.ts'
import type { Sabotage, SimNode } from './sim-node.ts'

/** How often in each tick a process asks while it waits for answers. */
const askRate = 0.5
/** After so many ticks a process that was refused is started again. */
const retryTicks = 20

/** A process, from its beginning on. */
interface Life {
  readonly incarnation: number
  readonly startedAt: number
  readonly heard: Map<NodeId, LogStatus>
  isNew: boolean
}

interface Opening extends Disturbed {
  open(node: SimNode): void
}

/** How founders start: a server without a log asks the others about their logs, and decides as the product does. */
export class Starting {
  readonly #world: Opening
  readonly #random: SeededRandom
  readonly #sabotage: Sabotage
  readonly #lives = new Map<SimNode, Life>()

  constructor(world: Opening, random: SeededRandom, sabotage: Sabotage) {
    this.#world = world
    this.#random = random
    this.#sabotage = sabotage
  }

  start(node: SimNode): void {
    const life = { incarnation: node.begin(), startedAt: this.#world.now, heard: new Map(), isNew: false }
    this.#lives.set(node, life)
    const isFounder = !node.isJoining && node.group.founders.includes(node.id)
    if (isFounder && node.disk.lastIndex === 0) this.#decide(node, life)
    else this.#world.open(node)
  }

  /** Once a tick of the world, for ever. */
  serve(): void {
    for (const [node, life] of this.#lives) if (node.isAsking) this.#decide(node, life)
  }

  #decide(node: SimNode, life: Life): void {
    const { founders: list } = node.group
    const companions = [...this.#world.nodes.values()].filter(({ group }) => group === node.group).map(({ id }) => id)
    const facts = {
      self: node.id,
      disk: node.isKnownLost ? 'lost' : 'none',
      list,
      known: node.life === 0 ? [] : companions,
      heard: life.heard,
      isPatienceOver: this.#world.now - life.startedAt >= this.#world.swarm.patienceTicks * tick,
    } as const
    const step = this.#sabotage.foundAgain ? ({ type: 'found' } as const) : decideStart(facts)
    switch (step.type) {
      case 'ask':
        for (const id of step.whom) if (this.#random.chance(askRate)) this.#ask(node, id)
        return
      case 'refuse':
        this.#world.note(node, () => `is refused by ${step.by}`)
        this.#world.crash(node, retryTicks)
        return
      case 'found':
        life.isNew = true
        node.found()
        break
      case 'return':
        node.isKnownLost = true
    }
    this.#world.note(node, () => JSON.stringify(step))
    this.#world.open(node)
  }

  /** Each question tells both. */
  #ask(node: SimNode, id: NodeId): void {
    const to = this.#world.nodes.get(id)
    if (to === undefined) return
    this.#carry(node, to, () => this.#carry(to, node, () => undefined))
  }

  #carry(from: SimNode, to: SimNode, onArrival: () => void): void {
    const word = this.#wordOf(from)
    if (word === undefined) return
    const { incarnation } = to
    for (const delay of this.#world.network.plan(from.id, to.id, this.#world.now)) {
      const run = () => {
        const life = this.#lives.get(to)
        if (life?.incarnation !== incarnation || !(to.isUp || to.isAsking)) return
        life.heard.set(from.id, newerLogStatus(life.heard.get(from.id), word))
        onArrival()
      }
      this.#world.plan(delay, { node: undefined, incarnation: undefined, run })
    }
  }

  /** What a process says of its log. */
  #wordOf(node: SimNode): LogStatus | undefined {
    const { core, isAsking, isKnownLost, group } = node
    const voters: readonly Server[] = group.founders.map((id) => ({ id, suffrage: 'voter' }))
    if (isAsking) return { log: isKnownLost ? 'lost' : 'none', group: undefined, members: voters, isNew: false }
    if (core === undefined) return undefined
    const { memory, configuration, group: name, lastIndex, snapshotIndex } = core.status()
    const members = configuration.servers
    if (memory !== 'whole')
      return { log: isKnownLost || members.length > 0 ? 'lost' : 'none', group: name, members, isNew: false }
    const log = lastIndex <= 1 && snapshotIndex === 0 ? 'founding' : 'member'
    return { log, group: name, members, isNew: this.#lives.get(node)?.isNew ?? false }
  }
}
