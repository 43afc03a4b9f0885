import {
  type AbortOptions,
  type Clock,
  ClusterError,
  isClusterError,
  type Logger,
  type PeerId,
  type PeerStatus,
} from '@cluster/interface'
import type { Configuration, RaftNode, Suffrage } from '@cluster/raft'
import { Deadline } from '@cluster/runtime'
import type { CommitWatch } from './commit-watch.ts'
import type { VoterPolicy } from './voter-policy.ts'

/** How long a non-voter that has caught up waits for a free vote. A Go leader never promotes a member. */
const VOTE_WAIT_MS = 10_000

/** What a starting peer waits for. */
export type Waiting =
  /** An existing member must add this peer. */
  | { readonly for: 'membership' }
  /** A quorum of voters must be up. `missing` lists the members that are not connected. */
  | { readonly for: 'leader'; readonly missing: readonly PeerId[] }
  /** The leader must announce its commit index. */
  | { readonly for: 'commit-index'; readonly leader: PeerId }
  | { readonly for: 'log'; readonly applied: number; readonly target: number }
  /** The leader promotes this peer to a voter once it has caught up. */
  | { readonly for: 'vote' }

export interface MembershipDeps {
  readonly raft: Pick<RaftNode, 'id' | 'status' | 'leader' | 'appliedIndex' | 'onChange' | 'readIndex' | 'waitApplied'>
  readonly watch: CommitWatch
  /** Whether a peer is currently connected. */
  readonly isConnected: (peer: PeerId) => boolean
  readonly logger: Logger
  /** Without this, a peer is ready only as a voter. */
  readonly voting?:
    | { readonly policy: Pick<VoterPolicy, 'expectsVote' | 'onChange'>; readonly clock: Clock }
    | undefined
}

/** Tracks the peerset, the leader, and whether this peer is ready. */
export class Membership {
  readonly #deps: MembershipDeps
  readonly #stop = new AbortController()
  readonly #watchers = new Set<() => void>()
  readonly #subscriptions = new DisposableStack()
  readonly #onReady: (() => void)[] = []
  readonly #onRemoved = new Set<() => void>()
  /**
   * The log index that this peer must apply to be caught up. Everything that was committed when this process started is
   * at or below this index.
   */
  #target: number | undefined
  #isReady = false
  #configuration: Configuration | undefined
  #peers: readonly PeerId[] = []
  #voters: readonly PeerId[] = []
  #wasMember = false
  #isRemoved = false

  /** The raft node must have been started. */
  constructor(deps: MembershipDeps) {
    this.#deps = deps
    this.#subscriptions.defer(deps.raft.onChange(({ configuration }) => this.#update(configuration)))
    this.#subscriptions.defer(deps.watch.onHeard(() => this.#update(this.#configuration)))
    if (deps.voting) this.#subscriptions.defer(deps.voting.policy.onChange(() => this.#update(this.#configuration)))
    this.#update(deps.raft.status().configuration)
    // Accept a commit index from any member, and also from the leader that raft follows. That leader may not be a known
    // member, if it joined while this peer was offline. If this peer has no peerset yet, accept a commit index from any
    // leader.
    deps.watch.heed((from) => this.isMember(from) || this.leader() === from || this.peers().length === 0)
  }

  /** Voters and non-voters of the latest configuration, sorted. */
  peers(): readonly PeerId[] {
    return this.#peers
  }

  voters(): readonly PeerId[] {
    return this.#voters
  }

  isMember(peer: PeerId): boolean {
    return this.#suffrageOf(peer) !== undefined
  }

  leader(): PeerId | undefined {
    return this.#deps.raft.leader
  }

  /** Members that are not connected now. */
  missing(): readonly PeerId[] {
    const { raft, isConnected } = this.#deps
    return this.peers().filter((peer) => peer !== raft.id && !isConnected(peer))
  }

  status(): Omit<PeerStatus, 'cluster'> {
    const { raft } = this.#deps
    const stopped = {
      role: 'follower',
      leader: undefined,
      applied: raft.appliedIndex,
      commit: raft.appliedIndex,
      leaderContactMs: undefined,
    } as const
    const { role, leader, applied, commit, leaderContactMs } = this.#raftStatus() ?? stopped
    const suffrage = this.#suffrageOf(raft.id)
    const active = role === 'pre-candidate' ? 'candidate' : role
    return {
      ready: this.#isReady && leader !== undefined,
      role: suffrage === undefined ? 'outsider' : suffrage === 'non-voter' ? 'non-voter' : active,
      leader,
      appliedIndex: applied,
      commitIndex: commit,
      leaderContactMs,
    }
  }

