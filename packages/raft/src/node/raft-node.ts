import { type AbortOptions, ClusterError, type Logger, type Startable } from '@cluster/interface'
import { keepRunning, silentLogger, systemClock, systemRandom, unlessAborted } from '@cluster/runtime'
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
import type { ApplyResult } from '../ports.ts'
import { MemoryStorage } from '../storage/memory-storage.ts'
import { MemoryNetwork } from '../transport/memory.ts'
import { bootstrapStorage } from './bootstrap.ts'
import { ChangeLogger } from './change-logger.ts'
import { Changes, type RaftChange } from './changes.ts'
import { addMember } from './joining.ts'
import type { AppliedListener, RaftNodeDeps } from './loop.ts'
import { Loop } from './loop.ts'
import { notLeader } from './refusals.ts'
import { GuardedChanges } from './removing.ts'

/** Omitted dependencies default to in-memory storage and transport, the system clock and RNG, and no logging. */
export type RaftNodeOptions = Pick<RaftNodeDeps, 'stateMachine'> & Partial<RaftNodeDeps>

export interface ProposeOptions extends AbortOptions {
  /**
   * Rejects with NOT_LEADER unless this node leads in that term. A caller that gets no answer then knows that the entries
   * are in that term's part of the log, or will never be applied.
   */
  readonly term?: Term | undefined
}

type StoredState = Omit<RaftInitialState, 'applied'>

/**
 * One server of a Raft group. It can be started and stopped only once. All methods may be called at any time, also
 * concurrently. Failures are `ClusterError`s, with code STOPPED before `start` and after `stop`. A pending call keeps
 * the process alive; an idle node does not.
 */
