import { type ErrorCode, errorText, isClusterError, millisOf, type PeerId, type Pin } from '@cluster/interface'
import { cannotStore, cannotStoreReason } from './cannot-store.ts'
import type { Holding } from './holders.ts'
import { MOVED_SHAPE, NO_ACCOUNT, type Operation, PLAIN_SHAPE, type Route, type Run, shapeOf } from './operation.ts'
import { pinnedHere } from './pinned-here.ts'
import { isSearching, type Outcome } from './run.ts'

/**
 * When IPFS is back after an outage, pins with at most this many attempts are retried immediately. Pins with more
 * attempts back off, since they may have caused the outage. For example, a huge pin can crash IPFS on a machine with
 * little memory.
 */
const PROMPT_ATTEMPTS = 2
const QUEUE_FULL = 'pin/unpin operation queue is full. Try increasing max_pin_queue_size'

/** The desired operation for a CID. */
export type Target = Pick<Operation, 'kind' | 'shape' | 'createdAt'> &
  Partial<Pick<Operation, 'allocations' | 'account'>>

/** An input to the state machine of an operation. */
export type TrackerEvent =
  /** The CID's pinset entry has changed, or IPFS was found to differ from it. `target` is what has to be done now. */
  | { readonly type: 'wanted'; readonly target: Target }
  /**
   * The operation should run again. Either a retry is due or was requested, or an attempt has ended after a pinset
   * change made it obsolete.
   */
  | { readonly type: 'retried' }
  /** The operation's queue is full. */
  | { readonly type: 'refused' }
  /** IPFS has answered whether it stores the pin's root block. */
  | { readonly type: 'checked'; readonly mayBeHere: boolean }
  /** A member has reported how much of the content it holds. */
  | { readonly type: 'found'; readonly holding: Exclude<Holding, 'none'> }
  /** IPFS has lost blocks of the pin. */
  | { readonly type: 'damaged' }
  | { readonly type: 'ended'; readonly run: Pick<Run, 'stalled' | 'isOffline'>; readonly outcome: Ended }

/**
 * The outcomes that the state machine handles. For `outdated`, `Operations` derives a new `Target` from the pinset
 * instead.
 */
type Ended = Exclude<Outcome, { type: 'outdated' }>

/** What `Operations` does with the operation next. */
export type Move =
  | 'nothing'
  /** Queue the operation for a worker. */
  | 'queue'
  /** Move the operation to the queue of another concurrency pool or account, keeping its place in the arrival order. */
  | 'reroute'
  /** Restart the operation's IPFS request, since IPFS may have received the content by other means. */
  | 'renew'
  /**
   * The running attempt is obsolete. Requeue the operation once that attempt has ended, so that attempts never overlap.
   */
  | 'supersede'
  /** Drop the operation, since IPFS matches the pinset. */
  | 'forget'
  | 'try later'
  | 'await IPFS'

export interface Step {
  readonly changes: Partial<Operation>
  readonly move: Move
}

/** The state machine of a pin or unpin operation. This pure function returns the field changes and what to do next. */
export const step = (operation: Readonly<Operation>, event: TrackerEvent): Step => {
  switch (event.type) {
    case 'wanted':
      return wanted(operation, event.target)
    case 'retried':
      return { changes: {}, move: 'queue' }
    case 'refused':
      return { changes: failure(new Error(QUEUE_FULL)), move: 'try later' }
    case 'checked':
      return { changes: event.mayBeHere ? { route: 'local' } : MISSING, move: 'reroute' }
    case 'found':
      return found(operation, event.holding)
    case 'damaged':
      return damaged(operation)
    case 'ended':
      return ended(operation, event.run, event.outcome)
  }
}

const MISSING = { route: 'search', isMissing: true, isSingle: true } as const
const DAMAGED = { route: 'member', isDamaged: true, isSingle: true } as const

