import { type AbortOptions, isClusterError, type Timer } from '@cluster/interface'
import { yieldToEventLoop } from '@cluster/runtime'
import { isShareable } from './account-queue.ts'
import { type AttemptDeps, attempt, attemptTogether } from './attempt.ts'
import { IpfsWatch } from './ipfs-watch.ts'
import type { Operation, Slot } from './operation.ts'
import type { Operations } from './operations.ts'
import { IpfsRequest } from './request.ts'
import { RootChecks } from './root-checks.ts'
import { checkForStall, isSearching, newRun, type Outcome, type Running, stalledMsOf } from './run.ts'
import { Slots } from './slots.ts'

/**
 * Maximum number of concurrent unpins. It is above one, so that a hanging unpin does not block the rest. The limit
 * applies separately to removed pins and to pins that were reallocated to other peers.
 */
const UNPIN_WORKERS = 4
const STALL_CHECK_MS = 1_000
/** Garbage collection does not wait for a pin that has received no block for this long. */
const LOST_AFTER_MS = 60_000
/**
 * Maximum operations started per event-loop iteration. With a limit of a hundred, each iteration would take as long as
 * a hundred IPFS calls. That would slow down cluster writes, each of which takes several iterations.
 */
const STARTS_PER_TICK = 16
/** Maximum pins per batched request, whose URL contains all their CIDs. */
const SHARED_MAX = 100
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
const SHARED_CONCURRENCY = 4
/**
 * Once this many pins are queued, they are sent in batches without waiting for more pins. The connector queries IPFS
 * before it pins, and batches that are sent together can share those queries.
 */
const ENOUGH_GATHERED = SHARED_MAX * SHARED_CONCURRENCY

export interface WorkerDeps extends AttemptDeps {
  operations: Pick<Operations, 'queue' | 'begun' | 'ended' | 'checked'>
}

/**
 * Takes operations from the queue and runs them in IPFS. There are separate concurrency limits for content that is
 * local, content that a member holds, and content that IPFS has to search for.
 */
export class Workers {
  readonly #deps: WorkerDeps
  readonly #pins = new Set<Operation>()
  readonly #unpins = new Set<Operation>()
  readonly #remotes = new Set<Operation>()
  readonly #ended = new Set<() => void>()
  readonly #slots: Readonly<Record<Slot, Slots>>
  readonly #checks: RootChecks
  readonly watch: IpfsWatch
  #running = false
  #startsLeft = STARTS_PER_TICK
  #ticks = 0
  #pauses = 0
  /** The number of callers waiting until no pin is running. */
  #ending = 0
  #stallTimer: Timer | undefined
  #gatherTimer: Timer | undefined
  #sharedRequests = 0

  constructor(deps: WorkerDeps, onIpfsBack: () => void) {
    this.#deps = deps
    this.watch = new IpfsWatch(deps.ipfs, deps.clock, deps.logger, () => {
      onIpfsBack()
      this.wake()
    })
    const slots = () => new Slots(deps.config.concurrentPins)
    this.#slots = { local: slots(), member: slots(), search: slots() }
    this.#checks = new RootChecks({ ...deps, watch: this.watch, wake: () => this.wake() })
  }

  start(): void {
    this.#running = true
    this.wake()
  }

  /** Aborts all running operations, and resolves when they have ended. */
  async stop(): Promise<void> {
    this.#running = false
    this.watch.stop()
    this.#checks.stop()
    this.#stallTimer?.cancel()
    this.#gatherTimer?.cancel()
    for (const operation of [...this.#pins, ...this.#unpins, ...this.#remotes]) operation.run?.request.abort()
    await this.#idle(() => this.#pins.size + this.#unpins.size + this.#remotes.size === 0)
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
      this.wake()
    }
  }

  /**
   * Resolves when no pin is running, so that garbage collection can start. Call `pausePins` first. Stalled pins are
   * aborted and requeued. A stalled pin that has already fetched some blocks first gets `LOST_AFTER_MS` to make
   * progress, since garbage collection would delete those blocks.
   */
  async endPins(options: AbortOptions): Promise<void> {
    this.#ending++
    try {
      this.#endStalled()
      await this.#idle(() => this.#pins.size === 0, options)
    } finally {
      this.#ending--
    }
  }

  /** Requeues the pins that are waiting for content, so that IPFS restarts its search. */
  restartSearches(): void {
    for (const { run } of this.#pins) if (run !== undefined && !run.isOffline && isSearching(run)) run.request.abort()
  }

  get hasStalledPins(): boolean {
    return [...this.#pins].some(({ run }) => run?.stalled && !run.isOffline)
  }

  #endStalled(): void {
    const before = this.#deps.clock.monotonic() - LOST_AFTER_MS
    for (const { run } of this.#pins) {
      if (run?.stalled && (run.blocks === 0 || run.lastProgress <= before)) run.request.abort()
    }
  }

  /** Starts as many operations as the limits allow. While IPFS is unreachable, all operations stay queued. */
  wake(): void {
    if (!this.#running || this.watch.outage !== undefined) return
    const { queue } = this.#deps.operations
    this.#startUnpins(this.#unpins, () => queue.nextUnpin())
    this.#startUnpins(this.#remotes, () => queue.nextRemote())
    if (this.#pauses === 0) this.#startPins()
    while (this.#checks.hasRoom && queue.isWaiting('check') && this.#startsLeft > 0) {
      const operation = queue.nextCheck()
      if (operation === undefined) return
      this.#countStart()
      void this.#checks.run(operation)
    }
  }

  #startUnpins(among: Set<Operation>, next: () => Operation | undefined): void {
    while (this.#startsLeft > 0 && among.size < UNPIN_WORKERS) {
      const operation = next()
      if (operation === undefined) return
      this.#start([operation], among, undefined)
    }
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
    const mayShare = this.#deps.ipfs.pinLocal !== undefined
    const isDue = this.#gatherTimer === undefined || queue.sharing >= ENOUGH_GATHERED
    while (this.#startsLeft > 0 && queue.isWaiting('local') && !this.#slots.local.isCrowded) {
      // Sending the first batch restarts the timer during which more pins are collected. While that timer runs, this
      // loop sends only full batches.
      const maySend = isDue && (this.#gatherTimer === undefined || queue.sharing >= SHARED_MAX)
      const isGathering = !maySend || this.#sharedRequests >= SHARED_CONCURRENCY
      const admits = this.#slots.local.admission()
      const operations = isGathering ? queue.nextSingle(admits) : queue.nextLocal(mayShare ? SHARED_MAX : 1, admits)
      const [first] = operations
      if (first === undefined) return
      if (mayShare && isShareable(first)) this.#gather(operations.length === 1 ? GATHER_MS : GATHER_MANY_MS)
      this.#start(operations, this.#pins, 'local')
    }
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
      if (operation.route !== 'member' || operation.isDeferred || !member.hasRoomFor(operation.account)) continue
      search.runs.delete(run)
      member.runs.set(run, operation)
    }
  }

  #gather(ms: number): void {
    this.#gatherTimer?.cancel()
    this.#gatherTimer = this.#deps.clock.schedule(ms, () => {
      this.#gatherTimer = undefined
      this.wake()
    })
  }

