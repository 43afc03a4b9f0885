import { SeededRandom } from '@cluster/testkit'
import { RaftCore } from '../../src/core/raft-core.ts'
import type { NodeId, RaftOutput } from '../../src/core/types.ts'
import { nextVoterChange } from '../../src/core/voters.ts'
import { Autopilot, type ChooseVoters } from './autopilot.ts'
import { Chaos, type FaultTarget } from './chaos.ts'
import { Violation } from './checkers.ts'
import { Clients } from './clients.ts'
import { DiskFaults } from './disk-faults.ts'
import { EventQueue } from './event-queue.ts'
import { Group } from './group.ts'
import { Healing } from './healing.ts'
import { SimNetwork } from './network.ts'
import { Operator } from './operator.ts'
import type { Sabotage } from './sabotage.ts'
import { type CoreClass, type NodeHost, SimNode } from './sim-node.ts'
import { Starting } from './starting.ts'
import { drawSwarm, type Swarm } from './swarm.ts'
import { type Counts, countsOf } from './tally.ts'
import { tick } from './time.ts'
import { describe, type SimEvent, SimTransport, type TransportHost } from './transport.ts'

export interface WorldOptions {
  readonly seed: number
  /** The number of events to simulate while faults are injected, before liveness is checked. */
  readonly steps: number
  readonly CoreClass?: CoreClass
  readonly chooseVoters?: ChooseVoters
  readonly sabotage?: Sabotage
  /** Receives a trace line for every event and output. */
  readonly onLine?: (line: string) => void
}

export interface WorldResult extends Counts {
  readonly fingerprint: number
}

/** One deterministic simulation: nodes, disks, links and clients in virtual time. */
export class World implements NodeHost, FaultTarget, TransportHost {
  readonly swarm: Swarm
  readonly groups: readonly Group[]
  readonly nodes = new Map<NodeId, SimNode>()
  readonly network: SimNetwork
  readonly clients: Clients
  readonly autopilot: Autopilot | undefined
  now = 0
  isCalm = false
  readonly #options: WorldOptions
  readonly #random: SeededRandom
  readonly #transport: SimTransport
  readonly #chaos: Chaos
  readonly #diskFaults: DiskFaults
  readonly #operator: Operator
  readonly #starting: Starting
  readonly #events = new EventQueue<SimEvent>()
  readonly #counts = { steps: 0, terms: 0, configurations: 0, snapshots: 0, crashes: 0, tornSnapshots: 0 }
  #fingerprint = 0