const wanted = (operation: Readonly<Operation>, target: Target): Step => {
  const { kind, shape, createdAt, allocations, account = NO_ACCOUNT } = target
  const { run, phase, route, fault } = operation
  const isSame = operation.kind === kind && operation.shape === shape
  const unchanged: Step = { changes: { createdAt, allocations, account }, move: 'nothing' }
  // If this peer cannot store a pin and only its list of allocated peers has changed, keep waiting for the scheduled
  // retry. Such a change does not help this peer.
  if (isSame && phase === 'error' && cannotStore(fault) && operation.allocations?.join() !== allocations?.join())
    return unchanged
  // When the pin is restarted, forget that its content was missing, since an add may have stored the content meanwhile.
  const restarted = {
    createdAt,
    allocations,
    account,
    route: restartRoute({ ...operation, kind, shape }),
    isMissing: false,
    isDeferred: false,
    hasStalledAtMember: false,
  }
  if (isSame && phase !== 'error') {
    // Restart a request that is waiting for content, since Kubo does not notice blocks that were imported after it
    // started.
    if (run !== undefined) return isSearching(run) ? { changes: restarted, move: 'renew' } : unchanged
    const keepsPlace = (route === 'local' && !operation.isMissing) || operation.isDamaged
    if (!keepsPlace) return { changes: restarted, move: 'queue' }
    return account === operation.account ? unchanged : { ...unchanged, move: 'reroute' }
  }
  const changes = {
    ...restarted,
    kind,
    shape,
    attempts: operation.kind === kind ? operation.attempts : 0,
    fault: operation.kind === kind || operation.isDamaged ? fault : undefined,
    isSingle: operation.isSingle || shape !== PLAIN_SHAPE,
    error: '',
    errorCode: undefined,
    reached: undefined,
  }
  if (run === undefined) return { changes, move: 'queue' }
  const mayReappear = operation.mayReappear || kind !== 'pin' || shape === MOVED_SHAPE
  return { changes: { ...changes, mayReappear }, move: 'supersede' }
}

/**
 * Chooses the queue in which a restarted pin begins. A pin whose content was missing goes to the `check` queue, where
 * IPFS is asked for the root block again, since this peer or another member may have received the content meanwhile.
 */
const restartRoute = ({ kind, shape, isDamaged, route }: Readonly<Operation>): Route => {
  if (kind !== 'pin' || shape === MOVED_SHAPE) return 'local'
  if (isDamaged) return 'member'
  return route === 'local' ? 'local' : 'check'
}

/** Whether finding a member that holds the content would move the pin up in the queue. */
export const needsHolder = ({ kind, phase, route, isDeferred, attempts }: Readonly<Operation>): boolean =>
  kind === 'pin' && phase !== 'error' && (route === 'search' || (route === 'member' && isDeferred && attempts === 0))

const found = (operation: Readonly<Operation>, holding: Holding): Step => {
  const { route, run, isDeferred, hasStalledAtMember } = operation
  const isUseful = holding === 'pin' || (route === 'search' && !hasStalledAtMember)
  if (!needsHolder(operation) || !isUseful) return { changes: {}, move: 'nothing' }
  const changes = { route: 'member', isDeferred: holding === 'root' || (route === 'search' && isDeferred) } as const
  return { changes, move: run === undefined ? 'reroute' : 'nothing' }
}

/**
 * Turns a pin operation into a repair. Unpins are left unchanged: the damage is also recorded on disk, and is repaired
 * if the CID is ever pinned again.
 */
const damaged = ({ kind, shape, isDamaged, run }: Readonly<Operation>): Step => {
  if (kind !== 'pin' || shape === MOVED_SHAPE || isDamaged) return { changes: {}, move: 'nothing' }
  return { changes: DAMAGED, move: run === undefined ? 'queue' : 'supersede' }
}

