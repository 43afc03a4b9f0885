import {
  type AbortOptions,
  type Clock,
  ClusterError,
  type Logger,
  type Random,
  type Startable,
} from '@cluster/interface'
import { keepRunning, silentLogger, systemClock, systemRandom } from '@cluster/runtime'
import { coreConfig, type RaftConfig, type RaftConfigInput, raftConfig } from '../config.ts'
import type {
  ConfChange,
  Configuration,
  Entry,
  Index,
  NodeId,
  RaftInitialState,
  RaftStatus,
  Term,
} from '../core/types.ts'
import type { ApplyResult, RaftStorage, RaftTransport, StateMachine } from '../ports.ts'
import { MemoryStorage } from '../storage/memory-storage.ts'
import { MemoryNetwork } from '../transport/memory.ts'
import { bootstrapStorage } from './bootstrap.ts'
import { ChangeLines } from './change-lines.ts'
import { Changes, type RaftChange } from './changes.ts'
import { addMember } from './joining.ts'
import { Loop } from './loop.ts'
import { notLeader } from './refusals.ts'
import { Removals } from './removing.ts'

export interface RaftNodeDeps {
  readonly storage: RaftStorage
  readonly transport: RaftTransport
  readonly stateMachine: StateMachine
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

/** What is left out is kept in memory, or taken from the system; nothing is logged. */
export type RaftNodeOptions = Pick<RaftNodeDeps, 'stateMachine'> & Partial<RaftNodeDeps>

type Found = Omit<RaftInitialState, 'applied'>

/**
 * One server of a raft group. It is started once and stopped once. All methods may be called at any time, by any number
 * of callers. What cannot be done is refused with a `ClusterError`; before the start and after the stop that is
 * STOPPED.
 */
export class RaftNode implements Startable {
  readonly id: NodeId
  readonly #deps: RaftNodeDeps
  readonly #config: RaftConfig
  readonly #logger: Logger
  readonly #lines: ChangeLines
  readonly #changes: Changes
  readonly #removals: Removals
  #found: Found | undefined
  #loop: Loop | undefined
  #starting: Promise<void> | undefined
  #stopping: Promise<void> | undefined
  #fatal: ClusterError | undefined
  readonly #fatalListeners: ((error: ClusterError) => void)[] = []

  constructor(options: RaftNodeOptions, config: RaftConfigInput) {
    this.#config = raftConfig.parse(config)
    this.id = this.#config.id
    this.#deps = {
      ...options,
      storage: options.storage ?? new MemoryStorage(),
      transport: options.transport ?? new MemoryNetwork().transport(this.id),
      clock: options.clock ?? systemClock,
      random: options.random ?? systemRandom,
      logger: options.logger ?? silentLogger,
    }
    this.#logger = this.#deps.logger.child('raft')
    this.#lines = new ChangeLines(this.#logger, coreConfig(this.#config, this.#deps.random).electionTicks)
    this.#changes = new Changes(this.#lines)
    const patienceMs = 2 * this.#config.electionTimeoutMs
    this.#removals = new Removals({ node: this, clock: this.#deps.clock, patienceMs })
  }

  /**
   * Makes this node a founder of a new group. To be called on each founder, before `start`. Does nothing, and resolves
   * with false, if the storage has a log already.
   */
  async bootstrap(configuration: Configuration): Promise<boolean> {
    const found = await bootstrapStorage(this.#deps.storage, await this.#open(), configuration)
    if (!found) return false
    this.#found = found
    return true
  }

  /**
   * Reads log and snapshot, brings the state machine up to the snapshot, and joins the group. Throws DATA_DAMAGED, also
   * for a state machine that is ahead of the log, WRONG_CLUSTER, DISK_FAILED.
   */
  start(): Promise<void> {
    this.#starting = this.#start()
    return this.#starting
  }

  /** A leader first hands over to another voter, if there is one. */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop()
    return this.#stopping
  }

