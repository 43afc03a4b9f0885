import { type Outcome, preconditionOf, Tables } from '@cluster/accounts'
import type { LogOptions } from '@cluster/interface'
import {
  type AbortOptions,
  type BatchedWrite,
  type CidText,
  type Clock,
  ClusterError,
  type Consensus,
  type ConsensusService,
  type DecidePin,
  type ErrorCode,
  errorText,
  isClusterError,
  isOneOf,
  type Logger,
  type PeerId,
  type Pin,
  type Tracing,
  type WriteOptions,
} from '@cluster/interface'
import { hasNeeds } from '@cluster/pinset'
import type { ConfChange, RaftNode } from '@cluster/raft'
import { Deadline } from '@cluster/runtime'
import { encodeAccountCommand } from '../log/account-command.ts'
import { checkLogOp, encodeLogOp, type LogOp } from '../log/log-op.ts'
import type { ApplyOutcome, PinState } from '../log/pin-state.ts'
import type { RaftRemote } from '../remote.ts'
import { AccountSupport, type AccountSupportDeps } from './account-support.ts'
import { Autopilot, type AutopilotDeps } from './autopilot.ts'
import { CommandGate } from './command-gate.ts'
import { ownReadIndex, readBarrier } from './consistent-read.ts'
import { LatestWrites } from './latest-writes.ts'
import type { Membership } from './membership.ts'
import { PartWrites } from './part-writes.ts'
import { ReadYourWrites } from './read-your-writes.ts'
import { whileLeader } from './while-leader.ts'

export interface RaftConsensusDeps extends AutopilotDeps {
  readonly raft: RaftNode
  readonly membership: Membership
  readonly state: Pick<PinState, 'get' | 'onChange' | 'rows'>
  readonly remote: Omit<RaftRemote, 'id' | 'clusterId' | 'peerAdd' | 'comparePinset'> & AccountSupportDeps['remote']
  readonly clock: Clock
  readonly logger: Logger
  readonly tracing?: Tracing | undefined
  readonly requireCredentials?: AccountSupportDeps['requireCredentials']
  readonly prepareAccountsUpgrade?: AccountSupportDeps['prepareAccountsUpgrade']
  /** Called on the leader with the commit latency of each write, in milliseconds. */
  readonly onCommit?: ((ms: number) => void) | undefined
  /** How long a write is retried; 0 retries until its signal aborts. */
  readonly waitForLeaderMs: number
  /** Delay before a write is retried. The retry happens sooner if a new leader is elected. */
  readonly retryDelayMs: number
  /** Maximum number of retries after an unrecognized error from the leader. */
  readonly commitRetries: number
}

/** `from` is the peer that forwarded the write. */
type ForwardedOptions = LogOptions & { readonly from?: PeerId }

/** The `Consensus.*` methods that only the leader serves. */
export type LeaderService = Required<Omit<ConsensusService, 'comparePinset'>>

type Committed = Awaited<ReturnType<LeaderService['logCommands']>>

/** An idempotent write: `local` runs if this peer is the leader, `forward` otherwise. */
interface Write {
  /** Errors to retry on, besides the usual ones. */
  readonly retriable?: readonly ErrorCode[]
  local(options: { signal: AbortSignal }): Promise<void>
  forward(leader: PeerId, options: { signal: AbortSignal }): Promise<void>
}

/**
 * Retriable errors. After a `NOT_DONE` error nothing was written; after a `MAYBE_DONE` error the write may have been
 * applied.
 */
const NOT_DONE = ['NOT_LEADER', 'PROPOSAL_DROPPED', 'PEER_UNREACHABLE'] as const
const MAYBE_DONE = ['UNKNOWN_OUTCOME', 'RPC_LOST'] as const
/** Errors from a remote leader that is shutting down. It wrote nothing, and a new leader will be elected. */
const LEADER_STOPPING = ['STOPPED', 'DISK_FAILED'] as const

/** Maximum size of a batch. It is below the limits of the RPC and of a single raft entry. */
const BATCH_BYTES_MAX = 4 << 20
/** A conditional commit holds back other account commands, so it must end even without a quorum. */
const CONDITIONAL_TIMEOUT_MS = 5_000

/**
 * Writes pins and peerset changes through raft: directly on the leader, and by forwarding on a follower. If the leader
 * changes or is unreachable, the write is retried until `waitForLeaderMs` has passed.
 */
