import { type AbortOptions, isClusterError, type Timer } from '@cluster/interface'
import { yieldToEventLoop } from '@cluster/runtime'
import { isIpfsUnreachable } from '../common/ipfs-unreachable.ts'
import { type AttemptDeps, attempt, attemptTogether, type Running } from './attempt.ts'
import { BulkPace } from './bulk-pace.ts'
import { hasRoot } from './ipfs-pins.ts'
import type { IpfsWatch } from './ipfs-watch.ts'
import type { Operation } from './operation.ts'
import type { Operations } from './operations.ts'
import { IpfsRequest } from './request.ts'
import { checkForStall, isSearching, newRun, type Outcome, type Run, stalledMsOf } from './run.ts'
import { Slots } from './slots.ts'

/**
 * Maximum number of concurrent unpins. It is above one, so that a hanging unpin does not block the rest. The limit
 * applies separately to removed pins and to pins that were reallocated to other peers.
 */
const UNPIN_WORKERS = 4
const STALL_CHECK_MS = 1_000
/** Garbage collection does not wait for a pin that has received no block for this long. */
const GC_STALL_MS = 60_000
/**
 * Maximum operations started per event-loop iteration. With a limit of a hundred, each iteration would take as long as
 * a hundred IPFS calls. That would slow down cluster writes, each of which takes several iterations.
 */
const STARTS_PER_TICK = 16
/** Maximum pins per batched request, whose URL contains all their CIDs. */
const BATCH_MAX = 100
/**
 * How long to collect more pins after one batched request before sending the next. If the last batch had more than one
 * pin, the longer `GATHER_MANY_MS` applies. Larger batches pay off, since the overhead of a request equals the CPU time
 * of a few dozen pins.
 */
const GATHER_MS = 20
const GATHER_MANY_MS = 100
/**
 * Maximum concurrent batched requests. IPFS handles them one after another, so with more, the last one could time out.
 */
const BATCH_CONCURRENCY = 4
/**
 * Once this many pins are queued, they are sent in batches without waiting for more pins. The connector queries IPFS
 * before it pins, and batches that are sent together can share those queries.
 */
const ENOUGH_GATHERED = BATCH_MAX * BATCH_CONCURRENCY
/** Maximum concurrent lookups of root blocks. They do not count against `concurrent_pins`. */
const CHECKS_MAX = 8

type Slot = 'local' | 'member' | 'search'

export interface WorkerDeps extends AttemptDeps {
  readonly operations: Operations
  readonly watch: IpfsWatch
}

/**
 * Takes operations from the queue and runs them in IPFS. There are separate concurrency limits for content that is
 * local, content that a member holds, and content that IPFS has to search for.
 */
export class Workers {
  readonly #deps: WorkerDeps
  readonly #pins = new Map<Operation, Run>()
  readonly #unpins = { unpin: new Map<Operation, Run>(), remote: new Map<Operation, Run>() }
  readonly #ended = new Set<() => void>()
  readonly #slots: Readonly<Record<Slot, Slots>>
  /** One for each running lookup, since Node warns about more than ten listeners on one signal. */
  readonly #checks = new Set<AbortController>()
  readonly #pace: BulkPace
  #running = false
  #startsLeft = STARTS_PER_TICK
  #ticks = 0
  #pauses = 0
  /** For each caller of `awaitRunning`, the attempts that it waits for. */
  readonly #awaited = new Set<ReadonlySet<Run>>()
  #stallTimer: Timer | undefined
  #gatherTimer: Timer | undefined
  #batches = 0

