import type { SeededRandom } from '@cluster/testkit'
import type { NodeId, Server } from '../../src/core/types.ts'
import { decideStart } from '../../src/start/decide.ts'
import { type LogStatus, newerLogStatus } from '../../src/start/log-status.ts'
import type { FaultTarget } from './chaos.ts'
import type { Sabotage } from './sabotage.ts'
import type { SimNode } from './sim-node.ts'
import { tick } from './time.ts'

/** Probability per tick that a waiting process queries another server. */
const askRate = 0.5
/** Ticks before a waiting process also queries the servers that have replied. */
const requeryTicks = 200
/** Ticks before a process that refused to start is restarted. */
const retryTicks = 20

/** The startup state of one process. */
interface Startup {
  readonly incarnation: number
  readonly startedAt: number
  readonly heard: Map<NodeId, LogStatus>
  isNew: boolean
}

interface Opening extends FaultTarget {
  open(node: SimNode): void
}

/**
 * Simulates startup: a server without a log asks the other servers for their log status, and `decideStart` then decides
 * how it starts.
 */
export class Starting {
  readonly #world: Opening
  readonly #random: SeededRandom
  readonly #sabotage: Sabotage
  readonly #startups = new Map<SimNode, Startup>()

  constructor(world: Opening, random: SeededRandom, sabotage: Sabotage) {
    this.#world = world
    this.#random = random
    this.#sabotage = sabotage
  }

  start(node: SimNode): void {
    const startup = { incarnation: node.begin(), startedAt: this.#world.now, heard: new Map(), isNew: false }
    this.#startups.set(node, startup)
    const isInitialPeer = !node.isJoining && node.group.initialPeers.includes(node.id)
    if (isInitialPeer && node.disk.lastIndex === 0) this.#decide(node, startup)
    else this.#world.open(node)
  }

  /** Called on every tick, also after fault injection has stopped. */
  serve(): void {
    for (const [node, startup] of this.#startups) if (node.isAsking) this.#decide(node, startup)
  }

  #decide(node: SimNode, startup: Startup): void {
    const { initialPeers: list } = node.group
    const knownPeers = [...this.#world.nodes.values()].filter(({ group }) => group === node.group).map(({ id }) => id)
    const input = {
      self: node.id,
      disk: node.isKnownLost ? 'lost' : 'none',
      list,
      known: node.diskEpoch === 0 ? [] : knownPeers,
      heard: startup.heard,
      isPatienceOver: this.#world.now - startup.startedAt >= this.#world.swarm.graceTicks * tick,
    } as const
    const step = this.#sabotage.bootstrapAgain ? ({ type: 'found' } as const) : decideStart(input)
    switch (step.type) {
      case 'ask': {
        const again = this.#world.now - startup.startedAt >= requeryTicks * tick ? startup.heard.keys() : []
        for (const id of new Set([...step.whom, ...again])) if (this.#random.chance(askRate)) this.#ask(node, id)
        return
      }
      case 'refuse':
        this.#world.note(node, () => `is refused by ${step.by}`)
        this.#world.crash(node, retryTicks)
        return
      case 'found':
        startup.isNew = true
        node.found()
        break
      case 'return':
        node.isKnownLost = true
    }
    this.#world.note(node, () => JSON.stringify(step))
    this.#world.open(node)
  }

  /** Exchanges log status in both directions. */
  #ask(node: SimNode, id: NodeId): void {
    const to = this.#world.nodes.get(id)
    if (to === undefined) return
    this.#carry(node, to, () => this.#carry(to, node, () => undefined))
  }

  #carry(from: SimNode, to: SimNode, onArrival: () => void): void {
    const reply = this.#logStatusOf(from)
    if (reply === undefined) return
    const { incarnation } = to
    for (const delay of this.#world.network.plan(from.id, to.id, this.#world.now)) {
      const run = () => {
        const startup = this.#startups.get(to)
        if (startup?.incarnation !== incarnation || !(to.isUp || to.isAsking)) return
        startup.heard.set(from.id, newerLogStatus(to.id, startup.heard.get(from.id), reply))
        onArrival()
      }
      this.#world.plan(delay, { node: undefined, incarnation: undefined, run })
    }
  }

  /** The log status that a process reports. */
  #logStatusOf(node: SimNode): LogStatus | undefined {
    const { core, isAsking, isKnownLost, group } = node
    const voters: readonly Server[] = group.initialPeers.map((id) => ({ id, suffrage: 'voter' }))
    if (isAsking) return { log: isKnownLost ? 'lost' : 'none', group: undefined, members: voters, isNew: false }
    if (core === undefined) return undefined
    const { memory, configuration, group: name, lastIndex, snapshotIndex } = core.status()
    const members = configuration.servers
    if (memory !== 'whole')
      return { log: isKnownLost || members.length > 0 ? 'lost' : 'none', group: name, members, isNew: false }
    const log = lastIndex <= 1 && snapshotIndex === 0 ? 'founding' : 'member'
    return { log, group: name, members, isNew: this.#startups.get(node)?.isNew ?? false }
  }
}
