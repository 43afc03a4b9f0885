import type { CidText, PeerId, Pin } from '@cluster/interface'
import { CidSet } from '@cluster/pinset'
import { hasPriority } from './account-queue.ts'
import type { TrackerDeps } from './deps.ts'
import { Holders, type Holding } from './holders.ts'
import { logDone, logFailure } from './log-lines.ts'
import { NO_ACCOUNT, newOperation, type Operation, type OperationsReader, type Run, shapeOf } from './operation.ts'
import { OperationQueue } from './queue.ts'
import { Retries } from './retries.ts'
import { isSearching, type Outcome, reachedBy, stalledMsOf } from './run.ts'
import { needsHolder, step, type Target, type TrackerEvent, targetOf } from './step.ts'

const LOST_MAX = 10_000

/**
 * Owns the pending IPFS operations, one per CID. `step` decides each state transition, and this class carries it out.
 * An operation is always in exactly one place: queued, running in a worker, or parked until its next retry or until
 * IPFS is back.
 */
export class Operations implements OperationsReader {
  readonly queue: OperationQueue
  readonly #deps: TrackerDeps
  /** The operations that exist as objects, by CID: all except those packed into the queue's compact backlogs. */
  readonly #objects = new Map<CidText, Operation>()
  readonly #retries: Retries
  /**
   * Pins that failed because IPFS was unreachable. They are requeued when IPFS is back. Operations that had not started
   * are not in this set: they stay queued, since `IpfsWatch` pauses the workers.
   */
  readonly #awaitingIpfs = new Set<Operation>()
  readonly #holders: Holders | undefined
  /**
   * Pins that were found missing in IPFS, but are not queued to be pinned again. They count as failed until the
   * `recover` operation queues them.
   */
  readonly lost = new Set<CidText>()
  readonly #onPinned: (cid: CidText) => void
  readonly #wake: () => void
  #stopped = false
  #arrivals = 0

  /** `wake` is called when work may have been queued, and `onPinned` when IPFS has completed a pin. */
  constructor(deps: TrackerDeps, { wake, onPinned }: { wake: () => void; onPinned: (cid: CidText) => void }) {
    this.#deps = deps
    this.#wake = wake
    this.#onPinned = onPinned
    this.queue = new OperationQueue(deps.config, (operation) => {
      change(operation, { rank: ++this.#arrivals })
      this.#objects.set(operation.cid, operation)
    })
    this.#retries = new Retries(deps.clock, (operation) => {
      // Retry the operation only if it is still waiting in the `error` phase. It may already have been started early,
      // to pin its content before a garbage collection. In that case it is requeued when that attempt ends.
      if (operation.phase === 'error') this.retry(operation)
    })
    const { sources, clock, logger } = deps
    const isOpen = (operation: Operation) =>
      !this.#stopped && this.#objects.get(operation.cid) === operation && needsHolder(operation)
    this.#holders =
      sources &&
      new Holders({
        sources,
        clock,
        logger,
        isOpen,
        onFound: (operation, holding, peer) => {
          if (isOpen(operation)) this.#found(operation, holding, peer)
          wake()
        },
      })
  }

  get(cid: CidText): Operation | undefined {
    let found = this.#objects.get(cid)
    for (const backlog of this.queue.backlogs) found ??= backlog.get(cid)
    return found
  }

  has(cid: CidText): boolean {
    return this.get(cid) !== undefined
  }