const ended = (operation: Readonly<Operation>, run: Pick<Run, 'stalled' | 'isOffline'>, outcome: Ended): Step => {
  const { route, fault, isDeferred } = operation
  // The attempt count without this run. A run is counted only if IPFS rejected the pin, or if it stalled waiting for
  // content.
  const attempts = operation.attempts - 1
  const hasStalled = run.stalled && !run.isOffline
  const hasStalledAtMember = operation.hasStalledAtMember || (hasStalled && route === 'member')
  switch (outcome.type) {
    case 'done':
      return { changes: {}, move: 'forget' }
    case 'single':
      return { changes: { attempts, route: 'check', isSingle: true }, move: 'reroute' }
    case 'missing':
      return { changes: { attempts, ...MISSING }, move: 'reroute' }
    case 'update':
      return { changes: { attempts, route: 'member' }, move: 'reroute' }
    case 'damaged':
      return { changes: { attempts, ...DAMAGED, fault: fault ?? 'failed' }, move: 'reroute' }
    case 'aborted': {
      if (run.isOffline) return { changes: { attempts }, move: 'queue' }
      // If the run has stalled, count it as an attempt, and queue the pin behind those on their first attempt
      // (`isDeferred`). Do not defer a pin that a user has just pinned again, which is the case if its route is
      // `check`.
      const counted = hasStalled ? { isDeferred: isDeferred || route !== 'check' } : { attempts }
      return { changes: { ...counted, hasStalledAtMember, route: restartRoute(operation) }, move: 'queue' }
    }
    case 'failed': {
      const changes = {
        ...failure(outcome.err),
        route: restartRoute({ ...operation, route: 'check' }),
        hasStalledAtMember,
      }
      const isUnreachable = changes.errorCode === 'IPFS_UNREACHABLE'
      if (isUnreachable && operation.attempts <= PROMPT_ATTEMPTS) return { changes, move: 'await IPFS' }
      // Keep the reason if a retry fails in another way, or the reconciler would undo the move that it has begun.
      const failed = {
        fault: cannotStoreReason(changes.errorCode) ?? fault ?? 'failed',
        isDeferred: true,
        stalledMs: 0,
      } as const
      const isMissing = operation.isMissing || (!run.isOffline && changes.errorCode === 'IPFS_NO_PROGRESS')
      return { changes: { ...changes, ...failed, isMissing }, move: 'try later' }
    }
  }
}

const failure = (err: unknown): { error: string; errorCode: ErrorCode | undefined } => ({
  error: errorText(err),
  errorCode: isClusterError(err) ? err.code : undefined,
})

/**
 * Derives from the pinset what this peer has to do for a CID. `before` is the CID's existing operation.
 *
 * If a pin is reallocated to other peers before this peer has pinned it, this peer still pins the content if it is
 * local, since that may be the only replica. The same goes for a pin that is in its grace period after a bulk removal
 * (`isHeld`). `hasTried` means that this last pin attempt has already been made.
 */
export const targetOf = (
  pin: Pin | undefined,
  {
    self,
    before,
    hasTried = false,
    isHeld = false,
    needsRoot = false,
    account = NO_ACCOUNT,
    now,
  }: {
    self: PeerId
    before?: Operation | undefined
    hasTried?: boolean
    isHeld?: boolean
    needsRoot?: boolean | undefined
    account?: string | undefined
    now: number
  },
): Target => {
  const createdAt = pin?.timestamp === undefined ? now : millisOf(pin.timestamp)
  if (pin === undefined && !isHeld) return { kind: 'unpin', shape: '', createdAt }
  if (pin !== undefined && pinnedHere(pin, self))
    return { kind: 'pin', shape: shapeOf(pin, needsRoot), createdAt, allocations: pin.allocations, account }
  if (before?.kind === 'pin' && !(hasTried && before.shape === MOVED_SHAPE))
    return { kind: 'pin', shape: MOVED_SHAPE, createdAt: before.createdAt, account: before.account }
  return { kind: pin === undefined ? 'unpin' : 'remote', shape: '', createdAt }
}
