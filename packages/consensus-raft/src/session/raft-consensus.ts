import {
  type AbortOptions,
  type BatchedWrite,
  ClusterError,
  type CommittedWrite,
  type Consensus,
  type DecidePin,
  isClusterError,
  isOneOf,
  type PeerId,
  type Pin,
  type WriteOptions,
} from '@cluster/interface'
import { Deadline } from '@cluster/runtime'
import { writeInAnyTerm } from '../fallbacks.ts'
import { encodeAccountCommand, withStamp } from '../log/account-command.ts'
import type { PinState } from '../log/pin-state.ts'
import { batchOf, memberWriteOf, opOf, pinWriteOf, type Write } from '../log/write.ts'
import type { RaftRemote } from '../remote.ts'
import { Attempt } from './attempt.ts'
import { readBarrier } from './consistent-read.ts'
import { type LeaderService, LeaderWrites, type LeaderWritesDeps } from './leader-writes.ts'
import type { Membership } from './membership.ts'
import { ReadYourWrites } from './read-your-writes.ts'
import { whileLeader } from './while-leader.ts'

export interface RaftConsensusDeps extends LeaderWritesDeps {
  readonly membership: Membership
  readonly state: Pick<PinState, 'get' | 'onChange' | 'rows'>
  readonly remote: Omit<RaftRemote, 'id' | 'clusterId' | 'peerAdd' | 'comparePinset'> & LeaderWritesDeps['remote']
  /** How long a write is retried; 0 retries until its signal aborts. */
  readonly waitForLeaderMs: number
  /** Delay before a write is retried. The retry happens sooner if a new leader is elected. */
  readonly retryDelayMs: number
}

type Call = { readonly signal: AbortSignal }

/** What has become of a write so far. */
interface Progress {
  /** The outcomes of the first items, which attempts without a reply have committed. */
  readonly outcomes: string[]
  /** The error of the last attempt. */
  failure: unknown
  /** Whether the last attempt may have been applied, or may still be. */
  isUncertain: boolean
}

/** After these errors nothing was written, and another attempt can succeed. */
const NOT_DONE = ['NOT_LEADER', 'PROPOSAL_DROPPED', 'PEER_UNREACHABLE'] as const
/** After these errors the write may have been applied. RPC_FAILED is an error that this release does not know. */
const MAYBE_DONE = ['UNKNOWN_OUTCOME', 'RPC_LOST', 'RPC_FAILED'] as const
/** Errors from a remote leader that is shutting down. One of release 2.0.0 also returns them after it has proposed. */
const LEADER_STOPPING = ['STOPPED', 'DISK_FAILED'] as const

/**
 * Writes pins, account commands and peerset changes through raft: directly on the leader, and by forwarding on a
 * follower. Until `waitForLeaderMs` has passed, it retries whatever was certainly not applied, and nothing else
 * (docs/internals/raft.md#writes-take-effect-at-most-once).
 */
export class RaftConsensus implements Consensus {
  readonly #deps: RaftConsensusDeps
  readonly #leaderWrites: LeaderWrites
  readonly #readYourWrites: ReadYourWrites
  readonly #stampPrefix: string
  #stamps = 0
  readonly asLeader: LeaderService

  constructor(deps: RaftConsensusDeps) {
    this.#deps = deps
    this.#leaderWrites = new LeaderWrites(deps)
    this.#readYourWrites = new ReadYourWrites(deps.state, deps.clock)
    this.#stampPrefix = `${deps.raft.id.slice(-6)}.${Math.round(deps.clock.now()).toString(36)}`
    this.asLeader = this.#leaderWrites.service
  }

  logPin(pin: Pin | DecidePin, options?: WriteOptions): Promise<void> {
    return this.#log('pin', pin, options)
  }

  logUnpin(pin: Pin | DecidePin, options?: WriteOptions): Promise<void> {
    return this.#log('unpin', pin, options)
  }

