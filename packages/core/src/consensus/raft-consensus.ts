import {
  type AbortOptions,
  type Clock,
  ClusterError,
  type Consensus,
  type DecidePin,
  errorText,
  isClusterError,
  isOneOf,
  type Logger,
  type PeerId,
  type Pin,
  type Tracing,
  type WriteOptions,
} from '@cluster/interface'
import type { ConfChange, RaftNode } from '@cluster/raft'
import { Deadline } from '@cluster/runtime'
import { tellsNeeds } from '../part-needs.ts'
import type { LogOptions, RemotePeers } from '../rpc/remote-peers.ts'
import { encodeLogOp, type LogOp } from '../state/log-op.ts'
import type { ApplyOutcome, PinState } from '../state/pin-state.ts'
import { ownReadIndex, readBarrier } from './consistent-read.ts'
import { LatestWrites } from './latest-writes.ts'
import type { Membership } from './membership.ts'
import { PartWrites } from './part-writes.ts'
import { Promotion } from './promotion.ts'
import { ShownHere } from './shown-here.ts'
import { whileLeads } from './while-leads.ts'

export interface RaftConsensusDeps {
  readonly raft: RaftNode
  readonly membership: Membership
  readonly state: Pick<PinState, 'get' | 'onChange'>
  readonly remote: Pick<RemotePeers, 'logPin' | 'logUnpin' | 'addPeer' | 'rmPeer' | 'readIndex'>
  readonly clock: Clock
  readonly logger: Logger
  readonly tracing?: Tracing | undefined
  /** Called with the milliseconds that a write of this leader took. */
  readonly onCommit?: ((ms: number) => void) | undefined
  /** How long a write is tried; 0 means until its signal fires. */
  readonly waitForLeaderMs: number
  /** Pause before a write is tried again. It ends early when there is a new leader. */
  readonly retryDelayMs: number
  /** How often a write is sent again after an unknown error of the leader. */
  readonly commitRetries: number
}

/** `from` is the peer that has forwarded the write. */
type ForwardedOptions = LogOptions & { readonly from?: PeerId }

/** What a leader does for other peers: the methods `Consensus.*` (docs/go/rpc.md#methods). They are not forwarded. */
export interface LeaderService extends Pick<Consensus, 'addPeer' | 'rmPeer'> {
  logPin(pin: Pin, options?: ForwardedOptions): Promise<void>
  logUnpin(pin: Pin, options?: ForwardedOptions): Promise<void>
  readIndex(options?: AbortOptions): Promise<number>
}

/** A write: `here` if this peer leads, else `there`. It may be done twice without harm. */
interface Write {
  here(options: { signal: AbortSignal }): Promise<void>
  there(leader: PeerId, options: { signal: AbortSignal }): Promise<void>
}

/**
 * After these errors nothing has happened. After those of `MAYBE_DONE`, the write may have happened. Both are tried
 * again.
 */
const NOT_DONE = ['NOT_LEADER', 'PROPOSAL_DROPPED', 'PEER_UNREACHABLE'] as const
const MAYBE_DONE = ['UNKNOWN_OUTCOME', 'RPC_LOST'] as const
/** With these errors another leader ends. It has not written, and there will be a new one. */
const LEADER_ENDS = ['STOPPED', 'DISK_FAILED'] as const

/**
 * Writes pins and peerset through raft. If this peer leads, it writes by itself; otherwise it calls the leader. If the
 * leader changes, or cannot be reached, it tries again, until `waitForLeaderMs` has passed.
 */
export class RaftConsensus implements Consensus {
  readonly #deps: RaftConsensusDeps
  readonly #promotion: Promotion
  readonly #partWrites: PartWrites
  readonly #latest: LatestWrites
  readonly #shown: ShownHere
  readonly asLeader: LeaderService

