import { type AbortOptions, isClusterError, type Timer } from '@cluster/interface'
import { isIpfsUnreachable } from '@cluster/peer-kit'
import { hasRoot } from '@cluster/peer-kit/ipfs'
import { yieldToEventLoop } from '@cluster/runtime'
import { type AttemptDeps, attempt, type Running } from './attempt.ts'
import { aloneOrAborted, attemptIfRootsAreHere, attemptTogether, fetchTogether } from './batch.ts'
import type { IpfsWatch } from './ipfs-watch.ts'
import type { Operation } from './operation.ts'
import type { Operations } from './operations.ts'
import { FULL_PACE, paceAfterBatch, paceAfterCommit } from './pace.ts'
import type { Pool } from './queue.ts'
import { IpfsRequest } from './request.ts'
import { checkForStall, isSearching, newRun, type Outcome, type Run, stalledMsOf } from './run.ts'
import { type Decision, type PinClass, type ScheduleView, schedule } from './schedule.ts'
import { Slots } from './slots.ts'

const STALL_CHECK_MS = 1_000
/** Garbage collection does not wait for a pin that has received no block for this long. */
const GC_STALL_MS = 60_000

export interface ExecutorDeps extends AttemptDeps {
  readonly operations: Operations
  readonly watch: IpfsWatch
}

/** Runs operations in IPFS, and watches their progress. `schedule` decides what starts, and this class carries it out. */
export class Executor {
  readonly #deps: ExecutorDeps
  readonly #pins = new Map<Operation, Run>()
  readonly #unpins = { unpin: new Map<Operation, Run>(), remote: new Map<Operation, Run>() }
  readonly #ended = new Set<() => void>()
  readonly #slots: Readonly<Record<PinClass, Slots>>
  /** A controller for each running lookup, since Node warns about more than ten listeners on one signal. */
  readonly #checks = new Set<AbortController>()
  #pace = FULL_PACE
  #running = false
  #tick = 0
  #startsInTick = 0
  #pauses = 0
  /** For each caller of `awaitRunning`, the attempts that it waits for. */
  readonly #awaited = new Set<ReadonlySet<Run>>()
  #stallTimer: Timer | undefined
  #alarm: { readonly at: number; readonly timer: Timer } | undefined
  #batches = 0