export class RaftConsensus implements Consensus {
  readonly #deps: RaftConsensusDeps
  readonly #autopilot: Autopilot
  readonly #partWrites: PartWrites
  readonly #accountSupport: AccountSupport
  readonly #commandGate: CommandGate
  readonly #latest: LatestWrites
  readonly #readYourWrites: ReadYourWrites
  readonly asLeader: LeaderService

  constructor(deps: RaftConsensusDeps) {
    this.#deps = deps
    this.#autopilot = new Autopilot(deps)
    this.#partWrites = new PartWrites(deps.raft, deps.state)
    this.#accountSupport = new AccountSupport(deps)
    this.#commandGate = new CommandGate(deps.raft)
    this.#latest = new LatestWrites(deps.raft)
    this.#readYourWrites = new ReadYourWrites(deps.state, deps.clock)
    this.asLeader = {
      logPin: (pin, options) => this.#commitForwarded({ type: 'pin', pin }, options),
      logUnpin: (pin, options) => this.#commitForwarded({ type: 'unpin', pin }, options),
      logEntries: async (entries, options = {}) => {
        const index = await this.#proposeAll(entries, options)
        deps.raft.announceCommit(options.from)
        return index
      },
      logCommands: async (commands, options = {}) => {
        const committed = await this.#commitCommands(commands, options)
        deps.raft.announceCommit(options.from)
        return committed
      },
      addPeer: (peer, options) => this.#admit(peer, options),
      rmPeer: (peer, options) => this.#expel(peer, options),
      readIndex: (options) => ownReadIndex(deps.raft, options),
    }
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
    const { remote } = this.#deps
    if (writes.length === 0) return true
    const entries = entriesOf(writes, options.operation)
    if (entries === undefined) return false
    let index: number | undefined
    let attempts = 0
    const write: Write = {
      // Waiting while raft's queues are full slows the writer down to the speed of the cluster.
      retriable: ['BUSY'],
      local: async (call) => {
        attempts++
        index = await this.#proposeAll(entries, call)
      },
      forward: async (leader, call) => {
        attempts++
        index = await remote.logEntries(leader, entries, call)
      },
    }
    await this.#step('raft: batch', undefined, () => this.#write(write, options))
    // An earlier leader may have committed the batch.
    if (index === undefined && attempts > 1) throw new ClusterError('UNKNOWN_OUTCOME', {})
    if (index === undefined) return false
    await this.#whenApplied(index, options)
    return true
  }

  /** Implements `AccountLog.commit`. */
  async logCommands(commands: readonly string[], options: AbortOptions = {}): Promise<readonly string[]> {
    const { remote } = this.#deps
    let committed: Committed = { index: 0, outcomes: [] }
    const write: Write = {
      retriable: ['BUSY'],
      local: async (call) => {
        committed = await this.#commitCommands(commands, call)
      },
      forward: async (leader, call) => {
        if (remote.logCommands === undefined)
          throw new ClusterError('CONSENSUS_UNSUPPORTED', { what: 'change accounts', capability: 'RPC for that' })
        committed = await remote.logCommands(leader, commands, call)
      },
    }
    await this.#step('raft: accounts', undefined, () => this.#write(write, options))
    await this.#whenApplied(committed.index, options)
    return committed.outcomes
  }

  /** Implements `AccountLog.commitIf`. */
  async logCommandsIf(
    condition: () => boolean,
    commands: readonly string[],
    options: AbortOptions = {},
  ): Promise<readonly string[] | undefined> {
    using deadline = new Deadline(this.#deps.clock, CONDITIONAL_TIMEOUT_MS, options)
    const call = { signal: deadline.signal }
    return (await this.#commandGate.passIf(condition, () => this.#proposeCommands(commands, call), call))?.outcomes
  }

  addPeer(peer: PeerId, options?: AbortOptions): Promise<void> {
    const { remote } = this.#deps
    return this.#write(
      {
        local: (call) => this.asLeader.addPeer(peer, call),
        forward: (leader, call) => remote.addPeer(leader, peer, call),
      },
      options,
    )
  }

  rmPeer(peer: PeerId, options?: AbortOptions): Promise<void> {
    const { remote } = this.#deps
    return this.#write(
      {
        local: (call) => this.asLeader.rmPeer(peer, call),
        forward: (leader, call) => remote.rmPeer(leader, peer, call),
      },
      options,
    )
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
    this.#autopilot.stop()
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

  #log(type: 'pin' | 'unpin', pin: Pin | DecidePin, options: WriteOptions | undefined): Promise<void> {
    return this.#step(`raft: ${type}`, undefined, (trace) => this.#logTraced(type, pin, trace, options))
  }