  *values(): Generator<Operation> {
    // Iterate over the backlogs first. An operation that leaves a backlog meanwhile is then still found in `#objects`.
    const backlogs = this.queue.backlogs.filter(({ size }) => size > 0)
    const yielded = backlogs.length === 0 ? undefined : new CidSet()
    try {
      for (const backlog of backlogs) {
        for (const operation of backlog) {
          yielded?.add(operation.cid)
          yield operation
        }
      }
      for (const operation of this.#objects.values()) if (!yielded?.has(operation.cid)) yield operation
    } finally {
      yielded?.clear()
    }
  }

  /** Yields the failed operations, which are waiting for a retry. Only `#objects` has to be searched for them. */
  *failed(): Generator<Operation> {
    for (const operation of this.#objects.values()) if (operation.phase === 'error') yield operation
  }

  /**
   * Yields every operation as a live object that can be passed to `take`. Operations that are packed into a compact
   * backlog have no such object, so they are unpacked as the iteration proceeds. Operations added during the iteration
   * are yielded too.
   */
  *toTake(): Generator<Operation> {
    for (const operation of this.#objects.values()) {
      yield operation
      this.queue.moveUp()
    }
  }

  stop(): void {
    this.#stopped = true
    this.#retries.stop()
    this.#holders?.stop()
  }

  /**
   * Creates or updates the operation for a CID, given its current pinset entry. The caller must then wake the workers.
   */
  want(cid: CidText, pin: Pin | undefined, target = this.#targetOf(cid, pin)): void {
    if (this.#stopped) return
    const operation = this.get(cid)
    if (operation === undefined) {
      const added = newOperation(target.kind, cid, target.shape, target.createdAt, this.#deps.clock.now())
      change(added, { allocations: target.allocations, account: target.account ?? NO_ACCOUNT })
      this.#add(added)
    } else if (this.#objects.has(cid)) this.#dispatch(operation, { type: 'wanted', target })
    else this.#wantInBacklog(operation, target)
  }

  /**
   * Queues the repair of a pin that has lost blocks. `isKnown` means that the damage was recorded before this peer
   * started, so an earlier repair has failed or was interrupted.
   */
  repair(pin: Pin, { isKnown }: { isKnown: boolean }): void {
    if (this.#stopped) return
    const operation = this.#objects.get(pin.cid)
    if (operation !== undefined) {
      this.#dispatch(operation, { type: 'damaged' })
      return
    }
    const copy = this.get(pin.cid)
    if (copy !== undefined) this.queue.delete(copy)
    const now = this.#deps.clock.now()
    const added = { ...newOperation('pin', pin.cid, shapeOf(pin), now, now), account: this.queue.accountFor(pin) }
    this.#add({ ...added, ...step(added, { type: 'damaged' }).changes, fault: isKnown ? 'failed' : undefined })
  }

  /**
   * Adds a pin that is missing in IPFS to the `lost` set. If that set already has `LOST_MAX` entries, queues the pin to
   * be pinned again instead, since the queue needs less memory per pin.
   */
  markLost(pin: Pin): void {
    if (this.lost.size < LOST_MAX) this.lost.add(pin.cid)
    else if (!this.lost.has(pin.cid)) {
      this.want(pin.cid, pin)
      this.#wake()
    }
  }

  checked(operation: Operation, mayBeHere: boolean): void {
    if (!this.#stopped) this.#dispatch(operation, { type: 'checked', mayBeHere })
  }

  retry(operation: Operation): void {
    this.#dispatch(operation, { type: 'retried' })
    this.#wake()
  }

  /** Requeues the pins that failed during an outage, now that IPFS is reachable again. */
  retryPromptly(): void {
    for (const operation of this.#awaitingIpfs) this.retry(operation)
  }

  /**
   * Removes an operation from the queue, so that a worker can start it immediately. If the operation has failed before,
   * its scheduled retry stays in place.
   */
  take(operation: Operation): void {
    if (operation.phase === 'queued') this.queue.delete(operation)
    this.#awaitingIpfs.delete(operation)
  }

  /** Records that a worker has started an attempt (`run`) of the operation. */
  begun(operation: Operation, run: Run): void {
    change(operation, { run, phase: 'running', changedAt: run.startedAt, attempts: operation.attempts + 1 })
  }

  ended(operation: Operation, run: Run, outcome: Outcome): void {
    change(operation, { run: undefined, reached: reachedBy(run) })
    if (this.#stopped) return
    if (!run.isOffline) {
      const stalledMs = stalledMsOf(operation, run, this.#deps.clock)
      change(operation, { stalledMs, mostBlocks: Math.max(operation.mostBlocks, run.blocks ?? 0) })
    }
    const isBorrowed = operation.nextTryAt !== undefined && outcome.type === 'aborted' && outcome.why !== undefined
    if (run.superseded) this.#dispatch(operation, { type: 'retried' })
    // This attempt was started early, to pin local content before a garbage collection, and failed. Keep the scheduled
    // retry time. Otherwise a pin that is too large for the disk would fill it again after every garbage collection.
    else if (isBorrowed && this.#retries.has(operation))
      change(operation, { phase: 'error', attempts: operation.attempts - 1 })
    else if (outcome.type !== 'outdated') this.#dispatch(operation, { type: 'ended', run, outcome }, run)
    else this.want(operation.cid, outcome.pin, this.#targetOf(operation.cid, outcome.pin, true))
  }

  #targetOf(cid: CidText, pin: Pin | undefined, hasTried = false): Target {
    const { self, clock, heldPin } = this.#deps
    const before = this.get(cid)
    const isHeld = pin === undefined && before?.kind === 'pin' && heldPin?.(cid) !== undefined
    const account = pin && this.queue.accountFor(pin)
    const needsRoot = pin && this.#deps.needsRoot?.(pin)
    return targetOf(pin, { self, before, hasTried, isHeld, needsRoot, account, now: clock.now() })
  }

  #add(operation: Operation): void {
    // Keep the repair of a damaged pin out of the compact backlog, whose records cannot store `isDamaged`.
    const place = this.#enqueue(operation, { isNew: !operation.isDamaged })
    if (place !== 'backlog') this.#objects.set(operation.cid, operation)
  }

  /**
   * Like `want`, but for an operation that is packed into a `Backlog`, the compact overflow of a long queue. Such an
   * operation has never been attempted, so it can simply be replaced if the desired state has changed.
   */
  #wantInBacklog(copy: Operation, target: Target): void {
    if (step(copy, { type: 'wanted', target }).move === 'nothing') {
      for (const backlog of this.queue.backlogs) backlog.setCreatedAt(copy.cid, target.createdAt)
      return
    }
    this.queue.delete(copy)
    this.want(copy.cid, undefined, target)
  }

  #found(operation: Operation, holding: Exclude<Holding, 'none'>, holder: PeerId): void {
    this.#dispatch(operation, { type: 'found', holding })
    if (holding === 'root' && operation.holder !== undefined) return
    change(operation, { holder })
    const { run } = operation
    if (run === undefined || run.isOffline) return
    // Kubo does not ask a newly connected node for content that it is already searching for, so restart the attempt.
    void this.#deps.sources?.connect?.(holder).then((isNew) => {
      if (isNew && operation.run === run && isSearching(run)) run.request.abort()
    })
  }

  #dispatch(operation: Operation, event: TrackerEvent, run = operation.run): void {
    const { changes, move } = step(operation, event)
    const before = operation.error
    if (move !== 'nothing' && move !== 'renew' && move !== 'supersede') this.#release(operation)
    change(operation, changes)
    switch (move) {
      case 'nothing':
        break
      case 'queue':
        this.#enqueue(operation, { isNew: false })
        break
      case 'reroute':
        this.#enqueue(operation, { isNew: false }, operation.rank)
        if (operation.route === 'search') this.#holders?.find(operation)
        break
      case 'renew':
        run?.request.abort()
        break
      case 'supersede':
        this.#supersede(operation)
        break
      case 'forget':
        this.#objects.delete(operation.cid)
        this.lost.delete(operation.cid)
        if (run !== undefined) logDone(this.#deps, operation, run)
        if (operation.kind === 'pin') this.#onPinned(operation.cid)
        this.#deps.onDone?.(operation.cid)
        break
      case 'await IPFS':
        this.#park(operation)
        this.#awaitingIpfs.add(operation)
        break
      case 'try later':
        this.#park(operation)
        change(operation, { nextTryAt: this.#retries.add(operation) })
        logFailure(this.#deps, operation, errorOf(event) ?? operation.error, before)
    }
  }

  /**
   * Removes an operation from the queue, from the scheduled retries, and from the set of operations that are waiting
   * for IPFS to come back.
   */
  #release(operation: Operation): void {
    this.take(operation)
    if (operation.nextTryAt === undefined) return
    this.#retries.delete(operation)
    change(operation, { nextTryAt: undefined })
  }

  #enqueue(operation: Operation, options: { isNew: boolean }, rank = ++this.#arrivals) {
    const { clock, config } = this.#deps
    const now = clock.now()
    const priority = operation.kind === 'pin' ? hasPriority(operation, config, now) : operation.priority
    change(operation, { phase: 'queued', changedAt: now, queuedAt: clock.monotonic(), priority, rank })
    const place = this.queue.push(operation, options)
    if (place === 'full') this.#dispatch(operation, { type: 'refused' })
    return place
  }

  #park(operation: Operation): void {
    change(operation, { phase: 'error', changedAt: this.#deps.clock.now() })
  }

  #supersede(operation: Operation): void {
    change(operation, { phase: 'queued', changedAt: this.#deps.clock.now() })
    const { run } = operation
    if (run === undefined) return
    run.superseded = true
    // Abort the running attempt, unless it is an unpin. An abort might not stop an unpin, so it has to finish first.
    if (!run.isUnpinning) run.request.abort()
  }
}

/** Mutates an operation. The fields of `Operation` are `readonly` so that no other file can mutate them. */
const change = (operation: Operation, changes: Partial<Operation>): void => void Object.assign(operation, changes)

const errorOf = (event: TrackerEvent): unknown =>
  event.type === 'ended' && event.outcome.type === 'failed' ? event.outcome.err : undefined
