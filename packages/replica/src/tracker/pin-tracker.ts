import { EventEmitter } from 'node:events'
import {
  type AbortOptions,
  type CidText,
  ClusterError,
  errorText,
  type PeerWork,
  type Pin,
  type PinInfo,
  type PinTracker,
  type Startable,
  type StateChange,
  type StatusFilter,
  type TrackerExplanation,
  TrackerStatus,
} from '@cluster/interface'
import { isBulkOperation, pinnedHere } from '@cluster/peer-kit'
import { hasRoot, isPinnedRecursively } from '@cluster/peer-kit/ipfs'
import type { Deviation, Holding } from '@cluster/peer-kit/rpc'
import { inParallel } from '@cluster/runtime/parallel'
import { isUnpinnable } from './attempt.ts'
import { Comparison } from './comparison.ts'
import type { TrackerDeps, TrackerEvents } from './deps.ts'
import { listDeviations } from './deviations.ts'
import { Executor } from './executor.ts'
import { explain } from './explain.ts'
import { ArrivingGoPins } from './go-pins.ts'
import { Holders } from './holders.ts'
import { IpfsWatch } from './ipfs-watch.ts'
import { confirms, isDamaged } from './ledger.ts'
import { type ListingDeps, listStatuses, statusOfCid, statusOfPin } from './listing.ts'
import { LossCheck } from './loss-check.ts'
import { createsPin, hasFailed, runOf } from './operation.ts'
import type { Operations } from './operations.ts'
import { OVERFLOW_TEXT } from './overflow.ts'
import { awaitPendingUnpins } from './pending-unpins.ts'
import { ReleasedPins } from './released-pins.ts'
import { RepairReads } from './repair-reads.ts'
import { countWork } from './work.ts'

/**
 * How long the tracker remembers that IPFS lacks some content. If another member asks about that content during this
 * time, the tracker replies without querying IPFS again.
 */
const MISSING_FOR_MS = 10_000

/**
 * Keeps this peer's IPFS node in line with its allocations in the pinset. The tracker is level-triggered: an event only
 * names a CID, and the action is read from the pinset when the work starts. So the last change of a CID wins,
 * operations on one CID never overlap, and lost or duplicate events are harmless.
 */
export class StatePinTracker implements PinTracker, Startable {
  readonly events = new EventEmitter<TrackerEvents>()
  readonly released: ReleasedPins
  readonly #deps: TrackerDeps
  readonly #operations: Operations
  readonly #watch: IpfsWatch
  readonly #comparison: Comparison
  readonly #lossCheck: LossCheck
  readonly #repairReads: RepairReads
  readonly #holders: Holders
  readonly #executor: Executor
  readonly #goPins: ArrivingGoPins
  readonly #listing: ListingDeps
  #pinsCompleted = 0
  #started = false

