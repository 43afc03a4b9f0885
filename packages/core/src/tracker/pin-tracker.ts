import {
  type AbortOptions,
  type CidText,
  ClusterError,
  errorText,
  IpfsPinStatus,
  isOneOf,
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
import { CidSet } from '@cluster/pinset'
import type { TrackerDeps } from './deps.ts'
import { type Deviation, listDeviations } from './deviations.ts'
import { explain } from './explain.ts'
import { ArrivingGoPins } from './go-pins.ts'
import type { Holding } from './holders.ts'
import { confirms, isUnused } from './ledger.ts'
import { listStatuses, statusOfCid, statusOfPin } from './listing.ts'
import { isWaitingPin } from './operation.ts'
import { Operations } from './operations.ts'
import { OwnPins } from './own-pins.ts'
import { pinnedHere } from './pinned-here.ts'
import { ReleasedPins } from './released-pins.ts'
import { hasRoot } from './root-checks.ts'
import { claimWanted, compare, type Difference } from './sweep.ts'
import { countWork } from './work.ts'
import { Workers } from './workers.ts'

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
  readonly released: ReleasedPins
  readonly #deps: TrackerDeps
  readonly #operations: Operations
  readonly #workers: Workers
  #pinsCompleted = 0
  readonly #finished = new Set<(cid: CidText) => void>()
  readonly #own: OwnPins
  readonly #goPins: ArrivingGoPins
  /** Set if Go has run here since the last start, and may have made unnamed pins in place of those in the ledger. */
  readonly #followsGo: boolean
  #isFirst = false
  #resync: AbortController | undefined
  #started = false
  /**
   * Which comparison is still needed before the tracker knows all pending work. The pinset has to be compared with the
   * ledger of cluster-made pins (`ledger`) or with the actual pins in IPFS (`ipfs`). Undefined if no comparison is
   * needed.
   */
  #toCompare: 'ledger' | 'ipfs' | undefined = 'ledger'
  #knowsDamage = false

  constructor(deps: TrackerDeps) {
    this.#deps = deps
    this.#followsGo = deps.sync?.isFirstSync === true && deps.config.goStoppedAt !== undefined
    this.#own = new OwnPins(deps)
    this.#goPins = new ArrivingGoPins(deps, this.#own)
    this.#operations = new Operations(deps, {
      wake: () => this.#workers.wake(),
      onPinned: (cid) => {
        this.#pinsCompleted++
        for (const finished of this.#finished) finished(cid)
      },
    })
    this.#workers = new Workers({ ...deps, operations: this.#operations, own: this.#own }, () => {
      this.#operations.retryPromptly()
      // IPFS is back after an outage. Compare its pins with the pinset, since it may have crashed and lost the latest
      // ones.
      this.#compareAll({ verify: true })
      deps.onIpfsBack()
    })
    this.released = new ReleasedPins(deps, this.#operations, {
      wake: () => this.#workers.wake(),
      sweep: (options) => this.#queueAll({ verify: false }, options),
      outage: () => this.#workers.watch.outage,
    })
  }

  /** Starts the workers, and resumes any work left unfinished at the last stop. */
  async start(): Promise<void> {
    this.#started = true
    const { ipfs, logger, ledger } = this.#deps
    // Claim Go's pins before the workers use the ledger, and before the peer is ready: a pin that has left the pinset
    // can no longer be recognized. The comparison below reports a failure.
    const claim = async () => (this.#followsGo || (await isUnused(ledger))) && claimWanted(this.#listing(), {})
    this.#isFirst = await claim().catch(() => false)
    if (ipfs.keepsPins) logger.warn('unpin_disable is set: pins removed from the pinset stay pinned in IPFS')
    this.#workers.start()
    this.#compareAll({ verify: false })
  }

  /** Aborts all running operations. They are resumed at the next start. */
  async stop(): Promise<void> {
    this.#resync?.abort()
    this.#operations.stop()
    await this.#workers.stop()
  }

  /** Applies pinset changes, in log order. Does not wait for IPFS. */
  apply(changes: readonly StateChange[]): void {
    for (const change of changes) {
      // Before the start, a peer with a log replays pins that were removed long ago.
      if (this.#started || this.#deps.sync !== undefined) this.#goPins.apply(change)
      if (change.type === 'pin') {
        if (this.#concerns(change.pin)) this.#operations.want(change.pin.cid, change.pin)
      } else if (change.type === 'unpin') this.#operations.want(change.cid, undefined)
      // The whole pinset was replaced, so compare all pins. Before `start` this is not needed, since `start` does the
      // same.
      else if (this.#started) this.#compareAll({ verify: false })
    }
    // Wake the workers only after queuing all changes, so that the pins can be batched into one request.
    this.#workers.wake()
  }

  status(cid: CidText, options: AbortOptions = {}): Promise<PinInfo> {
    return statusOfCid(this.#listing(), cid, options)
  }

  statusAll(filter: StatusFilter, options: AbortOptions = {}): AsyncIterable<readonly PinInfo[]> {
    return listStatuses(this.#listing(), filter, options)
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
    for await (const { cid, pin } of this.#queueDifferences({ verify: true }, options))
      yield [await statusOfPin(this.#listing(), cid, pin, options)]
  }

  /**
   * Queues the repair of a pin that has lost blocks. The CID does not count as pinned until those blocks have been
   * refetched from other peers.
   */
  async repair(cid: CidText): Promise<void> {
    const { state, self } = this.#deps
    const pin = await state.get(cid)
    if (pin === undefined || !pinnedHere(pin, self)) return
    if (!this.isRepairing(cid)) this.#deps.onDamage?.(cid)
    // Queue the repair before recording the damage on disk, so that the CID stops counting as pinned even if that write
    // fails.
    this.#operations.repair(pin, { isKnown: false })
    try {
      await this.#own.damaged(cid)
    } finally {
      this.#workers.wake()
    }
  }

  /** Reports to another member how much of a DAG this peer has, without searching the network. */
  async holding(cid: CidText, options: AbortOptions): Promise<Holding> {
    const { ipfs, ledger, state, clock } = this.#deps
    const operation = this.#operations.get(cid)
    if (operation?.isMissing && clock.now() - operation.changedAt < MISSING_FOR_MS) return 'none'
    if (confirms(await ledger.get(cid), await state.get(cid)) && !this.#operations.lost.has(cid)) return 'pin'
    if (!(await hasRoot(ipfs, cid, options))) return 'none'
    if ((await ipfs.pinLsCid({ cid, maxDepth: -1 }, options)) === IpfsPinStatus.recursive) return 'pin'
    return operation?.isMissing ? 'none' : 'root'
  }

  /**
   * Restarts the pins that are waiting for content. Call this when IPFS has connected to another member's node, because
   * Kubo does not ask a newly connected peer for content that it is already searching for.
   */
  restartSearches(): void {
    this.#workers.restartSearches()
  }

  /** Whether IPFS has been waiting for the content of some pin for a while. */
  get hasStalledPins(): boolean {
    return this.#workers.hasStalledPins
  }

  /** Whether an operation for the CID is queued, running or waiting for a retry. */
  isBusy(cid: CidText): boolean {
    return this.#operations.has(cid)
  }

  pinQueueSize(): number {
    return this.#operations.queue.pins
  }

  /** The pins for which IPFS differs from the allocations. The list is complete only while `hasCompared` is true. */
  deviations(): AsyncIterable<readonly (readonly [CidText, Deviation])[]> {
    return listDeviations(this.#operations, this.#deps)
  }

  /**
   * Whether the tracker knows all pending work. It is false after startup, a snapshot or an IPFS outage, until the
   * whole pinset has been compared with what is pinned.
   */
  get hasCompared(): boolean {
    return this.#toCompare === undefined && this.#workers.watch.outage === undefined
  }

  /** Compares the pinset with the pins in IPFS, and queues what is missing. Throws if IPFS cannot list its pins. */
  async verify(options: AbortOptions): Promise<void> {
    await this.#queueAll({ verify: true }, options)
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
    const { outage } = this.#workers.watch
    const { ledger, clock } = this.#deps
    const operation = this.#operations.get(cid)
    const queued = operation && this.#operations.queue.whereIs(operation)
    return explain(operation, { queued, outage, paused: this.#workers.paused, ledger, clock, cid })
  }

  isRepairing(cid: CidText): boolean {
    return this.#operations.get(cid)?.isDamaged === true
  }

  /**
   * Pauses pinning for garbage collection, until the returned function is called. With `untilIdle`, it resolves only
   * when no pin is running.
   */
  async pause({ untilIdle, ...options }: { untilIdle: boolean } & AbortOptions): Promise<() => void> {
    const resume = this.#workers.pausePins()
    try {
      if (untilIdle) await this.#workers.endPins(options)
      return resume
    } catch (err) {
      resume()
      throw err
    }
  }

  /**
   * Pins all content that is allocated to this peer and already stored locally. Garbage collection would otherwise
   * delete that content, which may be the only replica. Call this after `pause`, with an up-to-date pinset. Throws
   * GC_MUST_WAIT.
   */
  async pinLocalContent(options: AbortOptions): Promise<void> {
    await this.#queueAll({ verify: true }, options).catch((err: unknown) => {
      options.signal?.throwIfAborted()
      throw mustWait(`cannot list the pins in IPFS: ${errorText(err)}`, err)
    })
    // The concurrent `pinNext` loops below share this one iterator, so each operation is handled once.
    const operations = this.#operations.toTake()
    let refusal: Error | undefined
    const pinNext = async (): Promise<void> => {
      for (const operation of operations) {
        // Loop, because the operation is queued again if its pin changes during the attempt.
        while (isWaitingPin(operation)) {
          if (refusal !== undefined || options.signal?.aborted) return
          this.#operations.take(operation)
          const failure = await this.#workers.pinIfHere(operation)
          if (failure === undefined) continue
          // IPFS cannot pin these blocks. `content/gc.ts` keeps them if they may be the only copy.
          if (isOneOf(failure, ['CONTENT_NOT_HERE', 'IPFS_REJECTED', 'PINNED_BY_USER'])) break
          refusal ??= mustWait(`${operation.cid} is not pinned: ${errorText(failure)}`, failure)
        }
      }
    }
    await Promise.all(Array.from({ length: this.#deps.config.concurrentPins }, pinNext))
    options.signal?.throwIfAborted()
    if (refusal !== undefined) throw refusal
  }

  /**
   * Whether a pin may need work on this peer. In a large cluster, most pins are allocated to other peers and were never
   * here, and an operation for each of them would cost more than applying the pin.
   */
  #concerns(pin: Pin): boolean {
    const { self, ledger } = this.#deps
    const { cid } = pin
    return (
      pinnedHere(pin, self) ||
      this.#operations.has(cid) ||
      this.#operations.lost.has(cid) ||
      (ledger.mayHave?.(cid) ?? true)
    )
  }

  async #recover(cid: CidText, options: AbortOptions): Promise<void> {
    const operation = this.#operations.get(cid)
    if (operation !== undefined) {
      if (operation.phase === 'error') this.#operations.retry(operation)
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
    this.#workers.wake()
  }

  /**
   * Compares the whole pinset in the background with the ledger of cluster-made pins, or, if `verify` is set, with the
   * actual pins in IPFS.
   */
  #compareAll({ verify }: { verify: boolean }): void {
    this.#resync?.abort()
    // If the aborted comparison was against the actual pins in IPFS, the new one must be too, even without `verify`.
    if (verify || this.#toCompare !== 'ipfs') this.#toCompare = verify ? 'ipfs' : 'ledger'
    const control = new AbortController()
    this.#resync = control
    void this.#compareUntil(control.signal, this.#toCompare === 'ipfs')
  }

  async #compareUntil(signal: AbortSignal, verify: boolean): Promise<void> {
    const { logger } = this.#deps
    try {
      const found = await this.#queueAll({ verify }, { signal })
      if (found > 0) logger.info('found pins that are out of sync with the pinset', { found })
    } catch (err) {
      if (!signal.aborted)
        logger.error('cannot compare the pinset with IPFS; the next `recover` run will retry', { err })
    }
  }

  /** Queues an operation for each CID that is out of sync with the pinset, and returns how many there are. */
  async #queueAll({ verify }: { verify: boolean }, options: AbortOptions): Promise<number> {
    let found = 0
    for await (const _ of this.#queueDifferences({ verify }, options)) found++
    return found
  }

  async *#queueDifferences({ verify }: { verify: boolean }, options: AbortOptions): AsyncIterable<Difference> {
    const resync = this.#resync
    // Collect the pins that IPFS completes during the comparison. The comparison reads a snapshot taken when it starts,
    // so it would wrongly report those pins as missing.
    const pinnedSince = new CidSet()
    const onPinned = (cid: CidText) => pinnedSince.add(cid)
    this.#finished.add(onPinned)
    try {
      for await (const difference of compare({ ...this.#listing(), verify, isFirst: this.#isFirst }, options)) {
        const { cid, pin, isDamaged } = difference
        // Skip CIDs that already have a running or pending operation.
        if ((verify || isDamaged) && this.#operations.has(cid)) continue
        if (isDamaged && pin !== undefined) this.#operations.repair(pin, { isKnown: true })
        else if (pin !== undefined && pinnedHere(pin, this.#deps.self) && pinnedSince.has(cid)) continue
        else this.#operations.want(cid, pin)
        this.#workers.wake()
        yield difference
      }
    } finally {
      this.#finished.delete(onPinned)
      pinnedSince.clear()
    }
    options.signal?.throwIfAborted()
    this.#knowsDamage = true
    this.#isFirst = false
    // Mark the comparison as done, unless a snapshot or an IPFS outage has started a newer one meanwhile.
    if (resync === this.#resync) this.#toCompare = undefined
  }

  #listing() {
    return {
      ...this.#deps,
      operations: this.#operations,
      finished: this.#finished,
      own: this.#own,
      knowsDamage: () => this.#knowsDamage,
    }
  }
}

const mustWait = (why: string, cause: unknown) => new ClusterError('GC_MUST_WAIT', { why }, { cause })
