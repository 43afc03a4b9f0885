import { type ErrorCode, errorText, isClusterError, millisOf, type PeerId, type Pin } from '@cluster/interface'
import type { Holding } from './holders.ts'
import { MOVED_SHAPE, type Operation, PLAIN_SHAPE, type Route, type Run, shapeOf } from './operation.ts'
import { pinnedHere } from './pinned-here.ts'
import { isSearching, type Outcome } from './run.ts'

/**
 * When IPFS answers again, pins with up to so many attempts go on at once. A pin that has had more may be the reason
 * why IPFS has crashed, as a huge pin on a machine with little memory.
 */
const PROMPT_ATTEMPTS = 2
const QUEUE_FULL = 'pin/unpin operation queue is full. Try increasing max_pin_queue_size'

/** What has to be done with a CID. */
export type Target = Pick<Operation, 'kind' | 'shape' | 'createdAt'> & Partial<Pick<Operation, 'allocations'>>

/** Something that happens to the operation of a CID. */
export type TrackerEvent =
  /** The pinset has changed, or IPFS holds something else than the pinset wants. */
  | { readonly type: 'wanted'; readonly target: Target }
  /** Its time has come, somebody asks for it, or its last run was for something else. */
  | { readonly type: 'retried' }
  /** Its queue has no room left. */
  | { readonly type: 'refused' }
  /** Its root block was looked for. */
  | { readonly type: 'checked'; readonly mayBeHere: boolean }
  /** A member has said what it holds of the content. */
  | { readonly type: 'found'; readonly holding: Exclude<Holding, 'none'> }
  /** IPFS has lost blocks of the pin. */
  | { readonly type: 'damaged' }
  | { readonly type: 'ended'; readonly run: Pick<Run, 'stalled' | 'isOffline'>; readonly outcome: Ended }

/** `outdated` is not among them: it leads to a new target. */
type Ended = Exclude<Outcome, { type: 'outdated' }>

/** What the owner of the operation does with it next. */
export type Move =
  | 'nothing'
  /** It waits in the queue for a worker. */
  | 'queue'
  /** The same, but with the rank that it has: it only waits for another kind of slot. */
  | 'reroute'
  /** Its run asks IPFS anew, since that may have got the content by other means. */
  | 'renew'
  /** Its run is for something else. It is queued when that has ended, so that two runs of one CID never overlap. */
  | 'supersede'
  /** IPFS has what the pinset wants. */
  | 'forget'
  | 'try later'
  | 'await IPFS'

export interface Step {
  readonly changes: Partial<Operation>
  readonly move: Move
}

/** Decides what happens to an operation. It changes nothing itself. */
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

