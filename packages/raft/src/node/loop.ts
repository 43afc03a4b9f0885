import { type AbortOptions, type Clock, ClusterError, type Logger, type Random } from '@cluster/interface'
import { keepRunning } from '@cluster/runtime'
import { coreConfig, type RaftConfig } from '../config.ts'
import { RaftCore } from '../core/raft-core.ts'
import type {
  Entry,
  Index,
  Message,
  NodeId,
  RaftInitialState,
  RaftInput,
  RaftOutput,
  RaftStatus,
  Refusal,
  Request,
  Response,
} from '../core/types.ts'
import type { ApplyResult, IncomingSnapshot, RaftStorage, RaftTransport, StateMachine } from '../ports.ts'
import { Applier, positionOf } from './applier.ts'
import { Batcher } from './batcher.ts'
import { type Changes, changesStatus } from './changes.ts'
import { Inbox } from './inbox.ts'
import { LossReporter } from './loss-reporter.ts'
import { Proposals } from './proposals.ts'
import { Reads } from './reads.ts'
import { fatalError, refusalErrors } from './refusals.ts'
import { isRequest, OpenRequests } from './requests.ts'
import { isFromNonMember, mayNeed, type SnapshotRequest, Snapshots } from './snapshots.ts'
import { Ticks } from './ticks.ts'
import { Transfers } from './transfers.ts'
import { Writer } from './writer.ts'

export type AppliedListener = (entries: readonly Entry[], results: readonly ApplyResult[]) => void

export interface LoopDeps extends RaftNodeDeps {
  readonly id: NodeId
  readonly logger: Logger
  readonly changes: Changes
  readonly onFatal: (error: ClusterError) => void
  readonly onApplied: AppliedListener
}

/** Limits on the work per loop iteration, to avoid blocking the event loop. */
const ITERATION_INPUTS_MAX = 256
const ITERATION_ENTRIES_MAX = 1_024
const ITERATION_BYTES_MAX = 1 << 20
/** Maximum total size of queued proposals. */
const QUEUED_BYTES_MAX = 64 << 20

/**
 * Connects the Raft core to disk, network and state machine. Event handlers only enqueue inputs. Each iteration feeds
 * inputs to the core and processes its output: send messages, write to disk, send the messages that depend on the
 * write, apply entries, resolve callers. Writing, sending and applying run concurrently.
 *
 * Ticks do not keep the process alive, so every method that a caller awaits does.
 */
export class Loop {
  readonly #deps: LoopDeps
  readonly #config: RaftConfig
  readonly #core: RaftCore
  readonly #applier: Applier
  readonly #snapshots: Snapshots
  readonly #losses: LossReporter
  readonly #writer: Writer
  readonly #inbox: Inbox
  readonly #batcher: Batcher
  readonly #requests = new OpenRequests()
  readonly #proposals: Proposals
  readonly #reads: Reads
  readonly #transfers = new Transfers()
  readonly #refusalError: (refusal: Refusal, target?: NodeId) => ClusterError
  #committed: Index
  readonly #ticks: Ticks
  #isAwake = false
  #ended: ClusterError | undefined
  #shuttingDown: Promise<void> | undefined

