import { EventEmitter } from 'node:events'
import { type CidText, millisOf, type Pin } from '@cluster/interface'
import { pinnedHere } from '@cluster/peer-kit'
import { CidSet } from '@cluster/pinset'
import type { TrackerDeps } from './deps.ts'
import { logDone, logFailure } from './log-lines.ts'
import {
  createsPin,
  type Failure,
  hasFailed,
  NO_ACCOUNT,
  newOperation,
  type Operation,
  runOf,
  shapeOf,
  type Target,
} from './operation.ts'
import { Overflow } from './overflow.ts'
import { OperationQueue } from './queue.ts'
import { Retries } from './retries.ts'
import { type Outcome, progressAfter, type Run } from './run.ts'
import { isSameWork, type Step, step, type TrackerEvent } from './step.ts'
import { Throttle } from './throttle.ts'

const LOST_MAX = 10_000
const QUEUE_FULL: Failure = {
  text: 'pin/unpin operation queue is full. Try increasing max_pin_queue_size',
  code: undefined,
}

/** Stands for the target that a pin in the overflow would have had. */
const OVERFLOWED_PIN: Target = { kind: 'protect', account: NO_ACCOUNT, createdAt: 0, isBulk: true }

export type OperationsDeps = Pick<TrackerDeps, 'self' | 'grace' | 'needs' | 'config' | 'clock' | 'logger'>

interface Events {
  /** Operations may have been queued. */
  work: []
  /** A pin was queued for a search of the network. */
  search: [operation: Operation]
  /** IPFS has completed a pin. */
  pinned: [cid: CidText]
  /** Bulk work did not fit in the queue. */
  overflow: []
  /** An attempt has ended, with any outcome. */
  ended: [operation: Operation]
  /** Nothing is pending for the CID any more. */
  done: [cid: CidText]
}

/** The pending IPFS operations, one per CID. `step` decides each transition, and this class carries it out. */
export class Operations extends EventEmitter<Events> {
  readonly queue: OperationQueue
  /** Pins that were found missing in IPFS, but are not queued. They count as failed until `recover` queues them. */
  readonly lost = new Set<CidText>()
  /** Unless this is empty, some pending work has no operation. */
  readonly overflow = new Overflow()
  /** Each kind of write waits apart, so that a removal of many pins does not hold up uploads for as long. */
  readonly throttles: Readonly<Record<'uploads' | 'removals', Throttle>>
  readonly #deps: OperationsDeps
  /** All operations except those that are packed into a backlog. */
  readonly #objects = new Map<CidText, Operation>()
  readonly #retries: Retries
  /** The operations in the phase `outage`. Those that had not started stay queued, since the executor is paused. */
  readonly #awaitingIpfs = new Set<Operation>()
  readonly #runs = new Set<Run>()
  #stopped = false
  #arrivals = 0