  constructor(operations: Operations, deps: TrackerDeps) {
    const watch = new IpfsWatch(deps.ipfs, deps.clock, deps.logger)
    const lossCheck = new LossCheck(deps)
    const comparison = new Comparison({ ...deps, operations, lossCheck })
    const parts = { ...deps, operations, lossCheck, watch, comparison, events: this.events }
    this.#deps = deps
    this.#operations = operations
    this.#watch = watch
    this.#comparison = comparison
    this.#lossCheck = lossCheck
    this.#holders = new Holders(parts)
    this.#repairReads = new RepairReads(deps.clock)
    this.#executor = new Executor({ ...parts, repairReads: this.#repairReads })
    this.#goPins = new ArrivingGoPins(deps)
    this.#listing = parts
    this.released = new ReleasedPins(parts)
    operations.on('pinned', () => this.#pinsCompleted++)
    watch.on('back', () => {
      operations.retryAfterOutage()
      // IPFS may have crashed, and lost its latest pins.
      comparison.restart('ipfs')
      this.events.emit('ipfsBack')
      operations.wake()
    })
  }

  /** Starts the executor, and resumes any work left unfinished at the last stop. */
  async start(): Promise<void> {
    this.#started = true
    const { ipfs, logger } = this.#deps
    await this.#comparison.presumeGoPins()
    if (!ipfs.mayUnpin()) logger.warn('unpin_disable is set: pins removed from the pinset stay pinned in IPFS')
    this.#executor.start()
    this.#comparison.restart('ledger')
  }

  /** Aborts all running operations. They are resumed at the next start. */
  async stop(): Promise<void> {
    for (const part of [this.#comparison, this.#operations, this.#holders, this.#watch]) part.stop()
    await this.#executor.stop()
  }

  /** Applies pinset changes, in log order. Does not wait for IPFS. */
  apply(changes: readonly StateChange[]): void {
    let inBulk = 0
    for (const change of changes) {
      const isBulk = change.type !== 'replaced' && isBulkOperation(change.operation)
      if (isBulk) inBulk++
      if (change.type === 'unpin') this.#lossCheck.onUnpin(change.cid)
      // Before the start, a peer with a log replays pins that were removed long ago.
      if (this.#started || this.#deps.policy.startsUnsynced) this.#goPins.apply(change)
      if (change.type === 'pin') {
        if (this.#concerns(change.pin)) this.#operations.want(change.pin.cid, change.pin, { isBulk })
      } else if (change.type === 'unpin') this.#operations.want(change.cid, undefined, { isBulk })
      // The whole pinset was replaced, so compare all pins. Before `start` this is not needed, since `start` does the
      // same.
      else if (this.#started) this.#comparison.restart('ledger')
    }
    this.#executor.bulkApplied(inBulk)
    // Wake the executor only after queuing all changes, so that the pins can be batched into one request.
    this.#operations.wake()
  }

  async status(cid: CidText, options: AbortOptions = {}): Promise<PinInfo> {
    const info = await statusOfCid(this.#listing, cid, options)
    const { outage } = this.#watch
    // A queued pin reports the IPFS outage, so that clients count this replica as unreachable.
    return outage !== undefined && info.status === TrackerStatus.pinQueued ? { ...info, error: outage.error } : info
  }

  statusAll(filter: StatusFilter, options: AbortOptions = {}): AsyncIterable<readonly PinInfo[]> {
    return listStatuses(this.#listing, filter, options)
  }

  async recover(cid: CidText, options: AbortOptions = {}): Promise<PinInfo> {
    await this.#recover(cid, options)
    return this.status(cid, options)
  }

  /**
   * Retries all failed operations. Then compares the pinset with IPFS, pins what is missing, and unpins what is no
   * longer allocated here.
   */
  async *recoverAll(options: AbortOptions = {}): AsyncIterable<readonly PinInfo[]> {
    for (const { cid } of this.#operations.failed()) {
      await this.#recover(cid, options)
      yield [await this.status(cid, options)]
    }
    for await (const { cid, pin } of this.#comparison.queueDifferences('ipfs', options))
      yield [await statusOfPin(this.#listing, cid, pin, options)]
  }

  /**
   * Queues the repair of a pin that has lost blocks. The CID does not count as pinned until those blocks have been
   * refetched from other peers.
   */
  async repair(cid: CidText): Promise<void> {
    const { state, self, ledger } = this.#deps
    const pin = await state.get(cid)
    if (pin === undefined) return
    if (!pinnedHere(pin, self)) {
      // A replica that only waits for its handover is not repaired, but must stop counting as confirmed.
      if (confirms(await ledger.get(cid), pin)) await ledger.damaged(cid)
      return
    }
    if (!this.isRepairing(cid)) this.events.emit('damage', cid)
    this.#repairReads.report(cid)
    // Queue the repair before recording the damage on disk, so that the CID stops counting as pinned even if that write
    // fails.
    this.#operations.repair(pin, { isKnown: false })
    try {
      await ledger.damaged(cid)
    } finally {
      this.#operations.wake()
    }
  }

  /** Reports to another member how much of a DAG this peer has, without searching the network. */
  async holding(cid: CidText, options: AbortOptions): Promise<Holding> {
    const { ipfs, ledger, state, clock } = this.#deps
    const operation = this.#operations.get(cid)
    if (operation?.findings.isMissing && Math.abs(clock.now() - operation.state.since) < MISSING_FOR_MS) return 'none'
    if (confirms(await ledger.get(cid), await state.get(cid)) && !this.#operations.lost.has(cid)) return 'pin'
    if (!(await hasRoot(ipfs, cid, options))) return 'none'
    if (await isPinnedRecursively(ipfs, cid, options)) return 'pin'
    return operation?.findings.isMissing ? 'none' : 'root'
  }

  /**
   * Restarts the pins that are waiting for content. Call this when IPFS has connected to another member's node, because
   * Kubo does not ask a newly connected peer for content that it is already searching for.
   */
  restartSearches(): void {
    this.#executor.restartSearches()
  }

  pinQueueSize(): number {
    return this.#operations.queue.pins
  }

  /** The pins for which IPFS differs from the allocations. The list is complete only while `hasCompared` is true. */
  deviations(): AsyncIterable<readonly (readonly [CidText, Deviation])[]> {
    return listDeviations(this.#operations, this.#deps)
  }

  /**
   * Whether the tracker knows all pending work. It is false after startup, a snapshot or an IPFS outage,
   * until the whole pinset has been compared with what is pinned.
   */
  get hasCompared(): boolean {
    return this.#comparison.isDone && this.#watch.outage === undefined
  }

  /** Compares the pinset with the pins in IPFS, and queues what is missing. Throws if IPFS cannot list its pins. */
  async verify(options: AbortOptions): Promise<void> {
    await this.#comparison.run('ipfs', options)
  }

  /** How many pins IPFS has completed since this peer started. */
  get pinsCompleted(): number {
    return this.#pinsCompleted
  }

  /** Counts the pending operations. */
  work(): Promise<PeerWork> {
    return countWork(this.#operations)
  }

  /** Everything this peer knows about one CID, for `pin explain`. */
  async explain(cid: CidText): Promise<TrackerExplanation> {
    const { ledger, clock } = this.#deps
    const pending = this.#operations.get(cid)
    const operation = pending && explain(pending, this.#operations.queue, clock)
    const entry = await ledger.get(cid)
    const known = entry && (entry.state === 'pinned' || isDamaged(entry) ? 'held' : 'started')
    return { cid, ledger: known, ipfsAway: this.#watch.outage, paused: this.#executor.paused, operation }
  }

  isRepairing(cid: CidText): boolean {
    return this.#operations.get(cid)?.isDamaged === true
  }

  /** Resolves when the pins or unpins that are running now have ended or stalled. It holds up no others. */
  awaitRunning(kind: 'pins' | 'unpins', options: AbortOptions): Promise<void> {
    return this.#executor.awaitRunning(kind, options)
  }

  /** Resolves when the unpins of the pins that have been removed so far have ended or stalled. */
  async awaitUnpins(options: AbortOptions): Promise<void> {
    const { clock, logger } = this.#deps
    // After a start, it finds the unpins that are left. `pinLocalContent` reports its failure.
    if (!this.#comparison.isDone) await this.#comparison.complete(options).catch(() => options.signal?.throwIfAborted())
    if (!(await awaitPendingUnpins(this.#operations, clock, options)))
      logger.warn(
        'IPFS completes no unpins, so this collection keeps their blocks. Check the IPFS node, and run it again',
      )
  }

  /**
   * Pauses pinning for garbage collection, until the returned function is called. With `untilIdle`, it requeues the
   * running downloads, and resolves when no pin is running.
   */
  async pause({ untilIdle, ...options }: { untilIdle: boolean } & AbortOptions): Promise<() => void> {
    const resume = this.#executor.pausePins()
    try {
      if (untilIdle) await this.#executor.endPins(options)
      return resume
    } catch (err) {
      resume()
      throw err
    }
  }

  /**
   * Pins all content that is allocated to this peer and already stored locally. Garbage collection would otherwise
   * delete that content, which may be the only replica. Call this with an up-to-date pinset. Returns
   * the CIDs that IPFS cannot pin with the blocks that it has, and passes those that it is pinning already to
   * `onRunning`. Throws GC_MUST_WAIT.
   */
  async pinLocalContent({
    onRunning,
    ...options
  }: { onRunning?(cid: CidText): void } & AbortOptions): Promise<readonly CidText[]> {
    await this.#comparison.complete(options).catch((err: unknown) => {
      options.signal?.throwIfAborted()
      this.#assertNoOverflow()
      throw mustWait(`cannot list the pins in IPFS: ${errorText(err)}. Check the IPFS node`, err)
    })
    const unpinned: CidText[] = []
    let refusal: Error | undefined
    const throwIfEnded = (): void => {
      options.signal?.throwIfAborted()
      if (refusal !== undefined) throw refusal
      if (this.#operations.isStopped) throw mustWait('this peer has stopped pinning. Try again after its restart')
    }
    await inParallel(this.#operations.toTake(), this.#deps.config.concurrentPins, async (operation) => {
      // Loop, because the operation is queued again if its pin changes during the attempt.
      while (createsPin(operation.target) && runOf(operation) === undefined) {
        throwIfEnded()
        this.#operations.take(operation)
        const failure = await this.#executor.pinIfHere(operation)
        if (failure === undefined) continue
        unpinned.push(operation.cid)
        // IPFS cannot pin these blocks. The collection keeps them if they may be the only copy.
        if (isUnpinnable(failure)) break
        refusal ??= mustWait(
          `${operation.cid} is not pinned: ${errorText(failure)}. Try again when it is pinned, or unpin it`,
          failure,
        )
      }
      if (createsPin(operation.target) && this.#operations.isCurrent(operation) && runOf(operation) !== undefined)
        onRunning?.(operation.cid)
    })
    throwIfEnded()
    this.#assertNoOverflow()
    return unpinned
  }

  #assertNoOverflow(): void {
    if (!this.#operations.overflow.isEmpty) throw mustWait(`${OVERFLOW_TEXT}. Try again when the queue has drained`)
  }

  /**
   * Whether a pin may need work on this peer. In a large cluster, most pins are allocated to other peers and were never
   * here, and an operation for each of them would cost more than applying the pin.
   */
  #concerns(pin: Pin): boolean {
    const { self, ledger } = this.#deps
    const { cid } = pin
    const operations = this.#operations
    if (pinnedHere(pin, self) || operations.has(cid) || operations.overflow.mayHavePin(cid)) return true
    return operations.lost.has(cid) || ledger.mayHave(cid)
  }

  async #recover(cid: CidText, options: AbortOptions): Promise<void> {
    const operation = this.#operations.get(cid)
    if (operation !== undefined) {
      if (hasFailed(operation.state)) this.#operations.retry(operation)
      return
    }
    const { state, self, ledger } = this.#deps
    const pin = await state.get(cid)
    options.signal?.throwIfAborted()
    if (pin !== undefined && pinnedHere(pin, self)) {
      const { status } = await this.status(cid, options)
      if (status === TrackerStatus.unexpectedlyUnpinned) this.#operations.want(cid, pin)
    } else if ((await ledger.get(cid)) !== undefined) {
      this.#operations.want(cid, pin)
    }
    this.#operations.wake()
  }
}

const mustWait = (why: string, cause?: unknown) => new ClusterError('GC_MUST_WAIT', { why }, { cause })