  /**
   * Calls `run` inside a tracing span. The argument of `run` is the trace context to propagate, or undefined if tracing
   * is off.
   */
  #step(name: string, parent: string | undefined, run: (trace: string | undefined) => Promise<void>): Promise<void> {
    const { tracing } = this.#deps
    if (tracing === undefined) return run(undefined)
    return tracing.step(name, () => run(tracing.current()), { parent })
  }

  #logTraced(
    type: 'pin' | 'unpin',
    pin: Pin | DecidePin,
    trace: string | undefined,
    options?: WriteOptions,
  ): Promise<void> {
    const { remote } = this.#deps
    const operation = options?.operation
    const method = type === 'pin' ? 'logPin' : 'logUnpin'
    const writeOf = (decided: Pin, decidedAt?: number): Write => ({
      local: (call) => this.#commit({ type, pin: decided, trace, operation }, { signal: call.signal, decidedAt }),
      forward: (leader, call) =>
        this.#readYourWrites.after(type, decided.cid, call, () =>
          remote[method](leader, decided, { signal: call.signal, decidedAt, trace, operation }),
        ),
    })
    if (typeof pin !== 'function') return this.#write(writeOf(pin), options)
    return this.#write(async (call) => {
      const decidedAt = this.#deps.raft.appliedIndex
      const decided = await pin(call)
      return decided && writeOf(decided, decidedAt)
    }, options)
  }

  /**
   * Runs a write with retries. If `next` is a function, it is called before each attempt and may return undefined to
   * skip the write.
   */
  async #write(
    next: Write | ((options: AbortOptions) => Promise<Write | undefined>),
    options: AbortOptions = {},
  ): Promise<void> {
    const { raft, membership, clock, waitForLeaderMs, commitRetries } = this.#deps
    const deadline = new Deadline(clock, waitForLeaderMs, options)
    const call = { signal: deadline.signal }
    const leaderErrors: unknown[] = []
    let failure: unknown
    let isUncertain = false
    try {
      for (;;) {
        if (membership.leader() === undefined) await membership.whenLeader(call)
        const write = typeof next === 'function' ? await next(call) : next
        if (write === undefined) return
        // The leader may have changed while `next` ran. If there is no leader now, start over and call `next` again
        // after the election, because other writes may change the pin before this one is sent.
        const leader = membership.leader()
        if (leader === undefined) continue
        try {
          await (leader === raft.id
            ? write.local(call)
            : whileLeader(membership, leader, call, (forwarded) => write.forward(leader, forwarded)))
          return
        } catch (err) {
          // Remember whether this attempt may have been applied, regardless of what later attempts return. The outcome
          // is uncertain after a `MAYBE_DONE` error. It is also uncertain after a call to the leader was cancelled, in
          // which case the error is not a ClusterError.
          isUncertain ||= isOneOf(err, MAYBE_DONE) || !isClusterError(err)
          if (isClusterError(err, 'RPC_FAILED')) leaderErrors.push(err)
          const isRetriable =
            isOneOf(err, retriableFor(write)) ||
            (leader !== raft.id && isOneOf(err, LEADER_STOPPING)) ||
            (leaderErrors.at(-1) === err && leaderErrors.length <= commitRetries)
          if (!isRetriable) throw err
          failure = err
          await this.#backOff(leader, call)
        }
      }
    } catch (err) {
      throw this.#finalError(err, { deadline, failure, isUncertain, leaderError: leaderErrors.at(-1), options })
    } finally {
      deadline.end()
    }
  }

  /** Waits until there is a different leader, or the retry delay has passed. */
  async #backOff(tried: PeerId, { signal }: { signal: AbortSignal }): Promise<void> {
    const { clock, membership, retryDelayMs } = this.#deps
    const delay = new Deadline(clock, retryDelayMs, { signal })
    try {
      await membership.until(() => {
        const leader = membership.leader()
        return leader === undefined || leader === tried ? undefined : leader
      }, delay)
    } catch (err) {
      if (!delay.hasPassed) throw err
    } finally {
      delay.end()
    }
  }

  /** Picks the error for the caller. It must not imply that nothing was written unless that is certain. */
  #finalError(
    err: unknown,
    {
      deadline,
      failure,
      isUncertain,
      leaderError,
      options,
    }: {
      deadline: Deadline
      failure: unknown
      isUncertain: boolean
      leaderError: unknown
      options: AbortOptions
    },
  ): unknown {
    if (isUncertain)
      return isClusterError(err, 'UNKNOWN_OUTCOME') ? err : new ClusterError('UNKNOWN_OUTCOME', {}, { cause: err })
    // An error from the leader is more informative than a timeout.
    if (leaderError !== undefined) return leaderError
    if (options.signal?.aborted) return options.signal.reason
    if (!deadline.signal.aborted || isClusterError(err, 'STOPPED')) return err
    const { membership } = this.#deps
    if (membership.leader() !== undefined && failure !== undefined) return failure
    const missing = [...membership.missing()]
    return new ClusterError('NO_LEADER', { waitedMs: Math.round(deadline.elapsedMs), missing }, { cause: failure })
  }

  /**
   * Commits a write that a follower has forwarded, and immediately notifies that follower of the commit. The follower
   * needs the notification because it replies to its client only after it has applied the entry.
   */
  async #commitForwarded(op: LogOp, options: ForwardedOptions = {}): Promise<void> {
    await this.#step('raft: commit', options.trace, (trace) =>
      this.#commit({ type: op.type, pin: op.pin, trace, operation: options.operation }, options),
    )
    this.#deps.raft.announceCommit(options.from)
  }

  async #commit(op: LogOp, options: LogOptions): Promise<void> {
    const { decidedAt } = options
    if (hasNeeds(op.pin)) return this.#partWrites.run(op.pin, () => this.#propose(op), options)
    if (decidedAt !== undefined && !this.#latest.isUnchanged(op.pin.cid, decidedAt))
      throw new ClusterError('PROPOSAL_DROPPED', {})
    await this.#propose(op, options)
  }

  async #propose(op: LogOp, options: AbortOptions = {}): Promise<void> {
    const { clock, onCommit } = this.#deps
    const from = clock.monotonic()
    const outcome = await this.#latest.note([op.pin.cid], async () => {
      const [result] = await this.#deps.raft.propose(commandOf(op), options)
      // The cast is safe: raft returns the results of its state machine, which is `PinState`.
      return result as ApplyOutcome
    })
    onCommit?.(clock.monotonic() - from)
    if (outcome.type === 'ignored') throw new ClusterError('PIN_INVALID', { why: outcome.why })
  }

  /** Resolves to the log index of the last entry. */
  async #proposeAll(entries: readonly Uint8Array[], options: AbortOptions): Promise<number> {
    const { raft, clock, onCommit } = this.#deps
    const from = clock.monotonic()
    const { index } = await this.#latest.note(entries.map(batchedCid), async () => {
      const results = await raft.propose(entries, options)
      // The cast is safe: see `#propose`.
      return (results.at(-1) as ApplyOutcome | undefined) ?? { index: 0 }
    })
    onCommit?.(clock.monotonic() - from)
    return index
  }

  /** Refuses the commands whose precondition does not hold before the first of them, and proposes the others. */
  async #commitCommands(commands: readonly string[], options: AbortOptions): Promise<Committed> {
    const { raft, state, clock } = this.#deps
    const checks = commands.map(preconditionOf)
    if (!checks.some(Boolean)) return this.#commandGate.pass(() => this.#proposeCommands(commands, options))
    using deadline = new Deadline(clock, CONDITIONAL_TIMEOUT_MS, options)
    const call = { signal: deadline.signal }
    const propose = async (): Promise<Committed> => {
      const refusals = checks.map((check) => check?.(new Tables(state.rows)))
      const passed = commands.filter((_, i) => refusals[i] === undefined)
      const done = passed.length > 0 ? await this.#proposeCommands(passed, call) : undefined
      let next = 0
      const outcomes = refusals.map((refusal) =>
        refusal ? JSON.stringify({ refusal }) : (done?.outcomes[next++] ?? '{}'),
      )
      return { index: done?.index ?? raft.appliedIndex, outcomes }
    }
    const committed = await this.#commandGate.passIf(() => true, propose, call)
    if (committed === undefined) throw new ClusterError('PROPOSAL_DROPPED', {})
    return committed
  }

  async #proposeCommands(commands: readonly string[], options: AbortOptions): Promise<Committed> {
    const { raft, clock, onCommit } = this.#deps
    const from = clock.monotonic()
    const propose = (checked: readonly string[]) => raft.propose(checked.map(encodeAccountCommand), options)
    // The cast is safe: see `#propose`.
    const results = (await this.#accountSupport.proposing(commands, propose, options)) as readonly ApplyOutcome[]
    onCommit?.(clock.monotonic() - from)
    return { index: results.at(-1)?.index ?? 0, outcomes: results.map((result) => JSON.stringify(outcomeOf(result))) }
  }

  /** Adds the peer as a non-voter. `Autopilot` decides whether it gets a vote. */
  async #admit(peer: PeerId, options: AbortOptions = {}): Promise<void> {
    const admit = () => this.#change({ type: 'add-non-voter', id: peer }, (isMember) => isMember, options)
    await this.#accountSupport.admitting(peer, admit, options)
  }

  async #expel(peer: PeerId, options: AbortOptions = {}): Promise<void> {
    await this.#change({ type: 'remove', id: peer }, (isMember) => !isMember, options)
  }

  /**
   * Applies a membership change and resolves when it is committed. Raft allows only one at a time, so this waits for
   * any pending change.
   */
  async #change(change: ConfChange, isDone: (isMember: boolean) => boolean, options: AbortOptions): Promise<void> {
    const { raft } = this.#deps
    for (;;) {
      const { role, configuration, committedConfiguration } = raft.status()
      if (role !== 'leader') throw new ClusterError('NOT_LEADER', leaderData(raft.leader))
      const [latest, committed] = [configuration, committedConfiguration].map(({ servers }) =>
        isDone(servers.some(({ id }) => id === change.id)),
      )
      if (latest && committed) return
      try {
        if (!latest && change.type === 'remove') return await this.#autopilot.remove(change.id, options)
        if (!latest) return await raft.changeMembership(change, options)
      } catch (err) {
        // NOT_A_MEMBER: another caller has removed the peer meanwhile.
        if (!isOneOf(err, ['MEMBERSHIP_CHANGE_PENDING', 'NOT_A_MEMBER'])) throw err
      }
      await raft.nextTick(options)
    }
  }
}