  constructor(deps: LoopDeps, config: RaftConfig, initial: RaftInitialState) {
    this.#deps = deps
    this.#config = config
    this.#core = new RaftCore(coreConfig(config, deps.random), initial)
    this.#ticks = new Ticks({
      clock: deps.clock,
      tickMs: config.tickMs,
      idleTicks: () => this.#core.idleTicks,
      count: () => this.#core.step({ type: 'tick' }),
      onTick: () => void this.#put({ type: 'tick' }),
    })
    this.#applier = this.#createApplier(initial)
    this.#losses = new LossReporter(deps.clock, (to, id) => void this.#put({ type: 'unreachable', to, id }))
    this.#snapshots = this.#createSnapshots(initial.snapshot?.index ?? 0)
    this.#writer = this.#createWriter()
    this.#inbox = new Inbox(config.inboxMax)
    this.#batcher = new Batcher(deps.clock, {
      onGathered: () => void (this.#proposals.hasQueued && this.#wake()),
      onAnnounce: () => void this.#put({ type: 'announce' }),
    })
    this.#refusalError = refusalErrors(config)
    const { proposalsMax, entryBytesMax } = config
    const limits = { proposalsMax, entryBytesMax, bytesMax: QUEUED_BYTES_MAX }
    this.#proposals = new Proposals({ ...limits, refusalError: this.#refusalError })
    this.#reads = new Reads(initial.applied)
    this.#committed = initial.applied
  }

  /** Why the node has stopped. */
  get ended(): ClusterError | undefined {
    return this.#ended
  }

  async start(): Promise<void> {
    const { transport, changes } = this.#deps
    changes.update(this.#core.status(), this.#committed)
    transport.onRequest((request, payload) => this.#onRequest(request, payload))
    transport.onResponse((message) => this.#onResponse(message))
    transport.onUnreachable((to, id) => this.#losses.onLost(to, id))
    transport.onDisconnected((peer) => this.#put({ type: 'disconnected', peer }))
    await transport.start()
    // A sole voter becomes leader on the first tick.
    this.#ticks.start()
  }

  stop(): Promise<void> {
    this.#end(new ClusterError('STOPPED', {}))
    this.#shuttingDown ??= this.#awaited(this.#shutDown())
    return this.#shuttingDown
  }

  add(what: Parameters<Proposals['add']>[0], options: AbortOptions): Promise<readonly ApplyResult[]> {
    const proposal = this.#proposals.add(what, options)
    this.#batcher.onQueued()
    // Wake the loop only if it accepts proposals now. While proposals are being collected into a batch, the loop wakes
    // itself when the batch is due.
    if (this.#acceptsProposals) this.#wake()
    return this.#awaited(proposal)
  }

  read(options: AbortOptions): Promise<void> {
    const read = this.#reads.read(options)
    this.#wake()
    return this.#awaited(read)
  }

  announce(to?: NodeId): void {
    this.#put({ type: 'announce', to })
  }

  until(index: Index, options: AbortOptions): Promise<void> {
    return this.#awaited(this.#reads.until(index, options))
  }

  freshen(): Promise<void> {
    return this.#awaited(this.#snapshots.freshen())
  }

  transfer(to: NodeId | undefined): Promise<void> {
    const transfer = this.#transfers.add(to)
    this.#wake()
    return this.#awaited(transfer)
  }

  nextTick(): Promise<void> {
    return this.#awaited(this.#ticks.next())
  }

  #awaited<T>(call: Promise<T>): Promise<T> {
    return keepRunning(call, this.#deps.clock)
  }

  readonly log = (): RaftCore['log'] => this.#core.log

  status(): RaftStatus {
    if (!this.#ended) this.#ticks.catchUp()
    return this.#core.status()
  }

  #createApplier(initial: RaftInitialState): Applier {
    return new Applier(
      {
        stateMachine: this.#deps.stateMachine,
        newestSnapshot: () => this.#deps.storage.newestSnapshot(),
        onApplied: (entries, results) => {
          this.#proposals.onApplied(entries, results)
          this.#deps.onApplied(entries, results)
          this.#onAppliedTo(entries.at(-1)?.index ?? 0)
        },
        onRestored: ({ index }) => {
          this.#proposals.onReplaced(index)
          this.#onAppliedTo(index)
        },
        onFailed: (err) => this.#fail(err),
      },
      positionOf(initial),
    )
  }

  #createSnapshots(lastIndex: Index): Snapshots {
    const { trailingEntries } = this.#config
    return new Snapshots(
      {
        ...this.#deps,
        call: (run) => this.#applier.call(run),
        at: () => this.#applier.at,
        onTaken: (meta) => void this.#put({ type: 'compact', meta, keepEntries: trailingEntries }),
        onUnreachable: (to, id) => this.#losses.onLost(to, id),
      },
      this.#config,
      lastIndex,
    )
  }

  #createWriter(): Writer {
    const { storage } = this.#deps
    return new Writer({
      write: (write) => storage.write(write),
      install: async (meta, hardState) => {
        await this.#snapshots.accept(meta)
        await storage.resetTo(meta, hardState)
        this.#applier.restore(meta.index)
      },
      onDurable: (seq, messages) => {
        if (this.#ended) return
        this.#core.persisted(seq)
        this.#send(messages)
        this.#wake()
      },
      onFailed: (err) => this.#fail(err),
    })
  }

  async #onRequest(request: Request, payload: IncomingSnapshot | undefined): Promise<Response | undefined> {
    if (this.#ended || this.#requests.size >= this.#config.inboxMax) return undefined
    if (request.type === 'snapshot' && isFromNonMember(request, this.#core.status())) return undefined
    if (request.type === 'snapshot' && mayNeed(request, this.#core.status())) {
      const isTaken = payload && (await this.#snapshots.receive(request, payload))
      if (!isTaken || this.#ended) return undefined
    }
    const { request: message, answer } = this.#requests.add(request)
    if (!this.#put({ type: 'message', message })) {
      this.#requests.drop(message.id)
      if (request.type === 'snapshot') this.#refuseSnapshot(request)
    }
    return answer
  }

  #onResponse(message: Response): void {
    if (message.type === 'snapshot-response') this.#losses.onSnapshotAnswered(message.from)
    this.#put({ type: 'message', message })
  }

  #put(input: RaftInput): boolean {
    if (this.#ended) return false
    const isIn = this.#inbox.put(input)
    if (!isIn) this.#deps.logger.debug('inbox full', { dropped: input.type })
    this.#wake()
    return isIn
  }

  #wake(): void {
    if (this.#isAwake || this.#ended) return
    this.#isAwake = true
    queueMicrotask(() => this.#iterate())
  }

  #iterate(): void {
    this.#isAwake = false
    if (this.#ended) return
    try {
      this.#ticks.catchUp()
      const inputs = this.#inbox.take(ITERATION_INPUTS_MAX)
      for (const input of inputs) this.#core.step(input)
      this.#stepOwn()
      const output = this.#core.takeOutput()
      if (output) this.#process(output)
      this.#closeUnanswered(inputs, output)
      this.#ticks.adjust()
      const taken = inputs.findLast(({ type }) => type === 'compact')
      if (taken?.type === 'compact') this.#compact(taken.meta.index)
    } catch (err) {
      this.#fail(err)
    }
    // Continue in `setImmediate`. A microtask would starve timers and sockets for as long as messages keep arriving.
    if (!this.#inbox.isEmpty) setImmediate(() => this.#wake())
  }

  /** False while a disk write is running or a batch is being collected. Proposals then wait for the next write. */
  get #acceptsProposals(): boolean {
    return !this.#writer.isWriting && !this.#batcher.isGathering
  }

  #stepOwn(): void {
    if (this.#proposals.hasQueued && this.#acceptsProposals) {
      for (const input of this.#proposals.take(ITERATION_ENTRIES_MAX, ITERATION_BYTES_MAX)) this.#core.step(input)
    }
    if (this.#reads.hasQueued) this.#core.step({ type: 'read', context: this.#reads.takeContext() })
    for (const input of this.#transfers.take()) this.#core.step(input)
  }

  #process(output: RaftOutput): void {
    const { logger } = this.#deps
    if (logger.debugEnabled()) for (const { text, data } of output.trace) logger.debug(text, data)
    // Start the write first, so that it overlaps with encoding and sending messages (dissertation 10.2.1).
    this.#writer.add(output)
    this.#send(output.messages)
    for (const wanted of output.snapshotsToSend) {
      this.#losses.onSnapshotSent(wanted.to, wanted.id)
      this.#snapshots.send(wanted)
    }
    for (const proposed of output.proposed) this.#proposals.onProposed(proposed)
    this.#batcher.onProposed(output.proposed)
    for (const refusal of output.refused) this.#onRefused(refusal)
    for (const read of output.reads) this.#reads.onReadState(read)
    const last = output.committed.at(-1)
    if (last) {
      this.#committed = last.index
      this.#applier.apply(output.committed)
      this.#batcher.onCommitted(last.index, output.role === 'leader')
    }
    this.#noteChanges(output)
  }

  #send(messages: readonly Message[]): void {
    for (const message of messages) {
      if (!isRequest(message)) this.#requests.answer(message)
      else if (message.type !== 'snapshot') this.#deps.transport.send(message)
    }
  }

  #onRefused(refusal: Refusal): void {
    if (this.#proposals.onRefused(refusal)) return
    const error = this.#refusalError(refusal)
    if (this.#transfers.onRefused(refusal, error)) return
    this.#reads.onRefused(refusal, error)
  }

  #noteChanges(output: RaftOutput): void {
    const { changes } = this.#deps
    const before = changes.current
    if (before.role === 'leader' && output.role !== 'leader') {
      this.#proposals.onDeposed(this.#committed, output.leader)
      this.#reads.onDeposed(output.leader)
      this.#transfers.onDeposed()
    }
    const isMoved = before.role !== output.role || before.leader !== output.leader || before.term !== output.term
    if (isMoved || changesStatus(output)) changes.update(this.#core.status(), before.applied)
  }

  #onAppliedTo(index: Index): void {
    if (this.#ended) return
    this.#core.applied(index)
    this.#reads.onApplied(index)
    this.#deps.changes.updateApplied(index)
    this.#snapshots.consider(index, this.#core.status())
    this.#wake()
  }

  #closeUnanswered(inputs: readonly RaftInput[], output: RaftOutput | undefined): void {
    if (this.#requests.size === 0) return
    this.#requests.dropUnanswered(inputs, output)
    if (output?.snapshot) return
    for (const input of inputs)
      if (input.type === 'message' && input.message.type === 'snapshot') this.#refuseSnapshot(input.message)
  }

  #refuseSnapshot(request: SnapshotRequest): void {
    this.#snapshots.refuse(request).catch((err: unknown) => {
      this.#deps.logger.warn('cannot remove a rejected snapshot', { err })
    })
  }

  /** Deletes compacted log segments, but never past `covered`, the index of the snapshot that is durable on disk. */
  #compact(covered: Index): void {
    const { lastIndex, tailEntries } = this.#core.status()
    const firstKept = Math.min(lastIndex - tailEntries, covered) + 1
    this.#deps.storage.compact(firstKept).catch((err: unknown) => this.#fail(err))
  }

  #fail(cause: unknown): void {
    if (this.#ended) return
    const error = fatalError(cause)
    this.#deps.logger.error('raft is stopping after a fatal error', { err: error })
    this.#end(error)
    this.#shuttingDown ??= this.#shutDown()
    this.#shuttingDown.catch((err: unknown) => this.#deps.logger.warn('raft did not shut down cleanly', { err }))
    this.#deps.onFatal(error)
  }

  /** Stops accepting inputs and sending responses. */
  #end(error: ClusterError): void {
    if (this.#ended) return
    this.#ended = error
    this.#ticks.end()
    this.#batcher.stop()
    this.#losses.stop()
    this.#proposals.end(error)
    this.#reads.end(error)
    this.#transfers.end(error)
    this.#requests.end()
    this.#deps.changes.end()
  }

  async #shutDown(): Promise<void> {
    // The components must stop in the order of `steps`. Each one is stopped even if an earlier one failed.
    const { transport, storage } = this.#deps
    const steps = [transport, this.#snapshots, this.#writer, this.#applier, { stop: () => storage.close() }]
    const failures: unknown[] = []
    for (const step of steps) await step.stop().catch((err: unknown) => failures.push(err))
    if (failures.length > 0) throw failures[0]
  }
}

export interface RaftNodeDeps {
  readonly storage: RaftStorage
  readonly transport: RaftTransport
  readonly stateMachine: StateMachine
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}