const wanted = (operation: Readonly<Operation>, { kind, shape, createdAt, allocations }: Target): Step => {
  const { run, phase, route, fault } = operation
  const isSame = operation.kind === kind && operation.shape === shape
  const unchanged: Step = { changes: { createdAt, allocations }, move: 'nothing' }
  // That other peers come and go makes no room on this one.
  if (isSame && phase === 'error' && fault === 'no-space' && operation.allocations?.join() !== allocations?.join())
    return unchanged
  // An add may have stored the content since it was found missing.
  const anew = {
    createdAt,
    allocations,
    route: routeAnew({ ...operation, kind, shape }),
    isMissing: false,
    isDeferred: false,
    hasStalledAtMember: false,
  }
  if (isSame && phase !== 'error') {
    // Kubo does not notice blocks of an import in a request that waits.
    if (run !== undefined) return isSearching(run) ? { changes: anew, move: 'renew' } : unchanged
    const keepsPlace = (route === 'local' && !operation.isMissing) || operation.isDamaged
    return keepsPlace ? unchanged : { changes: anew, move: 'queue' }
  }
  const changes = {
    ...anew,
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

/** Where a pin starts over. Content that was not here may have arrived, here or on a member. */
const routeAnew = ({ kind, shape, isDamaged, route }: Readonly<Operation>): Route => {
  if (kind !== 'pin' || shape === MOVED_SHAPE) return 'local'
  if (isDamaged) return 'member'
  return route === 'local' ? 'local' : 'check'
}

/** Whether a member that holds the content would give the pin a better place. */
export const needsHolder = ({ kind, phase, route, isDeferred, attempts }: Readonly<Operation>): boolean =>
  kind === 'pin' && phase !== 'error' && (route === 'search' || (route === 'member' && isDeferred && attempts === 0))

const found = (operation: Readonly<Operation>, holding: Holding): Step => {
  const { route, run, isDeferred, hasStalledAtMember } = operation
  const isOfUse = holding === 'pin' || (route === 'search' && !hasStalledAtMember)
  if (!needsHolder(operation) || !isOfUse) return { changes: {}, move: 'nothing' }
  const changes = { route: 'member', isDeferred: holding === 'root' || (route === 'search' && isDeferred) } as const
  return { changes, move: run === undefined ? 'reroute' : 'nothing' }
}

/** Other operations learn of the damage from the ledger, if they ever pin again. */
const damaged = ({ kind, shape, isDamaged, run }: Readonly<Operation>): Step => {
  if (kind !== 'pin' || shape === MOVED_SHAPE || isDamaged) return { changes: {}, move: 'nothing' }
  return { changes: DAMAGED, move: run === undefined ? 'queue' : 'supersede' }
}

const ended = (operation: Readonly<Operation>, run: Pick<Run, 'stalled' | 'isOffline'>, outcome: Ended): Step => {
  const { route, fault, isDeferred } = operation
  // It only counts as an attempt if IPFS has refused the pin, or has waited for content in vain.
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
      // A pin that the pinset has just asked for again is on its way to a check already, and is not deferred.
      const counted = hasStalled ? { isDeferred: isDeferred || route !== 'check' } : { attempts }
      return { changes: { ...counted, hasStalledAtMember, route: routeAnew(operation) }, move: 'queue' }
    }
    case 'failed': {
      const changes = {
        ...failure(outcome.err),
        route: routeAnew({ ...operation, route: 'check' }),
        hasStalledAtMember,
      }
      const isAway = changes.errorCode === 'IPFS_UNREACHABLE'
      if (isAway && operation.attempts <= PROMPT_ATTEMPTS) return { changes, move: 'await IPFS' }
      const isFull = fault === 'no-space' || changes.errorCode === 'IPFS_NO_SPACE'
      const failed = { fault: isFull ? 'no-space' : 'failed', isDeferred: true, stalledMs: 0 } as const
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
 * What the pinset wants of this peer for a CID. `before` is the operation that there is. A pin that moves to other peers
 * before IPFS has it is pinned all the same if its content is here, which may be the only copy. `hasTried`: that was
 * done, and the other peers take over. The same goes for a pin that `isHeld` after a bulk removal.
 */
export const targetOf = (
  pin: Pin | undefined,
  {
    self,
    before,
    hasTried = false,
    isHeld = false,
    now,
  }: { self: PeerId; before?: Operation | undefined; hasTried?: boolean; isHeld?: boolean; now: number },
): Target => {
  const createdAt = pin?.timestamp === undefined ? now : millisOf(pin.timestamp)
  if (pin === undefined && !isHeld) return { kind: 'unpin', shape: '', createdAt }
  if (pin !== undefined && pinnedHere(pin, self))
    return { kind: 'pin', shape: shapeOf(pin), createdAt, allocations: pin.allocations }
  if (before?.kind === 'pin' && !(hasTried && before.shape === MOVED_SHAPE))
    return { kind: 'pin', shape: MOVED_SHAPE, createdAt: before.createdAt }
  return { kind: pin === undefined ? 'unpin' : 'remote', shape: '', createdAt }
}