  constructor(deps: OperationsDeps) {
    super()
    // Each running status listing has a listener.
    this.setMaxListeners(0)
    this.#deps = deps
    this.queue = new OperationQueue(deps.config.maxPinQueueSize, (operation) => {
      change(operation, { rank: ++this.#arrivals })
      this.#objects.set(operation.cid, operation)
    })
    this.throttles = {
      uploads: new Throttle(deps.clock, () => this.queue.recentLocal + this.queue.singleUnpins),
      removals: new Throttle(deps.clock, () => this.queue.singleUnpins),
    }
    // An operation that was started early for a garbage collection is requeued when that attempt ends.
    this.#retries = new Retries(deps.clock, (operation) => hasFailed(operation.state) && this.retry(operation))
  }

  /** An operation in a backlog is returned as a copy, which does not reflect later changes. */
  get(cid: CidText): Operation | undefined {
    let found = this.#objects.get(cid)
    for (const backlog of this.queue.backlogs) found ??= backlog.get(cid)
    return found
  }

  has(cid: CidText): boolean {
    return this.get(cid) !== undefined
  }

  /** Whether this very pin is queued or running. `want` would take it for a new request, and start it over. */
  isPinning(pin: Pin): boolean {
    const operation = this.get(pin.cid)
    if (operation?.target.kind !== 'pin' || hasFailed(operation.state)) return false
    const target = this.#targetOf(pin.cid, pin, true)
    return target.createdAt === operation.target.createdAt && isSameWork(operation.target, target)
  }

  /** Whether an operation is still pending, and not a copy. */
  isCurrent(operation: Operation): boolean {
    return !this.#stopped && this.#objects.get(operation.cid) === operation
  }

  /** Yields each operation once, even if operations change during the iteration. */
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

  *failed(): Generator<Operation> {
    for (const operation of this.#objects.values()) if (hasFailed(operation.state)) yield operation
  }

  /** Whether IPFS has been waiting for the content of some pin for a while. */
  get hasStalledPins(): boolean {
    return this.#runs.values().some((run) => run.stalled && !run.isOffline)
  }

  /** Whether some pin is pending whose content is stored locally, or has not been looked for yet. */
  get mayPinLocalContent(): boolean {
    if (this.queue.isWaiting('local') || this.queue.isWaiting('check') || !this.overflow.isEmpty) return true
    return this.#awaitingIpfs.size > 0 || this.#runs.values().some((run) => run.isOffline)
  }

  /** Like `values`, but unpacks the backlogs as it proceeds, so that each operation can be passed to `take`. */
  *toTake(): Generator<Operation> {
    for (const operation of this.#objects.values()) {
      yield operation
      this.queue.unpackSome()
    }
  }

  get isStopped(): boolean {
    return this.#stopped
  }

  stop(): void {
    this.#stopped = true
    this.#retries.stop()
    for (const throttle of Object.values(this.throttles)) throttle.release()
  }

  /** Creates or updates the operation for a CID, given its entry in the pinset. The caller must then call `wake`. */
  want(cid: CidText, pin: Pin | undefined, { isBulk = false } = {}): void {
    if (this.#stopped) return
    const operation = this.get(cid)
    const before = operation?.target ?? (this.overflow.mayHavePin(cid) ? OVERFLOWED_PIN : undefined)
    const target = this.#targetOf(cid, pin, isBulk && before?.isBulk !== false, before)
    if (operation === undefined) {
      // A comparison can find all work again, except `protect`.
      if (isBulk && target.kind !== 'protect' && this.queue.bulkLoadOf(target) >= 1) {
        this.overflow.add(cid, target)
        this.emit('overflow')
      } else this.#add(cid, target)
    } else if (this.#objects.has(cid)) this.dispatch(operation, { type: 'wanted', target })
    else if (step(operation, { type: 'wanted', target }).move === 'stay')
      for (const backlog of this.queue.backlogs) backlog.setCreatedAt(cid, target.createdAt)
    else {
      // An operation in a backlog has never been attempted, so it can simply be replaced.
      this.queue.delete(operation)
      this.#add(cid, target)
    }
  }

  wake(): void {
    this.emit('work')
  }

  /**
   * Queues the repair of a pin that has lost blocks. `isKnown` means that the damage was recorded before this peer
   * started, so an earlier repair has failed or was interrupted.
   */
  repair(pin: Pin, { isKnown }: { isKnown: boolean }): void {
    if (this.#stopped) return
    const { cid } = pin
    const operation = this.get(cid)
    if (operation !== undefined && this.#objects.has(cid)) this.dispatch(operation, { type: 'damaged' })
    else {
      if (operation !== undefined) this.queue.delete(operation)
      const target = { ...this.#targetOf(cid, pin, false), createdAt: this.#deps.clock.now() }
      this.#add(cid, target, { route: 'member', isDamaged: true, fault: isKnown ? 'failed' : undefined })
    }
  }

  /** Adds a pin to `lost`. If that set is full, queues the pin instead, since the queue needs less memory per pin. */
  markLost(pin: Pin): void {
    if (this.lost.size < LOST_MAX) this.lost.add(pin.cid)
    else if (!this.lost.has(pin.cid)) {
      this.want(pin.cid, pin, { isBulk: true })
      this.wake()
    }
  }

  dispatch(operation: Operation, event: TrackerEvent): void {
    if (!this.#stopped) this.#carryOut(operation, step(operation, event))
  }

  retry(operation: Operation): void {
    this.#carryOut(operation, { changes: {}, move: 'queue' })
    this.wake()
  }

  /** Call this when IPFS is reachable again. */
  retryAfterOutage(): void {
    for (const operation of this.#awaitingIpfs) this.retry(operation)
  }

  /** Lets the executor start an operation out of turn. A scheduled retry stays in place. */
  take(operation: Operation): void {
    if (operation.state.phase === 'queued') this.queue.delete(operation)
    this.#awaitingIpfs.delete(operation)
  }

  begun(operation: Operation, run: Run): void {
    const { state, attempts } = operation
    this.#runs.add(run)
    change(operation, {
      state: { phase: 'running', since: run.startedAt, error: state.error, run },
      attempts: attempts + 1,
    })
  }

  ended(operation: Operation, run: Run, outcome: Outcome): void {
    this.#runs.delete(run)
    if (this.#stopped) return
    const { cid, target, state, attempts } = operation
    const progress = progressAfter(operation.progress, run, this.#deps.clock)
    change(operation, { progress })
    // If an attempt for a garbage collection has failed, the scheduled retry stays. Otherwise a pin that is too large for
    // the disk would fill it again after every collection.
    const scheduled = outcome.type === 'aborted' && outcome.why !== undefined && this.#retries.stateOf(cid)
    if (state.phase === 'superseded')
      this.#carryOut(operation, {
        changes: { progress: { ...progress, last: undefined, stall: undefined } },
        move: 'queue',
      })
    else if (scheduled) change(operation, { state: scheduled, attempts: attempts - 1 })
    else if (outcome.type === 'outdated') {
      // `protect` is attempted only once.
      const next = this.#targetOf(cid, outcome.pin, target.isBulk, target.kind === 'protect' ? undefined : target)
      this.dispatch(operation, { type: 'ended', run, outcome: { type: 'outdated', target: next } })
    } else {
      if (outcome.type === 'done') logDone(this.#deps, operation, run)
      this.dispatch(operation, { type: 'ended', run, outcome })
    }
    this.throttles.uploads.progressed()
    if (target.kind === 'unpin') this.throttles.removals.progressed()
    this.emit('ended', operation)
  }

  /** Derives from the pinset what this peer has to do for a CID. `before` is the target of its pending operation. */
  #targetOf(cid: CidText, pin: Pin | undefined, isBulk: boolean, before?: Target): Target {
    const { self, clock, grace, needs } = this.#deps
    const createdAt = pin?.timestamp === undefined ? clock.now() : millisOf(pin.timestamp)
    if (pin !== undefined && pinnedHere(pin, self)) {
      // The shortest queue, so that an account cannot delay the pin of another by requesting the same CID.
      const account = needs.accountsOf(pin).reduce((a, b) => (this.queue.pinsOf(b) < this.queue.pinsOf(a) ? b : a))
      return {
        kind: 'pin',
        account,
        createdAt,
        isBulk,
        shape: shapeOf(pin, needs.needsRoot(pin)),
        allocations: pin.allocations,
      }
    }
    if (before !== undefined && createsPin(before) && (pin ?? grace.formerPin(cid)) !== undefined)
      return { kind: 'protect', account: before.account, createdAt: before.createdAt, isBulk }
    return { kind: pin === undefined ? 'unpin' : 'remote', account: NO_ACCOUNT, createdAt, isBulk }
  }

  /** An operation with `changes` stays out of the backlog, whose records cannot store them. */
  #add(cid: CidText, target: Target, changes?: Step['changes']): void {
    const { clock } = this.#deps
    const operation = newOperation(cid, target, clock.now(), clock.monotonic())
    if (changes !== undefined) change(operation, changes)
    if (this.#enqueue(operation, { isNew: changes === undefined }) !== 'packed') this.#objects.set(cid, operation)
  }

  #carryOut(operation: Operation, next: Step): void {
    const { cid, state, rank } = operation
    const run = runOf(operation)
    if (next.move === 'stay' || next.move === 'renew' || (next.move === 'replace' && run !== undefined)) {
      change(operation, next.changes)
      if (next.move === 'stay' || run === undefined) return
      if (next.move === 'replace')
        change(operation, { state: { phase: 'superseded', since: this.#deps.clock.now(), error: undefined, run } })
      if (next.move === 'renew' || !run.isUnpinning) run.request.abort()
      return
    }
    this.take(operation)
    this.#retries.delete(cid)
    change(operation, next.changes)
    if (next.move === 'backoff') this.#backOff(operation, next.error, next.cause)
    else if (next.move === 'outage') {
      change(operation, { state: { phase: 'outage', since: this.#deps.clock.now(), error: next.error } })
      this.#awaitingIpfs.add(operation)
    } else if (next.move === 'forget') this.#forget(operation)
    else {
      change(operation, { state: this.#queued(next.move === 'replace' ? undefined : state.error) })
      this.#enqueue(operation, { isNew: false }, next.move === 'reroute' ? rank : undefined)
      if (next.move === 'reroute' && operation.route === 'search') this.emit('search', operation)
    }
  }

  #queued(error: Failure | undefined) {
    const { clock } = this.#deps
    return { phase: 'queued', since: clock.now(), error, queuedAt: clock.monotonic() } as const
  }

  #enqueue(operation: Operation, options: { isNew: boolean }, rank = ++this.#arrivals) {
    const { priorityPinMaxAgeMs, priorityPinMaxRetries } = this.#deps.config
    const { target, state, attempts } = operation
    const isRecent = state.since < target.createdAt + priorityPinMaxAgeMs
    change(operation, { rank, priority: createsPin(target) && isRecent && attempts <= priorityPinMaxRetries })
    const place = this.queue.push(operation, options)
    if (place === 'full') this.#backOff(operation, QUEUE_FULL)
    return place
  }

  #backOff(operation: Operation, error: Failure, cause: unknown = error.text): void {
    const state = this.#retries.add(operation, error)
    logFailure(this.#deps, operation, state, cause)
    change(operation, { state })
  }

  #forget({ cid, target }: Operation): void {
    this.#objects.delete(cid)
    this.lost.delete(cid)
    if (target.kind === 'pin') this.emit('pinned', cid)
    this.emit('done', cid)
  }
}

/** The fields of `Operation` are `readonly`, so that no other file can mutate them. */
const change = (operation: Operation, changes: Partial<Operation>): void => void Object.assign(operation, changes)