  constructor(deps: ExecutorDeps) {
    this.#deps = deps
    const slots = () => new Slots(deps.config.concurrentPins)
    this.#slots = { local: slots(), member: slots(), search: slots() }
    deps.operations.on('work', () => this.#wake())
  }

  start(): void {
    this.#running = true
    this.#wake()
  }

  /** Aborts all running operations, and resolves when they have ended. */
  async stop(): Promise<void> {
    this.#running = false
    this.#stallTimer?.cancel()
    this.#wakeAt(undefined)
    for (const check of this.#checks) check.abort()
    const all = [this.#pins, ...Object.values(this.#unpins)]
    for (const runs of all) for (const { request } of runs.values()) request.abort()
    await this.#idle(() => all.every(({ size }) => size === 0))
  }

  /** Call this with the number of bulk changes that were applied together. */
  bulkApplied(changes: number): void {
    if (this.#running) this.#pace = paceAfterCommit(this.#pace, changes, this.#deps.clock.monotonic())
  }

  get paused(): boolean {
    return this.#pauses > 0
  }

  /** No pin starts until the returned function is called. */
  pausePins(): () => void {
    this.#pauses++
    let resumed = false
    return () => {
      if (resumed) return
      resumed = true
      this.#pauses--
      this.#wake()
    }
  }

  /**
   * Resolves when the attempts that are running now have ended, while others go on starting. Stalled pins are aborted and
   * requeued. One that has already fetched some blocks first gets `GC_STALL_MS` to make progress, since garbage
   * collection would delete those blocks.
   */
  async awaitRunning(kind: 'pins' | 'unpins', options: AbortOptions): Promise<void> {
    const running = kind === 'pins' ? this.#pins : this.#unpins.unpin
    const awaited = new Set(running.values())
    this.#awaited.add(awaited)
    try {
      this.#endStalled()
      await this.#idle(() => !running.values().some((run) => awaited.has(run)), options)
    } finally {
      this.#awaited.delete(awaited)
    }
  }

  /** Requeues the running downloads, and resolves when no pin is running. Call `pausePins` first. */
  endPins(options: AbortOptions): Promise<void> {
    for (const run of this.#pins.values()) if (!run.isOffline) run.request.abort()
    return this.awaitRunning('pins', options)
  }

  /** Requeues the pins that are waiting for content, so that IPFS restarts its search. */
  restartSearches(): void {
    for (const run of this.#pins.values()) if (!run.isOffline && isSearching(run)) run.request.abort()
  }

  #endStalled(): void {
    const before = this.#deps.clock.monotonic() - GC_STALL_MS
    for (const run of this.#awaited.values().flatMap((runs) => this.#pins.values().filter((each) => runs.has(each))))
      if (run.stalled && (run.blocks === 0 || run.lastProgress <= before)) run.request.abort()
  }

  /** Carries out the decisions of `schedule` until it says to wait. */
  #wake(): void {
    if (!this.#running) return
    const now = this.#deps.clock.monotonic()
    let hasSentBatch = false
    let decision = schedule(this.#view(now, hasSentBatch))
    while (decision.type !== 'wait') {
      this.#carryOut(decision, now)
      hasSentBatch ||= decision.type === 'batch' && decision.turn.pool === 'local'
      decision = schedule(this.#view(now, hasSentBatch))
    }
    this.#wakeAt(decision.until)
  }

  #view(now: number, hasSentBatch: boolean): ScheduleView {
    const { unpin, remote } = this.#unpins
    const { ipfs, operations } = this.#deps
    return {
      queue: operations.queue,
      slots: this.#slots,
      running: { unpin: unpin.size, remote: remote.size, check: this.#checks.size, batch: this.#batches },
      now,
      pace: this.#pace,
      tick: this.#tick,
      startsInTick: this.#startsInTick,
      hasSentBatch,
      canBatch: ipfs.batchesPins() || this.#looksUpRoots,
      canFetchTogether: ipfs.fetchesPinsTogether(),
      arePinsPaused: this.paused,
      isIpfsUnreachable: this.#deps.watch.outage !== undefined,
    }
  }

  /** While pins turn out to lack their content, as after a join, one lookup of many roots saves an attempt for each. */
  get #looksUpRoots(): boolean {
    const { ipfs, operations } = this.#deps
    return operations.queue.isMissingContent && ipfs.fetchesPinsTogether() && ipfs.indexesBlocks()
  }

  #carryOut(decision: Exclude<Decision, { type: 'wait' }>, now: number): void {
    const { queue } = this.#deps.operations
    switch (decision.type) {
      case 'start': {
        const { turn } = decision
        this.#countStart()
        if (turn.pool === 'check') void this.#check(queue.take(turn))
        else void this.#run([queue.take(turn)], turn.pool)
        break
      }
      case 'batch': {
        const batch = queue.takeBatch(decision.turn, decision.max)
        const { isBulk } = decision.turn.operation.target
        const pool = decision.turn.pool === 'member' ? 'member' : 'local'
        if (pool === 'local') this.#pace = paceAfterBatch(this.#pace, { size: batch.length, isBulk }, now)
        this.#countStart()
        void this.#run(batch, pool)
        break
      }
      case 'promote':
        this.#slots.search.runs.delete(decision.run)
        this.#slots.member.runs.set(decision.run, decision.operation)
        break
      case 'preempt':
        decision.run.request.abort()
    }
  }

  /** Sets or clears the timer for the next `#wake`. */
  #wakeAt(at: number | undefined): void {
    if (at === this.#alarm?.at) return
    this.#alarm?.timer.cancel()
    this.#alarm = undefined
    if (at === undefined) return
    const { clock } = this.#deps
    const timer = clock.schedule(Math.ceil(at - clock.monotonic()), () => {
      this.#alarm = undefined
      this.#wake()
    })
    this.#alarm = { at, timer }
  }

  /** Asks IPFS whether it has the pin's root block. This is no attempt: the pin still counts as queued. */
  async #check(operation: Operation): Promise<void> {
    const { ipfs, operations, watch } = this.#deps
    const { cid, rank } = operation
    const control = new AbortController()
    this.#checks.add(control)
    const mayBeHere = await hasRoot(ipfs, cid, { signal: control.signal }).catch((err: unknown) => {
      if (isIpfsUnreachable(err)) watch.report(err)
      // If the error persists, the offline attempt that follows reports it.
      return true
    })
    this.#checks.delete(control)
    // Discard the result if the pin was requeued during the check, since an add may have stored the content meanwhile.
    if (operations.queue.isBeingChecked(operation) && operation.rank === rank)
      operations.dispatch(operation, { type: 'checked', mayBeHere })
    this.#wake()
  }

  #countStart(): void {
    if (this.#startsInTick++ > 0) return
    setImmediate(() => {
      this.#startsInTick = 0
      this.#tick++
      this.#wake()
    })
  }

  /**
   * Pins a CID only if all its content is local. Otherwise the operation is requeued, without counting as an attempt.
   * Returns the error, if any.
   */
  async pinIfHere(operation: Operation): Promise<unknown> {
    const [outcome] = await this.#run([operation], 'local', { isForGc: true })
    return outcome?.type === 'aborted' ? outcome.why : undefined
  }

  /** Runs one operation, or a batch of pins in one request. */
  async #run(
    operations: readonly Operation[],
    pool: Exclude<Pool, 'check'>,
    { isForGc = false } = {},
  ): Promise<readonly Outcome[]> {
    const { clock } = this.#deps
    const isUnpin = pool === 'unpin' || pool === 'remote'
    const among = isUnpin ? this.#unpins[pool] : this.#pins
    const request = new IpfsRequest()
    const runs = operations.map((operation) => {
      const { state, findings } = operation
      const queuedAt = state.phase === 'queued' ? state.queuedAt : clock.monotonic()
      const kind = { isDeferred: findings.isDeferred, isOffline: pool === 'local' }
      return { operation, run: newRun({ request: request.share(), queuedAt, ...kind }, clock) }
    })
    const [first] = runs
    if (first === undefined) return []
    // A whole batch counts as one request against the concurrency limit, so register only its first pin.
    if (!isUnpin) this.#slots[pool].runs.set(first.run, first.operation)
    for (const { operation, run } of runs) {
      among.set(operation, run)
      this.#deps.operations.begun(operation, run)
    }
    this.#watchForStalls()
    const unended = new Set<Running>(runs)
    const end = (each: Running, outcome: Outcome) => {
      if (!unended.delete(each)) return
      among.delete(each.operation)
      for (const slots of Object.values(this.#slots)) slots.runs.delete(each.run)
      if (outcome.type === 'failed' && isClusterError(outcome.err, 'IPFS_UNREACHABLE'))
        this.#deps.watch.report(outcome.err)
      this.#deps.operations.ended(each.operation, each.run, outcome)
    }
    const leave = (some: readonly Running[]) => {
      for (const each of some) {
        end(each, aloneOrAborted(each))
        each.run.request.abort()
      }
      // The first pin, which had the slot of the batch, may have left.
      const [heir] = unended
      if (heir !== undefined) this.#slots.member.runs.set(heir.run, heir.operation)
      this.#afterEnd()
    }
    // Use `ipfs.pinLocal` only for batches of several pins, and a normal request for a single pin. The drawback of
    // `pinLocal` is that Kubo downloads any missing blocks if it has the root block.
    const outcomes =
      runs.length === 1
        ? [await attempt(this.#deps, first, { signal: request.signal, isForGc })]
        : await (pool === 'local' ? this.#runBatch(runs, request) : fetchTogether(this.#deps, runs, request, leave))
    if (pool === 'local')
      this.#deps.operations.queue.isMissingContent = outcomes.some(
        ({ type }) => type === 'single' || type === 'missing',
      )
    for (const [i, each] of runs.entries()) end(each, outcomes[i] ?? { type: 'single' })
    this.#afterEnd()
    return outcomes
  }

  #afterEnd(): void {
    for (const ended of this.#ended) ended()
    this.#wake()
  }

  async #runBatch(runs: readonly Running[], request: IpfsRequest): Promise<readonly Outcome[]> {
    // Give each concurrent batch its own event-loop iteration in which to read its pins from disk. Reading all 400 pins
    // in one iteration would stall the event loop for 10 ms.
    for (let before = this.#batches++; before > 0; before--) await yieldToEventLoop()
    const pinAll = this.#looksUpRoots ? attemptIfRootsAreHere : attemptTogether
    const outcomes = await pinAll(this.#deps, runs, request, () => this.#deps.operations.queue.batchable)
    this.#batches--
    return outcomes
  }

  #watchForStalls(): void {
    if (this.#stallTimer !== undefined) return
    this.#stallTimer = this.#deps.clock.schedule(STALL_CHECK_MS, () => {
      this.#stallTimer = undefined
      for (const [operation, run] of this.#pins) this.#checkProgress(operation, run)
      this.#endStalled()
      if (this.#pins.size > 0) this.#watchForStalls()
      this.#wake()
    })
  }

  /**
   * Enforces `pin_timeout` across all attempts of a pin. The connector's own timeout covers only a single attempt,
   * which may be preempted before it times out.
   */
  #checkProgress(operation: Operation, run: Run): void {
    const { clock, ipfs } = this.#deps
    checkForStall(run, clock)
    const timeoutMs = ipfs.progressTimeoutMs()
    if (!timeoutMs || run.isOffline || operation.isDamaged) return
    if (stalledMsOf(operation.progress, run, clock) < timeoutMs) return
    run.hasTimedOut = true
    run.request.abort()
  }

  #idle(isIdle: () => boolean, { signal }: AbortOptions = {}): Promise<void> {
    return new Promise((resolve, reject) => {
      const end = () => {
        this.#ended.delete(check)
        signal?.removeEventListener('abort', leave)
      }
      const leave = () => {
        end()
        reject(signal?.reason)
      }
      const check = () => {
        if (!isIdle()) return
        end()
        resolve()
      }
      signal?.addEventListener('abort', leave, { once: true })
      this.#ended.add(check)
      if (signal?.aborted) leave()
      else check()
    })
  }
}