const outcomeOf = (result: ApplyOutcome): Outcome =>
  result.type === 'account'
    ? result.outcome
    : { refusal: { code: 'BAD_REQUEST', data: { why: result.type === 'ignored' ? result.why : 'not a command' } } }

const retriableFor = ({ retriable = [] }: Write): readonly ErrorCode[] => [...NOT_DONE, ...MAYBE_DONE, ...retriable]

const leaderData = (leader: PeerId | undefined) => (leader === undefined ? {} : { leader })

/** Returns undefined if the writes cannot be sent as one batch. */
function entriesOf(writes: readonly BatchedWrite[], operation: string | undefined): readonly Uint8Array[] | undefined {
  if (writes.some(({ pin }) => hasNeeds(pin))) return undefined
  try {
    const entries = writes.map(({ type, pin }) => encodeLogOp({ type, pin, operation }))
    return entries.reduce((sum, { length }) => sum + length, 0) <= BATCH_BYTES_MAX ? entries : undefined
  } catch {
    // Single writes report the error for the pin that causes it.
    return undefined
  }
}

/** Validates an entry of a batch, because a Go peer that cannot read an entry stops applying the log. */
function batchedCid(entry: Uint8Array): CidText {
  try {
    const { pin } = checkLogOp(entry)
    if (hasNeeds(pin)) throw new TypeError(`${pin.cid} is part of sharded content, and cannot be written in a batch`)
    return pin.cid
  } catch (err) {
    throw new ClusterError('PIN_INVALID', { why: errorText(err) }, { cause: err })
  }
}

const commandOf = (op: LogOp): Uint8Array => {
  try {
    return encodeLogOp(op)
  } catch (err) {
    throw new ClusterError('PIN_INVALID', { why: errorText(err) }, { cause: err })
  }
}