  /**
   * Resolves when the items are committed and applied here, with what the state machine returned for each. The items of
   * one call stand side by side in the log.
   *
   * NOT_LEADER, PROPOSAL_DROPPED, BUSY, STOPPED and DISK_FAILED mean that nothing has happened, and nothing will. After
   * UNKNOWN_OUTCOME it may have happened, or may yet, also only to the first items: what must be atomic is one item. An
   * abort gives PROPOSAL_DROPPED or UNKNOWN_OUTCOME, with its reason as the cause.
   */
  async propose(data: Uint8Array | readonly Uint8Array[], options: AbortOptions = {}): Promise<readonly ApplyResult[]> {
    const items = data instanceof Uint8Array ? [data] : data
    if (items.length === 0) return []
    return this.#leading().add({ type: 'propose', data: items }, options)
  }

  /** Resolves when it is committed. Rejects like `propose`, and with MEMBERSHIP_CHANGE_PENDING, LAST_PEER, NOT_A_MEMBER. */
  async changeMembership(change: ConfChange, options: AbortOptions = {}): Promise<void> {
    const loop = this.#leading()
    if (change.type === 'add-non-voter') await loop.freshen()
    await loop.add({ type: 'conf-change', change }, options)
  }

  /**
   * Makes `id` a voter. It first gets the log as a non-voter, so that a peer that is away or far behind is not needed
   * for a majority. Resolves when it is a voter. If the signal fires before, it stays a non-voter, and a later call
   * goes on from there.
   */
  async addMember(id: NodeId, options: AbortOptions = {}): Promise<void> {
    this.#leading()
    await addMember(this, id, options)
  }

  /**
   * Removes `id`, if a majority of the voters that would remain answers within two election timeouts. Otherwise it
   * rejects with QUORUM_NEEDED, and nothing has changed. Also rejects like `changeMembership`.
   */
  async removeMember(id: NodeId, options: AbortOptions = {}): Promise<void> {
    this.#leading()
    await this.#removals.remove(id, options)
  }

  /**
   * Resolves when the state machine here has everything that was committed at the time of the call. What is read after
   * that is linearizable. Rejects with NOT_LEADER or BUSY, and may be repeated.
   */
  async readIndex(options: AbortOptions = {}): Promise<void> {
    return this.#leading().read(options)
  }

  /** Lets a leader tell its followers, or only `to`, at once what is committed, without waiting for the next entries. */
  announceCommit(to?: NodeId): void {
    this.#loop?.announce(to)
  }

  /** Resolves when the state machine here has applied `index`. */
  async waitApplied(index: Index, options: AbortOptions = {}): Promise<void> {
    return this.#running().until(index, options)
  }

  /**
   * Hands leadership over to `to`, or to the voter with the longest log. Resolves when this node does not lead any
   * more. Rejects with PROPOSAL_DROPPED if nobody has taken over within an election timeout. Proposals are refused
   * meanwhile.
   */
  async transferLeadership(to?: NodeId): Promise<void> {
    return this.#leading().transfer(to)
  }

  /** Resolves when this node leads. Until then the process is kept running, which timers of raft do not. */
  whenLeading(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    const end = this.onChange(() => this.isLeader && resolve())
    if (this.isLeader) resolve()
    return keepRunning(promise.finally(end))
  }

  /** Resolves after the next tick, for callers that look at `status` again and again until something has changed. */
  async nextTick({ signal }: AbortOptions = {}): Promise<void> {
    signal?.throwIfAborted()
    await this.#running().nextTick()
    this.#running()
    signal?.throwIfAborted()
  }

  get isLeader(): boolean {
    return this.#changes.current.role === 'leader'
  }

  get leader(): NodeId | undefined {
    return this.#changes.current.leader
  }

  /** The state machine here has applied everything up to this index. */
  get appliedIndex(): Index {
    return this.#changes.current.applied
  }