export class RaftNode implements Startable {
  readonly id: NodeId
  readonly #deps: RaftNodeDeps
  readonly #config: RaftConfig
  readonly #logger: Logger
  readonly #changeLogger: ChangeLogger
  readonly #changes: Changes
  readonly #guarded: GuardedChanges
  /** Aborted when the node is asked to stop, or stops itself. */
  readonly #ended = new AbortController()
  #found: StoredState | undefined
  #loop: Loop | undefined
  #starting: Promise<void> | undefined
  #stopping: Promise<void> | undefined
  #fatal: ClusterError | undefined
  readonly #fatalListeners: ((error: ClusterError) => void)[] = []
  readonly #appliedListeners = new Set<AppliedListener>()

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
    this.#changeLogger = new ChangeLogger(this.#logger, coreConfig(this.#config, this.#deps.random).electionTicks)
    this.#changes = new Changes(this.#changeLogger)
    const timeoutMs = 2 * this.#config.electionTimeoutMs
    this.#guarded = new GuardedChanges({ node: this, clock: this.#deps.clock, timeoutMs })
  }

  /**
   * Bootstraps a new group. Call it on each initial peer, before `start`. If the storage already has a log, it does
   * nothing and resolves to false.
   */
  async bootstrap(configuration: Configuration): Promise<boolean> {
    const found = await bootstrapStorage(this.#deps.storage, await this.#open(), configuration)
    if (!found) return false
    this.#found = found
    return true
  }

  /**
   * Loads the log and snapshot, restores the state machine if it is behind the snapshot, and joins the group. Throws
   * WRONG_CLUSTER, DISK_FAILED or DATA_DAMAGED (also if the state machine is ahead of the log).
   */
  start(): Promise<void> {
    this.#starting = this.#start()
    return this.#starting
  }

  /** Stops the node. A leader first transfers leadership to another voter, if there is one. */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop()
    return this.#stopping
  }

  /**
   * Resolves with the state machine's result for each item, once all are committed and applied locally. The items of
   * one call are contiguous in the log.
   *
   * NOT_LEADER, PROPOSAL_DROPPED, BUSY, STOPPED and DISK_FAILED mean that nothing was or will be applied. After
   * UNKNOWN_OUTCOME, the items or a prefix of them may still be applied, so put anything atomic in a single item.
   * Aborting rejects with PROPOSAL_DROPPED or UNKNOWN_OUTCOME, with the abort reason as the cause.
   */
  async propose(
    data: Uint8Array | readonly Uint8Array[],
    options: ProposeOptions = {},
  ): Promise<readonly ApplyResult[]> {
    const items = data instanceof Uint8Array ? [data] : data
    if (items.length === 0) return []
    return this.#leading(options.term).add({ type: 'propose', data: items }, options)
  }

  /**
   * Resolves when the change is committed. Rejects like `propose`, or with MEMBERSHIP_CHANGE_PENDING, LAST_PEER or
   * NOT_A_MEMBER.
   */
  async changeMembership(change: ConfChange, options: ProposeOptions = {}): Promise<void> {
    if (change.type === 'add-non-voter') await this.#leading().freshen()
    await this.#leading(options.term).add({ type: 'conf-change', change }, options)
  }

  /**
   * Adds `id` as a voter, and resolves once the peer has become a voter. The peer first catches up as a non-voter, so
   * that the quorum never depends on an offline or lagging peer. If the signal aborts before the promotion, the peer
   * stays a non-voter, and a later call can complete the promotion.
   */
  async addMember(id: NodeId, options: AbortOptions = {}): Promise<void> {
    this.#leading()
    await addMember(this, id, options)
  }

  /**
   * Removes `id` if a quorum of the remaining voters responds within two election timeouts. Otherwise rejects with
   * QUORUM_NEEDED and changes nothing. Also rejects like `changeMembership`.
   */
  async removeMember(id: NodeId, options: ProposeOptions = {}): Promise<void> {
    this.#leading()
    await this.#guarded.apply({ type: 'remove', id }, options)
  }

  /**
   * Promotes or demotes a member, if a quorum of the resulting voters responds within two election timeouts. Otherwise
   * changes nothing, and rejects with PROPOSAL_DROPPED for a promotion or QUORUM_NEEDED for a demotion. Also rejects like
   * `changeMembership`.
   */
  async changeVoter(change: ConfChange & { type: 'add-voter' | 'demote' }, options: AbortOptions = {}): Promise<void> {
    this.#leading()
    await this.#guarded.apply(change, options)
  }

  /**
   * Resolves once the local state machine has applied everything committed at the time of the call, so that a
   * subsequent read is linearizable. Rejects with NOT_LEADER or BUSY, and is safe to retry.
   */
  async readIndex(options: AbortOptions = {}): Promise<void> {
    return this.#leading().read(options)
  }

  /**
   * Makes a leader send its commit index to all followers, or only to the follower `to`, without waiting for the next
   * append.
   */
  announceCommit(to?: NodeId): void {
    this.#loop?.announce(to)
  }

  /** Resolves when the local state machine has applied `index`. */
  async waitApplied(index: Index, options: AbortOptions = {}): Promise<void> {
    return this.#running().until(index, options)
  }

  /**
   * Transfers leadership to `to`, or to the voter with the longest log. Resolves when this node is no longer the
   * leader. Rejects with PROPOSAL_DROPPED if no voter takes over within an election timeout. Proposals are rejected
   * meanwhile.
   */
  async transferLeadership(to?: NodeId): Promise<void> {
    return this.#leading().transfer(to)
  }

  /**
   * Resolves when this node is the leader; may be called before `start`. Rejects with STOPPED once `stop` is called,
   * with the error of a fatal stop, or with the signal's reason.
   */
  async whenLeading({ signal }: AbortOptions = {}): Promise<void> {
    const ended = AbortSignal.any(signal ? [this.#ended.signal, signal] : [this.#ended.signal])
    ended.throwIfAborted()
    if (this.isLeader) return
    const { promise, resolve } = Promise.withResolvers<void>()
    const unsubscribe = this.onChange(() => this.isLeader && resolve())
    await keepRunning(unlessAborted(promise, ended)).finally(unsubscribe)
  }

  /** Resolves after the next tick, for callers that poll `status`. */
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

  get term(): Term {
    return this.#changes.current.term
  }

  /** The last index applied to the local state machine. */
  get appliedIndex(): Index {
    return this.#changes.current.applied
  }

  /** The core's status, plus the milliseconds since the last contact with the leader (0 on the leader). */
  status(): RaftStatus & { readonly leaderContactMs: number } {
    const status = this.#running().status()
    return { ...status, leaderContactMs: status.ticksSinceLeader * this.#config.tickMs }
  }

  /** The uncompacted entries after `index`. They may be uncommitted, so use this for recovery only. */
  entriesAfter(index: Index): readonly Entry[] {
    return this.#running().log().entriesAfter(index)
  }

  /** The term of a log entry. Undefined if the log does not have it. */
  termAt(index: Index): Term | undefined {
    return this.#running().log().termAt(index)
  }

  /**
   * Calls `listener` after each change of role, leader, term, configuration or applied index. Returns a function that
   * unsubscribes.
   */
  onChange(listener: (change: RaftChange) => void): () => void {
    return this.#changes.add(listener)
  }

  /**
   * Calls `listener` with the entries of all types that were just applied, and with one result for each. It does not get
   * the entries that a snapshot has replaced. Returns a function that unsubscribes.
   */
  onApplied(listener: AppliedListener): () => void {
    this.#appliedListeners.add(listener)
    return () => void this.#appliedListeners.delete(listener)
  }

  /**
   * Calls `listener` when the node stops itself after a disk failure, a state machine error or an invariant violation.
   * If that has already happened, the listener is called immediately.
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
      this.#ended.abort(error)
      for (const listener of this.#fatalListeners) listener(error)
    }
    const onApplied: AppliedListener = (entries, results) => {
      for (const listener of this.#appliedListeners) listener(entries, results)
    }
    const { group } = this.#config
    const hardState = { ...(group !== undefined && { group }), ...found.hardState }
    this.#loop = new Loop({ ...deps, onFatal, onApplied }, this.#config, { ...found, hardState, applied })
    await this.#loop.start()
  }

  async #open(): Promise<StoredState> {
    this.#found ??= await this.#deps.storage.open()
    return this.#found
  }

  async #restoreIfBehind({ snapshot, entries }: StoredState): Promise<Index> {
    const { stateMachine, storage } = this.#deps
    const last = entries.at(-1)?.index ?? snapshot?.index ?? 0
    const applied = stateMachine.appliedIndex()
    if (applied > last) {
      const why = `the log ends at entry ${last}, but the state machine has applied entry ${applied}: entries are missing from the log`
      throw new ClusterError('DATA_DAMAGED', { file: storage.location ?? 'the log', offset: 0, why })
    }
    if (!snapshot || applied >= snapshot.index) return applied
    const source = await storage.newestSnapshot()
    if (!source) throw new ClusterError('INTERNAL', { why: `snapshot ${snapshot.index} is missing` })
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

  #leading(term = this.term): Loop {
    const loop = this.#running()
    if (!this.isLeader || term !== this.term) throw notLeader(this.leader)
    return loop
  }

  async #stop(): Promise<void> {
    this.#ended.abort(new ClusterError('STOPPED', {}))
    // Wait for a pending `start`, which still uses the storage and state machine. Ignore its error here, since the
    // caller of `start` receives it.
    await this.#starting?.catch(() => undefined)
    this.#changeLogger.stopping()
    const loop = this.#loop
    if (!loop) return this.#deps.storage.close()
    const others = this.#changes.voters.filter((id) => id !== this.id)
    if (!loop.ended && this.isLeader && others.length > 0) {
      await loop.transfer(undefined).catch((err: unknown) => {
        this.#logger.info('leadership transfer failed; stopping anyway', { err })
      })
    }
    await loop.stop()
  }
}
