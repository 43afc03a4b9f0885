import { preconditionOf, Tables } from '@cluster/accounts'
import {
  type AbortOptions,
  type CidText,
  ClusterError,
  type CommittedWrite,
  type ConsensusService,
  isOneOf,
  type LogOptions,
  type PeerId,
  type Pin,
  type Tracing,
} from '@cluster/interface'
import { hasNeeds } from '@cluster/pinset'
import type { ConfChange, ProposeOptions, RaftNode } from '@cluster/raft'
import { Deadline } from '@cluster/runtime'
import { encodeAccountCommand, jsonOfAccountCommand } from '../log/account-command.ts'
import type { ApplyOutcome, PinState } from '../log/pin-state.ts'
import { traceOf } from '../log/trace-context.ts'
import {
  checkedOp,
  isKnownWrite,
  itemOf,
  memberWriteOf,
  opOf,
  outcomeOf,
  peerOf,
  pinWriteOf,
  type Write,
} from '../log/write.ts'
import { AccountSupport, type AccountSupportDeps } from './account-support.ts'
import { Autopilot, type AutopilotDeps } from './autopilot.ts'
import { CommandGate } from './command-gate.ts'
import { ownReadIndex } from './consistent-read.ts'
import { LatestWrites } from './latest-writes.ts'
import { PartWrites } from './part-writes.ts'

export interface LeaderWritesDeps extends AutopilotDeps, AccountSupportDeps {
  readonly raft: RaftNode
  readonly state: Pick<PinState, 'get' | 'rows'>
  readonly tracing?: Tracing | undefined
  /** Called with the commit latency of each write, in milliseconds. */
  readonly onCommit?: ((ms: number) => void) | undefined
}

/** The `Consensus.*` methods that only the leader serves. */
export type LeaderService = Required<Omit<ConsensusService, 'comparePinset'>>

/** `from` is the peer that forwarded the write. */
type Forwarded<Options> = Options & { readonly from?: PeerId }

/** A conditional commit holds back other account commands, so it must end even without a quorum. */
const CONDITIONAL_TIMEOUT_MS = 5_000

const WITHOUT_ENTRY: CommittedWrite = { index: 0, outcomes: [] }

/** Commits writes while this peer is the leader. It proposes each one at most once, and never forwards one. */
export class LeaderWrites {
  readonly #deps: LeaderWritesDeps
  readonly #autopilot: Autopilot
  readonly #partWrites: PartWrites
  readonly #accountSupport: AccountSupport
  readonly #commandGate: CommandGate
  readonly #latest: LatestWrites
  readonly service: LeaderService