  #start(operations: readonly Operation[], among: Set<Operation>, slot: Slot | undefined): void {
    this.#countStart()
    void this.#run(operations, among, { slot, isForGc: false })
  }

  #countStart(): void {
    if (this.#startsLeft-- < STARTS_PER_TICK) return
    setImmediate(() => {
      this.#startsLeft = STARTS_PER_TICK
      this.#ticks++
      this.wake()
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
    among: Set<Operation>,
    { slot, isForGc }: { slot: Slot | undefined; isForGc: boolean },
  ): Promise<readonly Outcome[]> {
    const { clock } = this.#deps
    const request = new IpfsRequest()
    const runs = operations.map((operation) => ({
      operation,
      run: newRun(request.share(), { isDeferred: operation.isDeferred, isOffline: slot === 'local' }, clock),
    }))
    const [first] = runs
    if (first === undefined) return []
    // A whole batch counts as one request against the concurrency limit, so register only its first pin.
    if (slot !== undefined) this.#slots[slot].runs.set(first.run, first.operation)
    for (const { operation, run } of runs) {
      among.add(operation)
      this.#deps.operations.begun(operation, run)
    }
    this.#watchForStalls()
    // Use `ipfs.pinLocal` only for batches of several pins, and a normal request for a single pin. The drawback of
    // `pinLocal` is that Kubo downloads any missing blocks if it has the root block.
    const outcomes =
      runs.length > 1
        ? await this.#share(runs, request)
        : [await attempt(this.#deps, first, { signal: request.signal, isForGc })]
    for (const slots of Object.values(this.#slots)) slots.runs.delete(first.run)
    if (slot === 'local')
      this.#deps.operations.queue.isMissingContent = outcomes.some(
        ({ type }) => type === 'single' || type === 'missing',
      )
    for (const [i, { operation, run }] of runs.entries()) {
      among.delete(operation)
      const outcome = outcomes[i] ?? { type: 'single' }
      if (outcome.type === 'failed' && isClusterError(outcome.err, 'IPFS_UNREACHABLE')) this.watch.report(outcome.err)
      this.#deps.operations.ended(operation, run, outcome)
    }
    for (const ended of this.#ended) ended()
    this.wake()
    return outcomes
  }

  async #share(runs: readonly Running[], request: IpfsRequest): Promise<readonly Outcome[]> {
    // Give each concurrent batch its own event-loop iteration in which to read its pins from disk. Reading all 400 pins
    // in one iteration would stall the event loop for 10 ms.
    for (let before = this.#sharedRequests++; before > 0; before--) await yieldToEventLoop()
    const outcomes = await attemptTogether(this.#deps, runs, request, () => this.#deps.operations.queue.sharing)
    this.#sharedRequests--
    return outcomes
  }

  #watchForStalls(): void {
    if (this.#stallTimer !== undefined) return
    this.#stallTimer = this.#deps.clock.schedule(STALL_CHECK_MS, () => {
      this.#stallTimer = undefined
      for (const operation of this.#pins) this.#checkProgress(operation)
      if (this.#ending > 0) this.#endStalled()
      if (this.#pins.size > 0) this.#watchForStalls()
      this.wake()
    })
  }

  /**
   * Enforces `pin_timeout` across all attempts of a pin. The connector's own timeout covers only a single attempt,
   * which may be preempted before it times out.
   */
  #checkProgress(operation: Operation): void {
    const { clock, ipfs } = this.#deps
    const { run } = operation
    if (run === undefined) return
    checkForStall(run, clock)
    if (!ipfs.pinTimeoutMs || run.isOffline || operation.isDamaged) return
    if (stalledMsOf(operation, run, clock) < ipfs.pinTimeoutMs) return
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