  /** Resolves with the leader when one is known. */
  async whenLeader(options: AbortOptions = {}): Promise<PeerId> {
    return this.leader() ?? this.until(() => this.leader(), options)
  }

  /** Calls `listener` on every raft state change. Returns an unsubscribe function. */
  onLook(listener: () => void): () => void {
    this.#watchers.add(listener)
    return () => void this.#watchers.delete(listener)
  }

  /** Calls `check` now and on every raft state change, and resolves with its first result that is not undefined. */
  until<T>(check: () => T | undefined, { signal }: AbortOptions = {}): Promise<T> {
    const ended = signal === undefined ? this.#stop.signal : AbortSignal.any([signal, this.#stop.signal])
    return new Promise((resolve, reject) => {
      const finish = (settle: () => void) => {
        this.#watchers.delete(attempt)
        ended.removeEventListener('abort', onAbort)
        settle()
      }
      const onAbort = () => finish(() => reject(ended.reason))
      const attempt = () => {
        try {
          const found = check()
          if (found !== undefined) finish(() => resolve(found))
        } catch (err) {
          finish(() => reject(err))
        }
      }
      if (ended.aborted) {
        reject(ended.reason)
        return
      }
      ended.addEventListener('abort', onAbort, { once: true })
      this.#watchers.add(attempt)
      attempt()
    })
  }

