import { SeededRandom } from '@cluster/testkit'
import type { RaftCore } from '../../src/core/raft-core.ts'
import type {
  Configuration,
  Entry,
  Index,
  NodeId,
  RaftCoreConfig,
  RaftInitialState,
  RaftInput,
  RaftOutput,
  SnapshotMeta,
} from '../../src/core/types.ts'
import { EntryType } from '../../src/core/types.ts'
import type { DurableState, ElectionState } from './budget.ts'
import { nextHash, Violation } from './checkers.ts'
import { configurationIn, nothing, SimDisk, type Stored } from './disk.ts'
import type { Group } from './group.ts'
import { LogView } from './log-view.ts'
import type { Sabotage } from './sabotage.ts'

export type CoreClass = new (config: RaftCoreConfig, initial: RaftInitialState) => RaftCore

/** The parts of the simulation (`World`) that a node needs. */
export interface NodeHost {
  send(node: SimNode, messages: RaftOutput['messages']): void
  sendSnapshots(node: SimNode, output: RaftOutput): void
  /** Schedules the node's pending disk write. */
  startWrite(node: SimNode): void
  startApply(node: SimNode): void
  announceSoon(node: SimNode): void
  log(node: SimNode, output: RaftOutput): void
}

export interface SimNodeDeps {
  readonly id: NodeId
  /** The group that the node is supposed to belong to. */
  readonly group: Group
  readonly tickLength: number
  readonly config: Omit<RaftCoreConfig, 'id' | 'random'>
  readonly world: NodeHost
  readonly CoreClass: CoreClass
  readonly sabotage: Sabotage
}

interface PendingRead {
  readonly context: number
  readonly index: Index
  readonly invokedAt: Index
}

interface Machine {
  applied: Index
  hash: number
  configuration: Configuration
  configurationIndex: Index
}

/** The contents of a data directory. */
export interface Copy {
  readonly stored: Stored
  readonly applied: Index
}

const noServers: Configuration = { servers: [] }

/**
 * A simulated node that can crash. It consists of a Raft core, a disk, a state machine and the loop that connects them.
 */
export class SimNode {
  readonly id: NodeId
  readonly tickLength: number
  readonly disk: SimDisk
  group: Group
  /** The number of times the process was started. */
  incarnation = 0
  /** The number of times the node lost some or all of its persistent state. */
  diskEpoch = 0
  /** The node's last log index before it most recently lost persistent state. */
  #hadIndex: Index = 0
  /** The process is running, but does not know yet whether it is new or has lost its log. */
  isAsking = false
  /** The node has no log, and has learned that an existing group lists it as a member. */
  isKnownLost = false
  /** Whether the node was started with the addresses of members of `group`, in order to join that group. */
  isJoining = false
  /** The process has exited, and only an operator restarts it. */
  hasLeft = false
  pausedUntil = 0
  /** The disk writes of this process are stalled until this time. */
  hangsUntil = 0
  /** The highest commit index that this process has received from any leader. */
  heardCommit = 0
  core: RaftCore | undefined
  log: LogView | undefined
  isLeader = false
  machine: Machine = { applied: 0, hash: 0, configuration: noServers, configurationIndex: 0 }
  readonly #deps: SimNodeDeps
  #writing: RaftOutput[] = []
  #waiting: RaftOutput[] = []
  #applyQueue: Entry[] = []
  readonly #proposals = new Map<number, Index>()
  readonly #readsAsked = new Map<number, Index>()
  #readsReady: PendingRead[] = []

  constructor(deps: SimNodeDeps) {
    this.#deps = deps
    this.id = deps.id
    this.group = deps.group
    this.tickLength = deps.tickLength
    this.disk = new SimDisk(deps.sabotage)
  }

  get isUp(): boolean {
    return this.core !== undefined
  }
  get isDown(): boolean {
    return !this.isUp && !this.isAsking
  }

  get electionState(): ElectionState {
    const { disk, machine, log } = this
    const status = this.core?.status()
    const onDisk = configurationIn(disk.open())
    const configuration = status?.configuration ?? onDisk
    const committed = status?.committedConfiguration ?? machine.configuration
    return {
      id: this.id,
      lastIndex: status?.lastIndex ?? disk.lastIndex,
      lastTerm: log?.lastTerm ?? disk.lastTerm,
      configuration,
      // Also count the initial peerset as a configuration that may become active again: if a majority of the initial
      // peers lose their logs, they may bootstrap the group anew.
      earlier: [onDisk, committed, this.group.list],
      mayLead: [configuration, committed].some(({ servers }) =>
        servers.some((server) => server.id === this.id && server.suffrage === 'voter'),
      ),
      // Judge by the disk alone, since a crash may lose anything that is only in memory.
      remembers: disk.lastIndex >= this.#hadIndex && disk.isIntact && (status?.memory ?? 'whole') === 'whole',
    }
  }