  constructor(deps: RaftConsensusDeps) {
    this.#deps = deps
    this.#promotion = new Promotion(deps.raft, deps.logger)
    this.#partWrites = new PartWrites(deps.raft, deps.state)
    this.#latest = new LatestWrites(deps.raft)
    this.#shown = new ShownHere(deps.state, deps.clock)
    this.asLeader = {
      logPin: (pin, options) => this.#commitForAnother({ type: 'pin', pin }, options),
      logUnpin: (pin, options) => this.#commitForAnother({ type: 'unpin', pin }, options),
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

  addPeer(peer: PeerId, options?: AbortOptions): Promise<void> {
    const { remote } = this.#deps
    return this.#write(
      {
        here: (call) => this.asLeader.addPeer(peer, call),
        there: (leader, call) => remote.addPeer(leader, peer, call),
      },
      options,
    )
  }

  rmPeer(peer: PeerId, options?: AbortOptions): Promise<void> {
    const { remote } = this.#deps
    return this.#write(
      {
        here: (call) => this.asLeader.rmPeer(peer, call),
        there: (leader, call) => remote.rmPeer(leader, peer, call),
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

  /** To be called before the raft node is stopped. */
  stop(): void {
    this.#promotion.stop()
    this.#shown.stop()
    this.#deps.membership.stop()
  }

  #log(type: 'pin' | 'unpin', pin: Pin | DecidePin, options: WriteOptions | undefined): Promise<void> {
    return this.#step(`raft: ${type}`, undefined, (trace) => this.#logTraced(type, pin, trace, options))
  }

  /** `run` gets what others need to go on with the trace. Undefined if this is not traced. */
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
      here: (call) => this.#commit({ type, pin: decided, trace, operation }, { signal: call.signal, decidedAt }),
      there: (leader, call) =>
        this.#shown.after(type, decided.cid, call, () =>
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
   * `next` may be a function, which is called before each try. If it gives undefined, there is nothing to write any
   * more.
   */
  async #write(
    next: Write | ((options: AbortOptions) => Promise<Write | undefined>),
    options: AbortOptions = {},
  ): Promise<void> {
    const { raft, membership, clock, waitForLeaderMs, commitRetries } = this.#deps
    const deadline = new Deadline(clock, waitForLeaderMs, options)
    const call = { signal: deadline.signal }
    const answers: unknown[] = []
    let failure: unknown
    let isUncertain = false
    try {
      for (;;) {
        if (membership.leader() === undefined) await membership.whenLeader(call)
        const write = typeof next === 'function' ? await next(call) : next
        if (write === undefined) return
        // Meanwhile the leader may have changed. If there is none, `next` has to be asked again, since others may write
        // before.
        const leader = membership.leader()
        if (leader === undefined) continue
        try {
          await (leader === raft.id
            ? write.here(call)
            : whileLeads(membership, leader, call, (asked) => write.there(leader, asked)))
          return
        } catch (err) {
          // After such an error the write may have happened, whatever later tries say. An error that is no ClusterError
          // is the reason of the signal, which has ended a call to another peer.
          isUncertain ||= isOneOf(err, MAYBE_DONE) || !isClusterError(err)
          if (isClusterError(err, 'RPC_FAILED')) answers.push(err)
          const isTriedAgain =
            isOneOf(err, [...NOT_DONE, ...MAYBE_DONE]) ||
            (leader !== raft.id && isOneOf(err, LEADER_ENDS)) ||
            (answers.at(-1) === err && answers.length <= commitRetries)
          if (!isTriedAgain) throw err
          failure = err
          await this.#pause(leader, call)
        }
      }
    } catch (err) {
      throw this.#verdict(err, { deadline, failure, isUncertain, answer: answers.at(-1), options })
    } finally {
      deadline.end()
    }
  }

  /** Waits until there is another leader, or the delay is over. */
  async #pause(tried: PeerId, { signal }: { signal: AbortSignal }): Promise<void> {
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

  /** The error for the caller. It must not say that nothing has happened if that is not certain. */
  #verdict(
    err: unknown,
    {
      deadline,
      failure,
      isUncertain,
      answer,
      options,
    }: {
      deadline: Deadline
      failure: unknown
      isUncertain: boolean
      answer: unknown
      options: AbortOptions
    },
  ): unknown {
    if (isUncertain)
      return isClusterError(err, 'UNKNOWN_OUTCOME') ? err : new ClusterError('UNKNOWN_OUTCOME', {}, { cause: err })
    // The answer of a leader says more than that the time is up.
    if (answer !== undefined) return answer
    if (options.signal?.aborted) return options.signal.reason
    if (!deadline.signal.aborted || isClusterError(err, 'STOPPED')) return err
    const { membership } = this.#deps
    if (membership.leader() !== undefined && failure !== undefined) return failure
    const missing = [...membership.missing()]
    return new ClusterError('NO_LEADER', { waitedMs: Math.round(deadline.elapsedMs), missing }, { cause: failure })
  }

  /**
   * The other peer answers its caller when its own pinset has the pin. So it is told at once that the entry is
   * committed.
   */
  async #commitForAnother(op: LogOp, options: ForwardedOptions = {}): Promise<void> {
    await this.#step('raft: commit', options.trace, (trace) =>
      this.#commit({ type: op.type, pin: op.pin, trace, operation: options.operation }, options),
    )
    this.#deps.raft.announceCommit(options.from)
  }

  async #commit(op: LogOp, options: LogOptions): Promise<void> {
    const { decidedAt } = options
    if (tellsNeeds(op.pin)) return this.#partWrites.run(op.pin, () => this.#propose(op), options)
    if (decidedAt !== undefined && !this.#latest.isUnchanged(op.pin.cid, decidedAt))
      throw new ClusterError('PROPOSAL_DROPPED', {})
    await this.#propose(op, options)
  }

  async #propose(op: LogOp, options: AbortOptions = {}): Promise<void> {
    const { clock, onCommit } = this.#deps
    const from = clock.monotonic()
    const outcome = await this.#latest.note(op.pin.cid, async () => {
      const [result] = await this.#deps.raft.propose(commandOf(op), options)
      // The results come from `PinState`, which is the state machine.
      return result as ApplyOutcome
    })
    onCommit?.(clock.monotonic() - from)
    if (outcome.type === 'ignored') throw new ClusterError('PIN_INVALID', { why: outcome.why })
  }

  /** Adds the peer as a non-voter. `Promotion` makes it a voter when it keeps up. */
  async #admit(peer: PeerId, options: AbortOptions = {}): Promise<void> {
    await this.#change({ type: 'add-non-voter', id: peer }, (isMember) => isMember, options)
  }

  async #expel(peer: PeerId, options: AbortOptions = {}): Promise<void> {
    await this.#change({ type: 'remove', id: peer }, (isMember) => !isMember, options)
  }

  /**
   * Raft takes one change at a time. Waits for its turn, and resolves when the peerset is as wanted, and that is
   * committed.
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
        if (!latest && change.type === 'remove') return await raft.removeMember(change.id, options)
        if (!latest) return await raft.changeMembership(change, options)
      } catch (err) {
        // NOT_A_MEMBER: another caller has removed the peer meanwhile.
        if (!isOneOf(err, ['MEMBERSHIP_CHANGE_PENDING', 'NOT_A_MEMBER'])) throw err
      }
      await raft.nextTick(options)
    }
  }
}

const leaderData = (leader: PeerId | undefined) => (leader === undefined ? {} : { leader })

const commandOf = (op: LogOp): Uint8Array => {
  try {
    return encodeLogOp(op)
  } catch (err) {
    throw new ClusterError('PIN_INVALID', { why: errorText(err) }, { cause: err })
  }
}
