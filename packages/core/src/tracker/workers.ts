import {
  type AbortOptions,
  type CidText,
  ClusterError,
  IpfsPinStatus,
  isClusterError,
  type Pin,
  type PinProgress,
  PinType,
  type Timer,
} from '@cluster/interface'
import { IpfsWatch } from './ipfs-watch.ts'
import { isHeldMark } from './ledger.ts'
import { mend } from './mending.ts'
import { MOVED_SHAPE, type Operation, type Run } from './operation.ts'
import type { OwnPins } from './own-pins.ts'
import type { TrackerParts } from './parts.ts'
import { pinnedHere } from './pinned-here.ts'
import { isShareable, type OperationQueue } from './queue.ts'
import { IpfsRequest, type RequestShare } from './request.ts'
import {
  checkForStall,
  isSearching,
  newRun,
  noteProgress,
  type Outcome,
  type Running,
  reachedBy,
  unlessNotHere,
} from './run.ts'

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
 * Pause between two shared requests, unless there are enough pins for a full one. Meanwhile pins gather. If they come
 * faster than one in a pause it is longer, since a request takes as much processor time as some dozen pins.
 */
const GATHER_MS = 20
const GATHER_MANY_MS = 100
/** Such requests at a time: IPFS makes one pin after the other, and the last ones must not reach the limit. */
const SHARED_AT_ONCE = 4
/** Limit for a shared request, since a large pin in it must not hold up the others. */
const SHARED_MAX_MS = 10_000
/** So many times `concurrentPins` may wait for content beside the others. */
const STALLED_FACTOR = 4

export interface WorkerParts extends TrackerParts {
  queue: OperationQueue
  own: OwnPins
}

/** Takes operations from the queue, and lets IPFS do them, as many at a time as are allowed. */
export class Workers {
  readonly #parts: WorkerParts
  readonly #onEnd: (operation: Operation, run: Run, outcome: Outcome) => void
  readonly #pins = new Set<Operation>()
  readonly #unpins = new Set<Operation>()
  readonly #remotes = new Set<Operation>()
  readonly #ended = new Set<() => void>()
  readonly watch: IpfsWatch
  #running = false
  #startsLeft = STARTS_PER_TURN
  #pauses = 0
  /** How many callers wait until no pin runs. */
  #ending = 0
  #stallTimer: Timer | undefined
  #gatherTimer: Timer | undefined
  #sharedRequests = 0

  constructor(
    parts: WorkerParts,
    onEnd: (operation: Operation, run: Run, outcome: Outcome) => void,
    onIpfsBack: () => void,
  ) {
    this.#parts = parts
    this.#onEnd = onEnd
    this.watch = new IpfsWatch(parts.ipfs, parts.clock, parts.logger, () => {
      onIpfsBack()
      this.wake()
    })
  }

  start(): void {
    this.#running = true
    this.wake()
  }

  /** Aborts everything that runs. Resolves when all of it has ended. */
  async stop(): Promise<void> {
    this.#running = false
    this.watch.stop()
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
   * Resolves when no pin runs. To be called while none begins. Pins that wait for content go back into the queue. One
   * that has a part of its content gets more time, since it would lose that.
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
    for (const { run } of this.#pins) if (run !== undefined && isSearching(run)) run.request.abort()
  }

  #endStalled(): void {
    const before = this.#parts.clock.monotonic() - LOST_AFTER_MS
    for (const { run } of this.#pins) {
      if (run?.stalled && (run.blocks === 0 || run.lastProgress <= before)) run.request.abort()
    }
  }

  /** Begins all operations that may run now. */
  wake(): void {
    if (!this.#running || this.watch.away !== undefined) return
    const { queue } = this.#parts
    this.#startUnpins(this.#unpins, () => queue.nextUnpin())
    this.#startUnpins(this.#remotes, () => queue.nextRemote())
    if (this.#pauses === 0) this.#startPins()
  }

  #startUnpins(among: Set<Operation>, next: () => Operation | undefined): void {
    while (this.#startsLeft > 0 && among.size < UNPIN_WORKERS) {
      const operation = next()
      if (operation === undefined) return
      this.#start([operation], among)
    }
  }

  #startPins(): void {
    const { ipfs, queue } = this.#parts
    const mayShare = ipfs.pinLocal !== undefined
    while (this.#startsLeft > 0 && this.#mayPin()) {
      const isGathering =
        this.#sharedRequests >= SHARED_AT_ONCE || (this.#gatherTimer !== undefined && queue.sharing < SHARED_MAX)
      const operations = isGathering ? queue.nextSingle() : queue.nextPins(mayShare ? SHARED_MAX : 1)
      const [first] = operations
      if (first === undefined) return
      if (mayShare && isShareable(first)) this.#gather(operations.length === 1 ? GATHER_MS : GATHER_MANY_MS)
      this.#start(operations, this.#pins)
    }
  }