  get onDisk(): DurableState {
    const { id, disk } = this
    const { lastIndex, lastTerm } = disk
    const stored = disk.open()
    const isCandidate = this.core?.status().role === 'candidate'
    return { id, lastIndex, lastTerm, hardState: stored.hardState, configuration: configurationIn(stored), isCandidate }
  }

  /** Like a real cluster peer, a joining node accepts messages only from its target group until it has a log. */
  listensTo({ group }: SimNode): boolean {
    return !this.isJoining || group === this.group || (this.log?.lastTerm ?? 0) > 0
  }

  /** Starts a process, which first has to decide whether to bootstrap. Returns the number of starts so far. */
  begin(): number {
    this.isAsking = true
    return ++this.incarnation
  }

  found(): void {
    const { firstEntry } = this.group
    this.disk.restore({
      hardState: { term: 1, vote: undefined, group: '' },
      snapshot: undefined,
      entries: [firstEntry],
    })
  }

  start(seed: number): void {
    const { config, CoreClass } = this.#deps
    const random = new SeededRandom(seed)
    const stored = this.disk.open()
    const { hardState, snapshot, entries } = stored
    const initial = { hardState, entries, snapshot: snapshot?.meta, applied: this.machine.applied }
    this.isAsking = false
    this.core = new CoreClass({ ...config, id: this.id, random: () => random.next() }, initial)
    this.log = new LogView(this.core, stored, config.tailEntriesMax)
    this.group.checkers.state(this.id, this.machine.applied, this.machine.hash)
  }

  /**
   * Kills the process, losing its memory and any unsynced writes. Returns true if that interrupted a snapshot
   * installation.
   */
  crash(random: SeededRandom): boolean {
    this.core = undefined
    this.isAsking = false
    this.log = undefined
    this.isLeader = false
    this.hangsUntil = 0
    this.heardCommit = 0
    this.#writing = []
    this.#waiting = []
    this.#applyQueue = []
    this.#proposals.clear()
    this.#readsAsked.clear()
    this.#readsReady = []
    const isTorn = this.disk.crash(random)
    const least = this.disk.snapshot?.meta.index ?? 0
    const most = Math.min(this.machine.applied, this.disk.lastIndex)
    this.#resumeAt(most <= least ? least : random.int(least, most))
    return isTorn
  }