  constructor(deps: WorkerDeps) {
    this.#deps = deps
    const slots = () => new Slots(deps.config.concurrentPins)
    this.#slots = { local: slots(), member: slots(), search: slots() }
    this.#pace = new BulkPace(deps.clock, () => this.#wake())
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
    this.#gatherTimer?.cancel()
    this.#pace.stop()
    for (const check of this.#checks) check.abort()
    const all = [this.#pins, ...Object.values(this.#unpins)]
    for (const runs of all) for (const { request } of runs.values()) request.abort()
    await this.#idle(() => all.every(({ size }) => size === 0))
  }

  /** Call this with the number of bulk changes that were applied together. */
  bulkApplied(changes: number): void {
    if (this.#running) this.#pace.applied(changes)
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

  /** Starts as many operations as the limits allow. While IPFS is unreachable, all operations stay queued. */
  #wake(): void {
    const { watch, operations } = this.#deps
    if (!this.#running || watch.outage !== undefined) return
    this.#startUnpins('unpin')
    this.#startUnpins('remote')
    if (this.#pauses === 0) this.#startPins()
    while (this.#checks.size < CHECKS_MAX && this.#startsLeft > 0) {
      const operation = operations.queue.nextCheck()
      if (operation === undefined) return
      this.#countStart()
      void this.#check(operation)
    }
  }

  #startUnpins(kind: 'unpin' | 'remote'): void {
    while (this.#startsLeft > 0 && this.#unpins[kind].size < UNPIN_WORKERS) {
      const operation = this.#deps.operations.queue.nextUnpin(kind)
      if (operation === undefined) return
      this.#start([operation], this.#unpins[kind], undefined)
    }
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

  #startPins(): void {
    // Only a limited number of pins can start per event-loop iteration. For fairness, alternate which kind starts
    // first: pins of local content, or pins that have to fetch their content.
    if (this.#ticks % 2 === 0) this.#startLocal()
    this.#promote()
    this.#startFetches('member')
    this.#startFetches('search')
    this.#startLocal()
  }

  #startLocal(): void {
    const { queue } = this.#deps.operations
    const mayBatch = this.#deps.ipfs.canBatchPins
    const batchable = () => queue.batchable - (this.#skipsBulk ? queue.batchableInBulk : 0)
    const isDue = this.#gatherTimer === undefined || batchable() >= ENOUGH_GATHERED
    while (this.#startsLeft > 0 && queue.isWaiting('local') && !this.#slots.local.isCrowded) {
      // Sending the first batch restarts the timer during which more pins are collected. While that timer runs, this
      // loop sends only full batches.
      const maySend = isDue && (this.#gatherTimer === undefined || batchable() >= BATCH_MAX)
      const isGathering = !maySend || this.#batches >= BATCH_CONCURRENCY
      const admits = this.#slots.local.admission()
      const next = isGathering ? [] : queue.nextLocal(mayBatch ? BATCH_MAX : 1, admits, { skipsBulk: this.#skipsBulk })
      const operations = next.length > 0 ? next : queue.nextSingle(admits)
      const [first] = operations
      if (first === undefined) return
      if (mayBatch && first.route === 'batch') {
        this.#gather(operations.length === 1 ? GATHER_MS : GATHER_MANY_MS)
        if (first.target.isBulk) this.#pace.started()
      }
      this.#start(operations, this.#pins, 'local')
    }
  }

  /** Once the queue is half full, bulk work runs at full speed, so that its pace never makes the queue overflow. */
  get #skipsBulk(): boolean {
    const { operations, config } = this.#deps
    return !this.#pace.mayStart && operations.queue.batchableInBulk < config.maxPinQueueSize / 2
  }

  #startFetches(slot: 'member' | 'search'): void {
    const { queue } = this.#deps.operations
    const slots = this.#slots[slot]
    while (this.#startsLeft > 0 && queue.isWaiting(slot)) {
      const admits = slots.admission()
      if (slots.isCrowded) {
        if (queue.isWaiting(slot, admits)) slots.preemptStalled()
        return
      }
      const operation = queue.nextFetch(slot, admits, slot === 'member' ? slots.deferredAdmission() : undefined)
      if (operation === undefined) return
      this.#start([operation], this.#pins, slot)
    }
  }

  /**
   * Moves a running pin from the `search` concurrency pool to the `member` pool if a member turns out to hold its
   * content. That makes room for another search.
   */
  #promote(): void {
    const { member, search } = this.#slots
    for (const [run, operation] of search.runs) {
      const { route, findings, target } = operation
      if (route !== 'member' || findings.isDeferred || !member.hasRoomFor(target.account)) continue
      search.runs.delete(run)
      member.runs.set(run, operation)
    }
  }

  #gather(ms: number): void {
    this.#gatherTimer?.cancel()
    this.#gatherTimer = this.#deps.clock.schedule(ms, () => {
      this.#gatherTimer = undefined
      this.#wake()
    })
  }

  #start(operations: readonly Operation[], among: Map<Operation, Run>, slot: Slot | undefined): void {
    this.#countStart()
    void this.#run(operations, among, { slot, isForGc: false })
  }

  #countStart(): void {
    if (this.#startsLeft-- < STARTS_PER_TICK) return
    setImmediate(() => {
      this.#startsLeft = STARTS_PER_TICK
      this.#ticks++
      this.#wake()
    })
  }

  /**
   * Pins a CID only if all its content is local. Otherwise the operation is requeued, without counting as an attempt.
   * Returns the error, if any.
   */
  async pinIfHere(operation: Operation): Promise<unknown> {
    const [outcome] = await this.#run([operation], this.#pins, { slot: 'local', isForGc: true })
    return outcome?.type === 'aborted' ? outcome.why : undefined
  }

  /** Runs one operation, or a batch of pins in one request. */
  async #run(
    operations: readonly Operation[],
    among: Map<Operation, Run>,
    { slot, isForGc }: { slot: Slot | undefined; isForGc: boolean },
  ): Promise<readonly Outcome[]> {
    const { clock } = this.#deps
    const request = new IpfsRequest()
    const runs = operations.map((operation) => {
      const { state, findings } = operation
      const queuedAt = state.phase === 'queued' ? state.queuedAt : clock.monotonic()
      const kind = { isDeferred: findings.isDeferred, isOffline: slot === 'local' }
      return { operation, run: newRun({ request: request.share(), queuedAt, ...kind }, clock) }
    })
    const [first] = runs
    if (first === undefined) return []
    // A whole batch counts as one request against the concurrency limit, so register only its first pin.
    if (slot !== undefined) this.#slots[slot].runs.set(first.run, first.operation)
    for (const { operation, run } of runs) {
      among.set(operation, run)
      this.#deps.operations.begun(operation, run)
    }
    this.#watchForStalls()
    // Use `ipfs.pinLocal` only for batches of several pins, and a normal request for a single pin. The drawback of
    // `pinLocal` is that Kubo downloads any missing blocks if it has the root block.
    const outcomes =
      runs.length > 1
        ? await this.#runBatch(runs, request)
        : [await attempt(this.#deps, first, { signal: request.signal, isForGc })]
    for (const slots of Object.values(this.#slots)) slots.runs.delete(first.run)
    if (slot === 'local')
      this.#deps.operations.queue.isMissingContent = outcomes.some(
        ({ type }) => type === 'single' || type === 'missing',
      )
    for (const [i, { operation, run }] of runs.entries()) {
      among.delete(operation)
      const outcome = outcomes[i] ?? { type: 'single' }
      if (outcome.type === 'failed' && isClusterError(outcome.err, 'IPFS_UNREACHABLE'))
        this.#deps.watch.report(outcome.err)
      this.#deps.operations.ended(operation, run, outcome)
    }
    for (const ended of this.#ended) ended()
    this.#wake()
    return outcomes
  }

  async #runBatch(runs: readonly Running[], request: IpfsRequest): Promise<readonly Outcome[]> {
    // Give each concurrent batch its own event-loop iteration in which to read its pins from disk. Reading all 400 pins
    // in one iteration would stall the event loop for 10 ms.
    for (let before = this.#batches++; before > 0; before--) await yieldToEventLoop()
    const outcomes = await attemptTogether(this.#deps, runs, request, () => this.#deps.operations.queue.batchable)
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
    if (!ipfs.pinTimeoutMs || run.isOffline || operation.isDamaged) return
    if (stalledMsOf(operation.progress, run, clock) < ipfs.pinTimeoutMs) return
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