  #gather(ms: number): void {
    this.#gatherTimer?.cancel()
    this.#gatherTimer = this.#parts.clock.schedule(ms, () => {
      this.#gatherTimer = undefined
      this.wake()
    })
  }

  #start(operations: readonly Operation[], among: Set<Operation>): void {
    if (this.#startsLeft === STARTS_PER_TURN) {
      setImmediate(() => {
        this.#startsLeft = STARTS_PER_TURN
        this.wake()
      })
    }
    this.#startsLeft--
    void this.#run(operations, among)
  }

  #mayPin(): boolean {
    const { concurrentPins } = this.#parts.config
    if (this.#pins.size < concurrentPins) return true
    const requests = [...this.#pins].filter(({ run }) => run?.isCounted)
    if (requests.length >= concurrentPins * (1 + STALLED_FACTOR)) {
      this.#giveWay(requests)
      return false
    }
    return requests.filter(({ run }) => !run?.stalled).length < concurrentPins
  }

  /** Too many pins wait for content. If others are queued, the one that has waited longest goes back into the queue. */
  #giveWay(requests: readonly Operation[]): void {
    if (this.#parts.queue.pins === 0) return
    const runs = requests.flatMap(({ run }) => (run === undefined ? [] : [run]))
    // One is being put back already.
    if (runs.some(({ request }) => request.isAborted)) return
    const [longest] = runs.filter(({ stalled }) => stalled).sort((a, b) => a.lastProgress - b.lastProgress)
    longest?.request.abort()
  }

  /**
   * Pins only if all of the content is here. Otherwise the operation goes back into the queue, and this does not count
   * as an attempt. Gives the error, if there was one.
   */
  async pinIfHere(operation: Operation): Promise<unknown> {
    const [outcome] = await this.#run([operation], this.#pins, { isOffline: true })
    return outcome?.type === 'aborted' ? outcome.why : undefined
  }

  /** Runs one operation, or several pins that share a request. */
  async #run(
    operations: readonly Operation[],
    among: Set<Operation>,
    { isOffline = false } = {},
  ): Promise<readonly Outcome[]> {
    const request = new IpfsRequest()
    const runs = operations.map((operation, i) => ({
      operation,
      run: this.#begin(operation, request.share(), { isCounted: i === 0, isOffline }),
    }))
    for (const operation of operations) among.add(operation)
    this.#watchForStalls()
    const [first] = runs
    const outcomes =
      first !== undefined && runs.length === 1
        ? [await this.#outcome(first, request.signal)]
        : await this.#sharedOutcomes(runs, request)
    for (const [i, { operation, run }] of runs.entries()) {
      among.delete(operation)
      operation.run = undefined
      operation.reached = reachedBy(run)
      const outcome = outcomes[i] ?? { type: 'single' }
      if (outcome.type === 'failed' && isClusterError(outcome.err, 'IPFS_UNREACHABLE')) this.watch.report(outcome.err)
      this.#onEnd(operation, run, outcome)
    }
    for (const ended of this.#ended) ended()
    this.wake()
    return outcomes
  }

  #begin(operation: Operation, request: RequestShare, kind: Pick<Run, 'isCounted' | 'isOffline'>): Run {
    const run = newRun(request, kind, this.#parts.clock)
    operation.run = run
    operation.phase = 'running'
    operation.changedAt = run.startedAt
    operation.attempts++
    return run
  }

  async #outcome({ operation, run }: Running, signal: AbortSignal): Promise<Outcome> {
    const { state, self } = this.#parts
    try {
      const pin = await state.get(operation.cid)
      const isWanted = pin !== undefined && pinnedHere(pin, self)
      const hasMoved = pin !== undefined && !isWanted && operation.shape === MOVED_SHAPE
      if (hasMoved) await unlessNotHere(this.#pin(pin, { ...run, isOffline: true }, signal))
      if (isWanted !== (operation.kind === 'pin')) return { type: 'outdated', pin }
      if (isWanted && operation.isDamaged) await mend(this.#parts, pin, run, signal)
      if (isWanted) await this.#pin(pin, run, signal)
      else await this.#unpin(operation, run, pin, signal)
      return { type: 'done' }
    } catch (err) {
      if (run.request.isAborted) return { type: 'aborted' }
      return run.isOffline ? { type: 'aborted', why: err } : { type: 'failed', err }
    }
  }

  /** Pins content that is here already with one request for all: for small pins, the request takes most of the time. */
  async #sharedOutcomes(runs: readonly Running[], request: IpfsRequest): Promise<readonly Outcome[]> {
    const { state, self, own, ipfs, clock, queue } = this.#parts
    const wanted: CidText[] = []
    const outcomes: Outcome[] = []
    const limit = clock.schedule(SHARED_MAX_MS, () => request.end())
    this.#sharedRequests++
    try {
      for (const { operation } of runs) {
        const pin = await state.get(operation.cid)
        const isWanted = pin !== undefined && pinnedHere(pin, self)
        outcomes.push(isWanted ? { type: 'done' } : { type: 'outdated', pin })
        if (isWanted) wanted.push(pin.cid)
      }
      const wantedAt = Math.max(...runs.map(({ operation }) => operation.queuedAt))
      const pinAll = () => ipfs.pinLocal?.(wanted, { signal: request.signal, wantedAt, waiting: queue.sharing })
      if (wanted.length > 0) await own.whilePinning(wanted, pinAll)
      return outcomes
    } catch {
      // IPFS does not say which pin is wrong. So each gets a request of its own.
      return runs.map(({ run }) => ({ type: run.request.isAborted ? 'aborted' : 'single' }))
    } finally {
      this.#sharedRequests--
      limit.cancel()
    }
  }

  async #pin(pin: Pin, run: Run, signal: AbortSignal): Promise<void> {
    const { own, ipfs, clock } = this.#parts
    const { cid } = pin
    if (pin.maxDepth === 0) await this.#dropRecursive(cid, signal)
    const mark = await own.started(cid)
    signal.throwIfAborted()
    const onProgress = (progress: PinProgress) => noteProgress(run, progress, clock)
    await ipfs.pin(pin, { signal, isOffline: run.isOffline, onProgress })
    await own.held(cid, mark)
  }

  /** IPFS makes no direct pin while there is a recursive one, which is still there if the pin came before the unpin ran. */
  async #dropRecursive(cid: CidText, signal: AbortSignal): Promise<void> {
    const { own, ipfs, onHold } = this.#parts
    const status = await ipfs.pinLsCid({ cid, maxDepth: -1 }, { signal })
    if (status !== IpfsPinStatus.recursive) return
    if (!(await own.has(cid, { signal }))) throw new ClusterError('PINNED_BY_USER', { cid })
    await ipfs.unpin(cid, { signal, onHold, keepsBlock: true })
  }

  /** `pin` is the pin in the pinset, if other peers hold it now. */
  async #unpin(operation: Operation, run: Run, pin: Pin | undefined, signal: AbortSignal): Promise<void> {
    const { ledger, own, ipfs, handover, onHold } = this.#parts
    const { cid } = operation
    const mark = await ledger.get(cid)
    if (mark === undefined || ipfs.keepsPins) return
    // If there is no pin of the cluster, IPFS is not asked to unpin: a user may just be pinning the same.
    if (!(await own.has(cid, { signal }))) return operation.mayReappear ? undefined : own.forget(cid)
    if (pin !== undefined && pin.type !== PinType.meta && (isHeldMark(mark) || (await this.#isHeld(pin, signal)))) {
      const { held, needed } = await handover(pin, { signal })
      if (held < needed) throw new ClusterError('COPIES_PENDING', { cid, held, needed })
    }
    await own.started(cid)
    signal.throwIfAborted()
    run.isUnpinning = true
    await ipfs.unpin(cid, { signal, onHold })
    if (!operation.mayReappear) await own.forget(cid)
  }

  /** Whether IPFS has the pin. The ledger does not know it if a pin was about to be made. */
  async #isHeld(pin: Pin, signal: AbortSignal): Promise<boolean> {
    const status = await this.#parts.ipfs.pinLsCid(pin, { signal })
    return status === IpfsPinStatus.recursive || status === IpfsPinStatus.direct
  }

  #watchForStalls(): void {
    if (this.#stallTimer !== undefined) return
    this.#stallTimer = this.#parts.clock.schedule(STALL_CHECK_MS, () => {
      this.#stallTimer = undefined
      for (const { run } of this.#pins) if (run !== undefined) checkForStall(run, this.#parts.clock)
      if (this.#ending > 0) this.#endStalled()
      if (this.#pins.size > 0) this.#watchForStalls()
      this.wake()
    })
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