  /** Sets the state machine to the committed state at `applied`, which is never below the snapshot index. */
  #resumeAt(applied: Index): void {
    const { snapshot } = this.disk
    const { configuration = noServers, configurationIndex = 0 } = snapshot?.meta ?? {}
    this.machine = { applied, hash: this.group.checkers.hashAt(applied), configuration, configurationIndex }
    for (const entry of this.disk.open().entries) if (entry.index <= applied) this.#remember(entry)
  }

  /** Copies the node's data directory. */
  copy(): Copy {
    return { stored: this.disk.copy(), applied: this.machine.applied }
  }

  /** Wipes the data directory or restores it from `copy`. The node must be stopped. */
  replace(copy: Copy | undefined, group = this.group): void {
    this.diskEpoch++
    this.group = group
    this.isKnownLost = false
    // A wiped node needs no record of its old last index: the leader tells it how far it must catch up.
    this.#hadIndex = copy === undefined ? 0 : Math.max(this.#hadIndex, this.disk.lastIndex)
    this.disk.restore(copy?.stored ?? nothing)
    this.#resumeAt(copy?.applied ?? 0)
  }

  step(input: RaftInput): void {
    if (this.core === undefined) return
    this.core.step(input)
    this.drain()
  }

  propose(operations: readonly number[], context: number): void {
    const invokedAt = this.group.checkers.invoke()
    for (const operation of operations) this.#proposals.set(operation, invokedAt)
    const data = operations.map((operation) => {
      const bytes = new Uint8Array(4)
      new DataView(bytes.buffer).setUint32(0, operation)
      return bytes
    })
    this.step({ type: 'propose', context, data })
  }

  read(context: number): void {
    this.#readsAsked.set(context, this.group.checkers.invoke())
    this.step({ type: 'read', context })
  }

  drain(): void {
    const { core } = this
    if (core === undefined) return
    const output = core.takeOutput()
    if (output !== undefined) this.#take(core, output)
  }

  #take(core: RaftCore, output: RaftOutput): void {
    const { world, sabotage } = this.#deps
    const { checkers } = this.group
    world.log(this, output)
    this.isLeader = output.role === 'leader'
    const isElected = this.isLeader && checkers.leads(this.id, output.term)
    this.log?.take(core, output, checkers)
    if (isElected && this.log !== undefined) checkers.elected(this.id, output.term, this.log)
    world.send(this, output.messages)
    world.sendSnapshots(this, output)
    if (sabotage.answerEarly) this.#answer(output)
    this.#waiting.push(output)
    if (this.#writing.length === 0) world.startWrite(this)
    if (output.committed.length > 0) {
      for (const entry of output.committed) checkers.committed(this.id, entry, output.term)
      this.#applyQueue.push(...output.committed)
      world.startApply(this)
      if (this.isLeader) world.announceSoon(this)
    }
    for (const { context } of output.refused) this.#readsAsked.delete(context)
    for (const { context, index } of output.reads) {
      this.#readsReady.push({ context, index, invokedAt: this.#readsAsked.get(context) ?? 0 })
      this.#readsAsked.delete(context)
    }
    this.#serveReads()
  }

  /** Merges all queued outputs into one write. */
  beginWrite(): 'nothing' | 'log' | 'snapshot' {
    this.#writing = this.#waiting
    this.#waiting = []
    for (const output of this.#writing) {
      this.disk.write(output, this.group.checkers.hashAt(output.snapshot?.index ?? 0))
    }
    if (this.#deps.sabotage.skipFsync) this.#acknowledge()
    if (this.#writing.length === 0) return 'nothing'
    return this.#writing.some(({ snapshot }) => snapshot) ? 'snapshot' : 'log'
  }

  /** Completes the current write. */
  endWrite(): void {
    this.disk.sync()
    if (!this.#deps.sabotage.skipFsync) this.#acknowledge()
    this.#writing = []
    this.drain()
    if (this.#waiting.length > 0) this.#deps.world.startWrite(this)
  }

  #acknowledge(): void {
    const { core } = this
    if (core === undefined) return
    for (const output of this.#writing) {
      if (output.snapshot !== undefined) this.#install(output.snapshot)
      core.persisted(output.seq)
      if (!this.#deps.sabotage.answerEarly) this.#answer(output)
    }
  }

  #answer(output: RaftOutput): void {
    this.group.checkers.voted(this.id, this.diskEpoch, output)
    this.#deps.world.send(this, output.messagesAfterPersist)
  }

  #install(meta: SnapshotMeta): void {
    this.#applyQueue = this.#applyQueue.filter((entry) => entry.index > meta.index)
    const { index, configuration, configurationIndex } = meta
    this.machine = { applied: index, hash: this.group.checkers.hashAt(index), configuration, configurationIndex }
  }

  apply(): void {
    const { checkers } = this.group
    for (const entry of this.#applyQueue.splice(0)) {
      const { machine } = this
      if (entry.index !== machine.applied + 1) {
        const facts = { id: this.id, index: entry.index, applied: machine.applied }
        throw new Violation('entries are applied in order', facts)
      }
      machine.applied = entry.index
      machine.hash = nextHash(machine.hash, entry)
      checkers.state(this.id, entry.index, machine.hash)
      this.#remember(entry)
      if (entry.type !== EntryType.command) continue
      const operation = new DataView(entry.data.buffer, entry.data.byteOffset).getUint32(0)
      const invokedAt = this.#proposals.get(operation)
      if (invokedAt === undefined) continue
      this.#proposals.delete(operation)
      checkers.acknowledge(operation, entry.index, invokedAt)
    }
    this.core?.applied(this.machine.applied)
    this.#serveReads()
  }

  #remember(entry: Entry): void {
    if (entry.configuration === undefined || entry.index <= this.machine.configurationIndex) return
    this.machine.configuration = entry.configuration
    this.machine.configurationIndex = entry.index
  }

  #serveReads(): void {
    if (this.#readsReady.length === 0) return
    const { applied } = this.machine
    const ready = this.#readsReady.filter((read) => read.index <= applied)
    this.#readsReady = this.#readsReady.filter((read) => read.index > applied)
    for (const { context, invokedAt } of ready) this.group.checkers.read(context, applied, invokedAt)
  }

  /** Takes a durable local snapshot and compacts the log. */
  compact(keepEntries: number, isLazy: boolean): void {
    const { core, machine } = this
    const term = this.log?.termAt(machine.applied)
    if (core === undefined || term === undefined) return
    const { applied: index, hash, configuration, configurationIndex } = machine
    const meta: SnapshotMeta = { index, term, configuration, configurationIndex }
    this.disk.saveSnapshot({ meta, hash })
    core.step({ type: 'compact', meta, keepEntries })
    this.drain()
    const status = core.status()
    if (!isLazy) this.disk.dropTo(status.lastIndex - status.tailEntries)
  }
}