  constructor(deps: LeaderWritesDeps) {
    this.#deps = deps
    this.#autopilot = new Autopilot(deps)
    this.#partWrites = new PartWrites(deps.raft, deps.state)
    this.#accountSupport = new AccountSupport(deps)
    this.#commandGate = new CommandGate(deps.raft)
    this.#latest = new LatestWrites(deps.raft)
    const log = async (type: 'pin' | 'unpin', pin: Pin, options: Forwarded<LogOptions> = {}) => {
      const { trace, operation, decidedAt } = options
      await this.#serve(pinWriteOf({ type, pin, trace, operation }, decidedAt), options)
    }
    this.service = {
      write: async (write, options) => {
        if (!isKnownWrite(write)) throw new ClusterError('BAD_REQUEST', { why: `unknown write type "${write.type}"` })
        return this.#serve(write, { ...options, term: write.term })
      },
      logPin: (pin, options) => log('pin', pin, options),
      logUnpin: (pin, options) => log('unpin', pin, options),
      logEntries: async (items, options) => (await this.#serve({ type: 'batch', items }, options)).index,
      logCommands: (commands, options) =>
        this.#serve({ type: 'commands', items: commands.map(encodeAccountCommand) }, options),
      addPeer: async (peer, options) => void (await this.commit(memberWriteOf('add-peer', peer), options)),
      rmPeer: async (peer, options) => void (await this.commit(memberWriteOf('remove-peer', peer), options)),
      readIndex: (options) => ownReadIndex(deps.raft, options),
    }
  }

  /** Rejects like `RaftNode.propose`. */
  async commit(write: Write, options: ProposeOptions = {}): Promise<CommittedWrite> {
    switch (write.type) {
      case 'pin':
        return this.#commitPin(write, options)
      case 'batch':
        return this.#proposePins(write.items, write.items.map(batchedCid), options)
      case 'commands':
        return this.#commitCommands(write.items.map(jsonOfAccountCommand), options)
      case 'add-peer': {
        // The peer is added as a non-voter. `Autopilot` decides whether it gets a vote.
        const admit = () => this.#change({ type: 'add-non-voter', id: peerOf(write) }, options)
        await this.#accountSupport.admitting(peerOf(write), admit, options)
        return WITHOUT_ENTRY
      }
      case 'remove-peer':
        await this.#change({ type: 'remove', id: peerOf(write) }, options)
        return WITHOUT_ENTRY
    }
  }

  /** Implements `AccountLog.commitIf`. */
  async commitIf(
    condition: () => boolean,
    commands: readonly string[],
    options: AbortOptions = {},
  ): Promise<readonly string[] | undefined> {
    using deadline = new Deadline(this.#deps.clock, CONDITIONAL_TIMEOUT_MS, options)
    const call = { signal: deadline.signal }
    return (await this.#commandGate.passIf(condition, () => this.#proposeCommands(commands, call), call))?.outcomes
  }

  stop(): void {
    this.#autopilot.stop()
  }

  /**
   * Commits a write that a follower has forwarded, and immediately notifies that follower of the commit. The follower
   * needs the notification because it replies to its client only after it has applied the entry.
   */
  async #serve(write: Write, options: Forwarded<ProposeOptions> = {}): Promise<CommittedWrite> {
    const { raft, tracing } = this.#deps
    const committed = await (tracing === undefined || write.type !== 'pin'
      ? this.commit(write, options)
      : tracing.step('raft: commit', () => this.commit(write, options), { parent: traceOf(itemOf(write)) }))
    raft.announceCommit(options.from)
    return committed
  }

  async #commitPin(write: Write, options: ProposeOptions): Promise<CommittedWrite> {
    const { items, decidedAt } = write
    const { pin } = opOf(write)
    const propose = (to: ProposeOptions) => this.#proposePins(items.slice(0, 1), [pin.cid], to)
    if (hasNeeds(pin)) return this.#partWrites.run(pin, () => propose({ term: options.term }), options)
    if (decidedAt !== undefined && !this.#latest.isUnchanged(pin.cid, decidedAt))
      throw new ClusterError('PROPOSAL_DROPPED', {})
    return propose(options)
  }

  async #proposePins(
    entries: readonly Uint8Array[],
    cids: readonly CidText[],
    options: ProposeOptions,
  ): Promise<CommittedWrite> {
    if (entries.length === 0) return WITHOUT_ENTRY
    const { raft, clock, onCommit } = this.#deps
    const from = clock.monotonic()
    // The cast is safe: raft returns the results of its state machine, which is `PinState`.
    const last = await this.#latest.note(
      cids,
      async () => (await raft.propose(entries, options)).at(-1) as ApplyOutcome,
    )
    onCommit?.(clock.monotonic() - from)
    if (last.type === 'ignored') throw new ClusterError('PIN_INVALID', { why: last.why })
    return { index: last.index, outcomes: [] }
  }

  /** Refuses the commands whose precondition does not hold before the first of them, and proposes the others. */
  async #commitCommands(commands: readonly string[], options: ProposeOptions): Promise<CommittedWrite> {
    const { raft, state, clock } = this.#deps
    const checks = commands.map(preconditionOf)
    if (!checks.some(Boolean)) return this.#commandGate.pass(() => this.#proposeCommands(commands, options))
    using deadline = new Deadline(clock, CONDITIONAL_TIMEOUT_MS, options)
    const call = { signal: deadline.signal, term: options.term }
    const propose = async (): Promise<CommittedWrite> => {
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

  async #proposeCommands(commands: readonly string[], options: ProposeOptions): Promise<CommittedWrite> {
    const { raft, clock, onCommit } = this.#deps
    const from = clock.monotonic()
    const propose = (checked: readonly string[]) => raft.propose(checked.map(encodeAccountCommand), options)
    // The cast is safe: see `#proposePins`.
    const results = (await this.#accountSupport.proposing(commands, propose, options)) as readonly ApplyOutcome[]
    onCommit?.(clock.monotonic() - from)
    return { index: results.at(-1)?.index ?? 0, outcomes: results.map(outcomeOf) }
  }

  /**
   * Applies a membership change and resolves when it is committed. Raft allows only one at a time, so this waits for
   * any pending change.
   */
  async #change(change: ConfChange, options: ProposeOptions): Promise<void> {
    const { raft } = this.#deps
    const isRemoval = change.type === 'remove'
    for (;;) {
      const { role, configuration, committedConfiguration } = raft.status()
      if (role !== 'leader') throw new ClusterError('NOT_LEADER', leaderData(raft.leader))
      const [latest, committed] = [configuration, committedConfiguration].map(
        ({ servers }) => servers.some(({ id }) => id === change.id) !== isRemoval,
      )
      if (latest && committed) return
      try {
        if (!latest && isRemoval) return await this.#autopilot.remove(change.id, options)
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

function batchedCid(entry: Uint8Array): CidText {
  const { pin } = checkedOp(entry)
  if (!hasNeeds(pin)) return pin.cid
  throw new ClusterError('PIN_INVALID', {
    why: `${pin.cid} is part of sharded content, and cannot be written in a batch`,
  })
}
