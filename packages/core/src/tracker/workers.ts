import { type AbortOptions, isClusterError, type Timer } from '@cluster/interface'
import { yieldToEventLoop } from '@cluster/runtime'
import { type AttemptDeps, attempt, attemptTogether } from './attempt.ts'
import { IpfsWatch } from './ipfs-watch.ts'
import type { Operation, Slot } from './operation.ts'
import type { Operations } from './operations.ts'
import { isShareable } from './queue.ts'
import { IpfsRequest } from './request.ts'
import { RootChecks } from './root-checks.ts'
import { checkForStall, isSearching, newRun, type Outcome, type Running, stalledMsOf } from './run.ts'
import { Slots } from './slots.ts'

/** So many unpins run at a time, and as many drops of pins that others hold: one that hangs must not stop the rest. */
const UNPIN_WORKERS = 4
const STALL_CHECK_MS = 1_000
/** Garbage collection does not wait for a pin that has got no block for so many milliseconds. */
const LOST_AFTER_MS = 60_000
/**
 * So many operations begin in one turn of the event loop. With a hundred, each turn would take as long as a hundred
 * calls to IPFS, and each write of the cluster waits for several turns.
 */
const STARTS_PER_TURN = 16
/** So many pins may share a request. Their CIDs are in its URL. */
const SHARED_MAX = 100
/**
 * Pause after a shared request, in which pins gather. If they come faster than one in a pause it is longer, since a
 * request takes as much processor time as some dozen pins.
 */
const GATHER_MS = 20
const GATHER_MANY_MS = 100
/** Such requests at a time: IPFS makes one pin after the other, and the last ones must not reach the limit. */
const SHARED_AT_ONCE = 4
/** So many waiting pins end the pause. Requests that leave together share what the connector asks IPFS before them. */
const ENOUGH_GATHERED = SHARED_MAX * SHARED_AT_ONCE

export interface WorkerDeps extends AttemptDeps {
  operations: Pick<Operations, 'queue' | 'begun' | 'ended' | 'checked'>
}

/** Takes operations from the queue, and lets IPFS do them, as many at a time as are allowed. Each kind of content has its own slots. */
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
  #startsLeft = STARTS_PER_TURN
  #turns = 0
  #pauses = 0
  /** How many callers wait until no pin runs. */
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

  /** Aborts everything that runs. Resolves when all of it has ended. */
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

  /** No pin begins until the returned function is called. */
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
   * Resolves when no pin runs. Call `pausePins` first. Stalled pins go back into the queue. A pin that has some of its
   * blocks gets `LOST_AFTER_MS` first, since garbage collection would take them.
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

  /** Pins that wait for content go back into the queue, and IPFS is asked anew. */
  searchAgain(): void {
    for (const { run } of this.#pins) if (run !== undefined && !run.isOffline && isSearching(run)) run.request.abort()
  }

  #endStalled(): void {
    const before = this.#deps.clock.monotonic() - LOST_AFTER_MS
    for (const { run } of this.#pins) {
      if (run?.stalled && (run.blocks === 0 || run.lastProgress <= before)) run.request.abort()
    }
  }

  /** Begins all operations that may run now. While IPFS is away none begins: all stay in the queue. */
  wake(): void {
    if (!this.#running || this.watch.away !== undefined) return
    const { queue } = this.#deps.operations
    this.#startUnpins(this.#unpins, () => queue.nextUnpin())
    this.#startUnpins(this.#remotes, () => queue.nextRemote())
    if (this.#pauses === 0) this.#startPins()
    while (this.#checks.hasRoom && queue.waitingFor('check') > 0 && this.#startsLeft > 0) {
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
    // They take turns to go first, since the starts of one turn of the event loop are limited.
    if (this.#turns % 2 === 0) this.#startLocal()
    this.#promote()
    this.#startFetches('member')
    this.#startFetches('search')
    this.#startLocal()
  }

  #startLocal(): void {
    const { queue } = this.#deps.operations
    const mayShare = this.#deps.ipfs.pinLocal !== undefined
    const isDue = this.#gatherTimer === undefined || queue.sharing >= ENOUGH_GATHERED
    while (this.#startsLeft > 0 && queue.waitingFor('local') > 0 && this.#slots.local.hasRoom) {
      // The first request begins a new pause. Only full requests leave with it.
      const mayLeave = isDue && (this.#gatherTimer === undefined || queue.sharing >= SHARED_MAX)
      const isGathering = !mayLeave || this.#sharedRequests >= SHARED_AT_ONCE
      const operations = isGathering ? queue.nextSingle() : queue.nextLocal(mayShare ? SHARED_MAX : 1)
      const [first] = operations
      if (first === undefined) return
      if (mayShare && isShareable(first)) this.#gather(operations.length === 1 ? GATHER_MS : GATHER_MANY_MS)
      this.#start(operations, this.#pins, 'local')
    }
  }

  #startFetches(slot: 'member' | 'search'): void {
    const { queue } = this.#deps.operations
    const slots = this.#slots[slot]
    while (this.#startsLeft > 0 && queue.waitingFor(slot) > 0) {
      if (!slots.hasRoom) {
        slots.giveWay()
        return
      }
      const operation = queue.nextFetch(slot, { mayBeDeferred: slot === 'search' || slots.hasRoomForDeferred })
      if (operation === undefined) return
      this.#start([operation], this.#pins, slot)
    }
  }

  /** A running search for content that a member has turned out to hold leaves its slot to the next search. */
  #promote(): void {
    const { member, search } = this.#slots
    for (const [run, operation] of search.runs) {
      if (operation.route !== 'member' || operation.isDeferred || !member.hasRoom) continue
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
    if (this.#startsLeft-- < STARTS_PER_TURN) return
    setImmediate(() => {
      this.#startsLeft = STARTS_PER_TURN
      this.#turns++
      this.wake()
    })
  }

  /**
   * Pins only if all of the content is here. Otherwise the operation goes back into the queue, and this does not count
   * as an attempt. Gives the error, if there was one.
   */
  async pinIfHere(operation: Operation): Promise<unknown> {
    const [outcome] = await this.#run([operation], this.#pins, { slot: 'local', isForGc: true })
    return outcome?.type === 'aborted' ? outcome.why : undefined
  }

  /** Runs one operation, or several pins that share a request. */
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
    // Of those that share a request, only one takes a slot.
    if (slot !== undefined) this.#slots[slot].runs.set(first.run, first.operation)
    for (const { operation, run } of runs) {
      among.add(operation)
      this.#deps.operations.begun(operation, run)
    }
    this.#watchForStalls()
    // A pin that is alone does not use `pinLocal`: with it, Kubo would download whatever is missing below a root that it has.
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
    // Each request reads its pins from the disk in a turn of its own. Four hundred pins would hold the event loop for 10 ms.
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

  /** The connector only limits one run, and a run that gives way to others never gets that far. */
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