  /** Everything that the core knows, and how long ago the leader was last heard from, in milliseconds (0 on the leader). */
  status(): RaftStatus & { readonly leaderContactMs: number } {
    const status = this.#running().status()
    return { ...status, leaderContactMs: status.ticksSinceLeader * this.#config.tickMs }
  }

  /** The entries after `index` that the log still has. They may be uncommitted, so this is for recovery only. */
  entriesAfter(index: Index): readonly Entry[] {
    return this.#running().log().entriesAfter(index)
  }

  /** The term of a log entry. Undefined if the log does not have it. */
  termAt(index: Index): Term | undefined {
    return this.#running().log().termAt(index)
  }

  /** Called after each change of role, leader, term, configuration or applied index. Returns what ends it. */
  onChange(listener: (change: RaftChange) => void): () => void {
    return this.#changes.add(listener)
  }

  /**
   * Called when the node has stopped itself, because the disk, the state machine or an invariant of raft has failed. If
   * that has happened already, it is called at once.
   */
  onFatal(listener: (error: ClusterError) => void): void {
    this.#fatalListeners.push(listener)
    if (this.#fatal) listener(this.#fatal)
  }

  async #start(): Promise<void> {
    const found = await this.#open()
    const applied = await this.#restoreIfBehind(found)
    this.#found = undefined
    if (this.#stopping) {
      await this.#deps.storage.close()
      throw new ClusterError('STOPPED', {})
    }
    const { id } = this
    const deps = { ...this.#deps, id, logger: this.#logger, changes: this.#changes }
    const onFatal = (error: ClusterError) => {
      this.#fatal = error
      for (const listener of this.#fatalListeners) listener(error)
    }
    const { group } = this.#config
    const hardState = { ...(group !== undefined && { group }), ...found.hardState }
    this.#loop = new Loop({ ...deps, onFatal }, this.#config, { ...found, hardState, applied })
    await this.#loop.start()
  }

  async #open(): Promise<Found> {
    this.#found ??= await this.#deps.storage.open()
    return this.#found
  }

  async #restoreIfBehind({ snapshot, entries }: Found): Promise<Index> {
    const { stateMachine, storage } = this.#deps
    const last = entries.at(-1)?.index ?? snapshot?.index ?? 0
    const applied = stateMachine.appliedIndex()
    if (applied > last) {
      const why = `the log ends at entry ${last}, but the state machine holds everything up to ${applied}: its end is missing`
      throw new ClusterError('DATA_DAMAGED', { file: storage.location ?? 'the log', offset: 0, why })
    }
    if (!snapshot || applied >= snapshot.index) return applied
    const source = await storage.newestSnapshot()
    if (!source) throw new ClusterError('INTERNAL', { why: `snapshot ${snapshot.index} has gone` })
    try {
      this.#logger.info('restoring the state from a snapshot', { index: snapshot.index, bytes: source.size })
      await stateMachine.restore(source.meta, source.read())
    } finally {
      await source.close()
    }
    return snapshot.index
  }

  #running(): Loop {
    if (!this.#loop) throw new ClusterError('STOPPED', {})
    if (this.#loop.ended) throw this.#loop.ended
    return this.#loop
  }

  #leading(): Loop {
    const loop = this.#running()
    if (!this.isLeader) throw notLeader(this.leader)
    return loop
  }

  async #stop(): Promise<void> {
    // A start that is under way still uses storage and state machine. Its caller is told if it fails.
    await this.#starting?.catch(() => undefined)
    this.#lines.stopping()
    const loop = this.#loop
    if (!loop) return this.#deps.storage.close()
    const others = this.#changes.voters.filter((id) => id !== this.id)
    if (!loop.ended && this.isLeader && others.length > 0) {
      await loop.transfer(undefined).catch((err: unknown) => {
        this.#logger.info('nobody took over the leadership', { err })
      })
    }
    await loop.stop()
  }
}