  /**
   * Resolves when this peer is a member, knows the leader, has applied everything that was committed when this process
   * started, and has its vote if one is free. `onWaiting` is called whenever the reason for waiting changes.
   */
  async whenReady({
    signal,
    onWaiting,
  }: AbortOptions & { onWaiting?: ((waiting: Waiting) => void) | undefined } = {}): Promise<void> {
    const options = signal === undefined ? {} : { signal }
    const wait = async (waiting: () => Waiting | undefined): Promise<void> => {
      const now = waiting()
      if (now === undefined) return
      onWaiting?.(now)
      await this.until(() => (waiting() === undefined ? true : undefined), options)
    }
    await wait(() => (this.isMember(this.#deps.raft.id) ? undefined : { for: 'membership' }))
    await wait(() => (this.leader() === undefined ? { for: 'leader', missing: this.missing() } : undefined))
    await this.whenCaughtUp({ ...options, onWaiting })
    if (this.#expectsVote()) {
      onWaiting?.({ for: 'vote' })
      await this.#awaitVote(options)
      await wait(() => (this.isMember(this.#deps.raft.id) ? undefined : { for: 'membership' }))
    }
    this.#isReady = true
    for (const listener of this.#onReady.splice(0)) listener()
  }

  #expectsVote(): boolean {
    const { raft, voting } = this.#deps
    const suffrage = this.#suffrageOf(raft.id)
    return (
      suffrage === undefined || (suffrage === 'non-voter' && (voting?.policy.expectsVote(this.#voters.length) ?? true))
    )
  }

  async #awaitVote(options: AbortOptions): Promise<void> {
    const { voting } = this.#deps
    const deadline = voting && new Deadline(voting.clock, VOTE_WAIT_MS, options)
    try {
      await this.until(() => (this.#expectsVote() ? undefined : true), deadline ?? options)
    } catch (err) {
      if (!deadline?.hasPassed) throw err
    } finally {
      deadline?.end()
    }
  }

  /** Calls `listener` once, when `whenReady` next resolves. */
  onReady(listener: () => void): void {
    this.#onReady.push(listener)
  }

  /** Whether this peer has applied everything that was committed when this process started. */
  get isCaughtUp(): boolean {
    return this.#target !== undefined && this.#deps.raft.appliedIndex >= this.#target
  }

  /** Throws CATCHING_UP while a local read could miss writes acknowledged before this process started. */
  assertCaughtUp(): void {
    if (this.isCaughtUp) return
    const { applied, lastIndex } = this.#deps.raft.status()
    const target = this.#target ?? Math.max(this.#deps.watch.highest, lastIndex)
    throw new ClusterError('CATCHING_UP', { applied, target })
  }

  async whenCaughtUp({
    signal,
    onWaiting,
  }: AbortOptions & { onWaiting?: ((waiting: Waiting) => void) | undefined } = {}): Promise<void> {
    const options = signal === undefined ? {} : { signal }
    const { raft } = this.#deps
    while (this.#target === undefined) {
      const leader = await this.whenLeader(options)
      if (this.#target !== undefined) break
      onWaiting?.({ for: 'commit-index', leader })
      if (leader === raft.id) await this.#takeOwnTarget(options)
      else await this.until(() => (this.#target !== undefined || this.leader() !== leader ? true : undefined), options)
    }
    if (this.isCaughtUp) return
    onWaiting?.({ for: 'log', applied: raft.appliedIndex, target: this.#target })
    await raft.waitApplied(this.#target, { signal: AbortSignal.any([this.#stop.signal, ...(signal ? [signal] : [])]) })
  }

  /**
   * Calls `listener` when this peer's removal is committed. If the removal is already committed, `listener` is called
   * immediately. That can happen because a leader may report the removal as soon as the raft node starts.
   */
  onRemoved(listener: () => void): void {
    this.#onRemoved.add(listener)
    if (this.#isRemoved) listener()
  }

  /**
   * Returns the voters to ask whether this peer's removal is committed. The list is empty if this peer is still in the
   * latest peerset, or if there is a leader that can report the commit.
   */
  successors(): readonly PeerId[] {
    const { raft } = this.#deps
    if (!this.#wasMember || this.isMember(raft.id) || this.leader() !== undefined) return []
    return (this.#configuration?.servers ?? []).filter(({ suffrage }) => suffrage === 'voter').map(({ id }) => id)
  }

  /** Call this when the voters from `successors` have confirmed that this peer's removal is committed. */
  confirmRemoved(): void {
    if (this.successors().length > 0) this.#notifyRemoved()
  }

  /** Rejects current and future waiters with `reason`. */
  stop(reason: ClusterError = new ClusterError('STOPPED', {})): void {
    this.#subscriptions.dispose()
    this.#stop.abort(reason)
  }

  #update(configuration: Configuration | undefined): void {
    this.#takeAnnouncedTarget()
    this.#checkRemoved(configuration)
    for (const attempt of [...this.#watchers]) attempt()
  }

  /**
   * Sets `#target`, the index that this peer must apply to be caught up, to the first commit index that the leader
   * announces. Later announcements would also include writes made after startup.
   */
  #takeAnnouncedTarget(): void {
    const { raft, watch } = this.#deps
    if (this.#target !== undefined || watch.heard === undefined || watch.heard.from !== raft.leader) return
    this.#target = watch.heard.index
  }

  /**
   * Used when this peer is the leader: sets `#target`, the log index that this peer must apply to be caught up. A
   * leader has applied all committed entries once `readIndex` resolves.
   */
  async #takeOwnTarget(options: AbortOptions): Promise<void> {
    const { raft } = this.#deps
    try {
      await raft.readIndex(options)
      this.#target ??= raft.appliedIndex
    } catch (err) {
      options.signal?.throwIfAborted()
      this.#deps.logger.debug('this peer lost the leadership before it could confirm that its pinset is up to date', {
        err,
      })
      await this.until(() => (raft.leader === raft.id ? undefined : true), options)
    }
  }

  /**
   * Notifies the listeners if this peer's removal is committed. The listeners are not notified while this peer still
   * lacks committed log entries, because one of those entries may add this peer again.
   */
  #checkRemoved(configuration: Configuration | undefined): void {
    const { raft, watch } = this.#deps
    const isNew = configuration !== this.#configuration
    if (isNew) {
      const servers = configuration?.servers ?? []
      this.#peers = servers.map(({ id }) => id).sort()
      this.#voters = servers.flatMap(({ id, suffrage }) => (suffrage === 'voter' ? id : [])).sort()
    }
    this.#configuration = configuration
    const isAbsent = !this.isMember(raft.id)
    if (!isNew && !(isAbsent && this.#wasMember)) return
    const status = this.#raftStatus()
    if (status === undefined) return
    const { committedConfiguration, commit } = status
    const isMember = committedConfiguration.servers.some(({ id }) => id === raft.id)
    if (isMember) {
      this.#wasMember = true
      this.#isRemoved = false
    }
    if (isMember || !isAbsent || !this.#wasMember || commit < watch.highest) return
    this.#notifyRemoved()
  }

  #notifyRemoved(): void {
    this.#wasMember = false
    this.#isRemoved = true
    for (const listener of this.#onRemoved) listener()
  }

  /** Returns the raft status, or undefined if the raft node has stopped. */
  #raftStatus(): ReturnType<RaftNode['status']> | undefined {
    try {
      return this.#deps.raft.status()
    } catch (err) {
      if (isClusterError(err)) return undefined
      throw err
    }
  }

  #suffrageOf(peer: PeerId): Suffrage | undefined {
    return this.#configuration?.servers.find(({ id }) => id === peer)?.suffrage
  }
}