  /**
   * Commits the writes with one proposal, and on a follower with one RPC. Each write is still an ordinary log entry,
   * which Go peers and all releases can apply.
   */
  async logBatch(writes: readonly BatchedWrite[], options: WriteOptions = {}): Promise<boolean> {
    if (writes.length === 0) return true
    const batch = batchOf(writes, options.operation)
    const committed = batch && (await this.#step('raft: batch', () => this.#write(batch, options)))
    if (committed === undefined) return false
    await this.#whenApplied(committed.index, options)
    return true
  }

  /** Implements `AccountLog.commit`. */
  async logCommands(commands: readonly string[], options: AbortOptions = {}): Promise<readonly string[]> {
    const items = commands.map((json) =>
      encodeAccountCommand(withStamp(json, `${this.#stampPrefix}.${this.#stamps++}`)),
    )
    const committed = await this.#step('raft: accounts', () => this.#write({ type: 'commands', items }, options))
    await this.#whenApplied(committed?.index ?? 0, options)
    return committed?.outcomes ?? []
  }

  /** Implements `AccountLog.commitIf`. */
  logCommandsIf(
    condition: () => boolean,
    commands: readonly string[],
    options?: AbortOptions,
  ): Promise<readonly string[] | undefined> {
    return this.#leaderWrites.commitIf(condition, commands, options)
  }

  async addPeer(peer: PeerId, options?: AbortOptions): Promise<void> {
    await this.#write(memberWriteOf('add-peer', peer), options)
  }

  async rmPeer(peer: PeerId, options?: AbortOptions): Promise<void> {
    await this.#write(memberWriteOf('remove-peer', peer), options)
  }

  readBarrier(options?: AbortOptions): Promise<void> {
    return readBarrier(this.#deps, options)
  }

  peers(): readonly PeerId[] {
    return this.#deps.membership.peers()
  }

  voters(): readonly PeerId[] {
    return this.#deps.membership.voters()
  }

  leader(): PeerId | undefined {
    return this.#deps.membership.leader()
  }

  /** Call this before stopping the raft node. */
  stop(): void {
    this.#leaderWrites.stop()
    this.#readYourWrites.stop()
    this.#deps.membership.stop()
  }

  async #whenApplied(index: number, options: AbortOptions): Promise<void> {
    const { raft, clock, waitForLeaderMs } = this.#deps
    if (raft.appliedIndex >= index) return
    using deadline = new Deadline(clock, waitForLeaderMs, options)
    try {
      await raft.waitApplied(index, deadline)
    } catch (err) {
      // The caller plans its next write from this peer's pinset, so it must not go on.
      throw new ClusterError('UNKNOWN_OUTCOME', {}, { cause: err })
    }
  }

  async #log(type: 'pin' | 'unpin', pin: Pin | DecidePin, options: WriteOptions = {}): Promise<void> {
    const { operation } = options
    await this.#step(`raft: ${type}`, (trace) => {
      if (typeof pin !== 'function') return this.#write(pinWriteOf({ type, pin, trace, operation }), options)
      return this.#write(async (call) => {
        const decidedAt = this.#deps.raft.appliedIndex
        const decided = await pin(call)
        return decided && pinWriteOf({ type, pin: decided, trace, operation }, decidedAt)
      }, options)
    })
  }

  /**
   * Calls `run` inside a tracing span. The argument of `run` is the trace context to propagate, or undefined if tracing
   * is off.
   */
  #step<T>(name: string, run: (trace: string | undefined) => Promise<T>): Promise<T> {
    const { tracing } = this.#deps
    return tracing === undefined ? run(undefined) : tracing.step(name, () => run(tracing.current()))
  }

  /**
   * Runs a write with retries. If `next` is a function, it is called before each attempt and may return undefined to
   * skip the write. Resolves to undefined if nothing was written, also if the leader cannot take a batch.
   */
  async #write(
    next: Write | ((options: AbortOptions) => Promise<Write | undefined>),
    options: AbortOptions = {},
  ): Promise<CommittedWrite | undefined> {
    const { membership, clock, waitForLeaderMs } = this.#deps
    using deadline = new Deadline(clock, waitForLeaderMs, options)
    const call = { signal: deadline.signal }
    const progress: Progress = { outcomes: [], failure: undefined, isUncertain: false }
    try {
      for (;;) {
        if (membership.leader() === undefined) await membership.whenLeader(call)
        const write = typeof next === 'function' ? await next(call) : next
        if (write === undefined) return undefined
        // The leader may have changed while `next` ran. If there is no leader now, start over and call `next` again
        // after the election, because other writes may change the pin before this one is sent.
        const leader = membership.leader()
        if (leader === undefined) continue
        const result = await this.#attempt(leader, write, progress, call)
        // A Go leader has taken over in the middle of a batch.
        if (result === undefined && progress.outcomes.length > 0) throw progress.failure
        if (result !== 'retry') return result
        await this.#backOff(leader, call)
      }
    } catch (err) {
      throw this.#finalError(err, deadline, progress, options)
    }
  }

  /** Sends the items that are not committed yet. */
  async #attempt(
    leader: PeerId,
    whole: Write,
    progress: Progress,
    call: Call,
  ): Promise<CommittedWrite | undefined | 'retry'> {
    const { outcomes } = progress
    const write = outcomes.length === 0 ? whole : { ...whole, items: whole.items.slice(outcomes.length) }
    const isLocal = leader === this.#deps.raft.id
    using attempt = new Attempt(this.#deps, write)
    try {
      const committed = await (isLocal
        ? this.#leaderWrites.commit(write, { signal: call.signal, term: attempt.term })
        : this.#forward(leader, write, attempt, call))
      if (outcomes.length === 0) return committed
      return committed && { index: committed.index, outcomes: [...outcomes, ...committed.outcomes] }
    } catch (err) {
      progress.failure = err
      // Waiting while raft's queues are full slows a bulk writer down to the speed of the cluster.
      const waitsForRoom = isClusterError(err, 'BUSY') && (write.type === 'batch' || write.type === 'commands')
      if (waitsForRoom || isOneOf(err, NOT_DONE)) return 'retry'
      const isStopping = !isLocal && isOneOf(err, LEADER_STOPPING)
      // A call that was cancelled fails with the signal's reason, which is no ClusterError.
      if (isClusterError(err) && !isStopping && !isOneOf(err, MAYBE_DONE)) throw err
      // That process proposes nothing more.
      if (isStopping) attempt.mayCommitLater = false
    }
    progress.isUncertain = true
    const found = await attempt.lookUp(call)
    progress.isUncertain = false
    outcomes.push(...found.outcomes)
    return outcomes.length > 0 && outcomes.length === whole.items.length ? { index: found.index, outcomes } : 'retry'
  }

  #forward(leader: PeerId, write: Write, attempt: Attempt, call: Call): Promise<CommittedWrite | undefined> {
    const { membership, remote } = this.#deps
    const send = async () => {
      const inTerm = { ...write, term: attempt.term }
      const committed = await whileLeader(membership, leader, call, (to) => remote.write(leader, inTerm, to))
      if (committed !== undefined) return committed
      // Only the reply can show that this call has failed, so it goes on after a change of leader.
      attempt.mayCommitLater = true
      return writeInAnyTerm(remote, leader, write, call)
    }
    if (write.type !== 'pin') return send()
    const { type, pin } = opOf(write)
    return this.#readYourWrites.after(type, pin.cid, call, send)
  }

  /** Waits until there is a different leader, or the retry delay has passed. */
  async #backOff(tried: PeerId, { signal }: Call): Promise<void> {
    const { clock, membership, retryDelayMs } = this.#deps
    using delay = new Deadline(clock, retryDelayMs, { signal })
    try {
      await membership.until(() => {
        const leader = membership.leader()
        return leader === undefined || leader === tried ? undefined : leader
      }, delay)
    } catch (err) {
      if (!delay.hasPassed) throw err
    }
  }

  /** Picks the error for the caller. It must not imply that nothing was written unless that is certain. */
  #finalError(err: unknown, deadline: Deadline, progress: Progress, options: AbortOptions): unknown {
    const { outcomes, failure, isUncertain } = progress
    if (isUncertain || outcomes.length > 0) return new ClusterError('UNKNOWN_OUTCOME', {}, { cause: failure })
    if (options.signal?.aborted) return options.signal.reason
    if (!deadline.signal.aborted || isClusterError(err, 'STOPPED')) return err
    const { membership } = this.#deps
    if (membership.leader() !== undefined && isClusterError(failure)) return failure
    const missing = [...membership.missing()]
    return new ClusterError('NO_LEADER', { waitedMs: Math.round(deadline.elapsedMs), missing }, { cause: failure })
  }
}