  constructor(options: WorldOptions) {
    this.#options = options
    this.swarm = drawSwarm(options.seed)
    this.#random = new SeededRandom(options.seed ^ 0x5eed)
    this.network = new SimNetwork(this.#random, this.swarm)
    this.#transport = new SimTransport(this, this.#random)
    this.clients = new Clients(this, this.#random)
    this.#chaos = new Chaos(this, this.#random)
    this.#diskFaults = new DiskFaults(this, this.#random)
    const { maxVoters } = this.swarm
    const { seed, chooseVoters = nextVoterChange } = options
    this.autopilot = maxVoters === undefined ? undefined : new Autopilot(this, maxVoters, seed, chooseVoters)
    this.#operator = new Operator(this, this.#random)
    this.#starting = new Starting(this, this.#random, options.sabotage ?? {})
    this.groups = this.swarm.groups.map((size, at) => this.#bootstrap('nm'.charAt(at), size))
    this.#onTick()
  }

  #bootstrap(name: string, { voters, spares }: Swarm['groups'][number]): Group {
    const ids = Array.from({ length: voters + spares }, (_, i) => `${name}${i + 1}`)
    const group = new Group(ids.slice(0, voters))
    for (const id of ids) this.#create(id, group)
    return group
  }

  #create(id: NodeId, group: Group): void {
    const { CoreClass = RaftCore, sabotage = {} } = this.#options
    const drift = 1 + (this.#random.next() * 2 - 1) * this.swarm.driftMax
    const tickLength = Math.round(tick * drift)
    const node = new SimNode({ id, group, tickLength, config: this.swarm.core, world: this, CoreClass, sabotage })
    this.nodes.set(id, node)
    node.hasLeft = this.swarm.hasOperator && !group.initialPeers.includes(id)
    if (!node.hasLeft) this.start(node)
  }

  run(): WorldResult {
    while (this.#counts.steps < this.#options.steps) this.next()
    new Healing(this, this.#random, this.#diskFaults).run()
    const sum = (count: (group: Group) => number) => this.groups.reduce((all, group) => all + count(group), 0)
    const counts = {
      ...this.#counts,
      ...this.#diskFaults.counts,
      ...this.#operator.counts,
      ...(this.autopilot?.counts ?? { replacements: 0, spreadings: 0, resignations: 0 }),
      committed: sum(({ checkers }) => checkers.committedIndex),
      acknowledged: sum(({ checkers }) => checkers.writes),
      reads: sum(({ checkers }) => checkers.reads),
      staleMessages: this.#transport.staleMessages,
      foreignMessages: this.#transport.foreignMessages,
    }
    return { ...countsOf((counted) => counts[counted]), fingerprint: this.#fingerprint }
  }

  next(): void {
    const event = this.#events.next()
    if (event === undefined) throw new Error('the event queue is unexpectedly empty')
    this.now = event.time
    this.#counts.steps++
    const { node, incarnation, run, onLost } = event.value
    if (node === undefined) run()
    else if (!node.isUp || (incarnation !== undefined && incarnation !== node.incarnation)) onLost?.()
    else if (node.pausedUntil > this.now) this.#events.add(node.pausedUntil, event.value)
    else run()
  }

  plan(delay: number, simEvent: SimEvent): void {
    this.#events.add(this.now + delay, simEvent)
  }

  /** Schedules `run` for the node's current process only. */
  #planFor(node: SimNode, delay: number, run: () => void): void {
    this.plan(delay, { node, incarnation: node.incarnation, run })
  }

  send(node: SimNode, messages: RaftOutput['messages']): void {
    for (const message of messages) {
      this.#mix(message.type.length * 31 + message.term * 17 + message.id)
      this.note(node, () => `-> ${describe(message)}`)
      this.#transport.send(node, message)
    }
  }

  sendSnapshots(node: SimNode, { snapshotsToSend }: RaftOutput): void {
    for (const wanted of snapshotsToSend) {
      const { snapshot } = node.disk
      if (snapshot === undefined)
        throw new Violation('a leader without a snapshot has its complete log', { id: node.id })
      this.#counts.snapshots++
      this.send(node, [{ type: 'snapshot', from: node.id, ...wanted, meta: snapshot.meta }])
    }
  }

  startWrite(node: SimNode): void {
    const what = node.beginWrite()
    if (what === 'nothing') return
    const { swarm } = this
    const isSlow = !this.isCalm && (what === 'snapshot' || this.#random.chance(swarm.slowDiskRate))
    const delay = this.isCalm ? 50 : this.#random.next() * swarm.diskLatencyMax * (isSlow ? 10 : 1)
    this.#planFor(node, delay, () => this.#endWrite(node))
  }

  #endWrite(node: SimNode): void {
    if (node.hangsUntil <= this.now) node.endWrite()
    else if (node.hangsUntil < Number.POSITIVE_INFINITY) {
      this.#planFor(node, node.hangsUntil - this.now, () => this.#endWrite(node))
    }
  }

  startApply(node: SimNode): void {
    const delay = this.isCalm ? 0 : this.#random.next() * this.swarm.applyLatencyMax
    this.#planFor(node, delay, () => {
      node.apply()
      node.drain()
    })
  }

  announceSoon(node: SimNode): void {
    const delay = this.isCalm ? tick / 5 : this.#random.next() * tick
    this.#planFor(node, delay, () => node.step({ type: 'announce' }))
  }

  log(node: SimNode, output: RaftOutput): void {
    this.#mix(output.term * 131 + output.entries.length * 7 + output.committed.length)
    for (const { text, data } of output.trace) {
      if (text === 'became leader') this.#onElected(node)
      if (text === 'configuration committed') this.#counts.configurations++
      this.note(node, () => `${text} ${JSON.stringify(data)}`)
    }
    for (const { code } of output.refused) this.note(node, () => `refuses ${code}`)
  }

  note(node: SimNode | undefined, text: () => string): void {
    this.#options.onLine?.(`${this.now} ${node?.id ?? 'the world'} ${text()}`)
  }

  #onElected(node: SimNode): void {
    this.#counts.terms++
    if (!this.isCalm && this.#chaos.onElected()) this.#planFor(node, 0, () => this.#chaos.changeMembers(node))
  }

  #mix(value: number): void {
    this.#fingerprint = (Math.imul(this.#fingerprint ^ value, 0x01_00_01_93) + this.now) | 0
  }

  start(node: SimNode): void {
    this.#starting.start(node)
  }

  open(node: SimNode): void {
    node.start(this.#random.int(0, 2 ** 31))
    this.note(node, () => 'starts')
    const onTick = () => {
      this.#planFor(node, node.tickLength, onTick)
      node.step({ type: 'tick' })
    }
    this.#planFor(node, this.#random.next() * node.tickLength, onTick)
    node.drain()
  }

  crash(node: SimNode, downTicks?: number): void {
    this.#counts.crashes++
    this.note(node, () => 'crashes')
    if (node.crash(this.#random)) this.#counts.tornSnapshots++
    this.#transport.endOf(node.id)
    for (const other of this.nodes.values()) {
      if (other !== node && this.#random.chance(0.7)) this.disconnect(other, node.id)
    }
    if (downTicks === undefined) return
    const run = () => {
      if (node.isDown && !node.hasLeft) this.start(node)
    }
    this.plan(downTicks * tick, { node: undefined, incarnation: undefined, run })
  }

  disconnect(node: SimNode, peer: NodeId): void {
    const run = () => node.step({ type: 'disconnected', peer })
    this.plan(this.#random.next() * tick, { node, incarnation: undefined, run })
  }

  #onTick(): void {
    this.plan(tick, { node: undefined, incarnation: undefined, run: () => this.#onTick() })
    this.clients.serve()
    this.#chaos.compact()
    this.#starting.serve()
    this.#operator.serve()
    if (this.isCalm) return
    this.#chaos.injectFaults()
    this.#diskFaults.injectFaults()
    this.#operator.injectFaults()
  }
}
