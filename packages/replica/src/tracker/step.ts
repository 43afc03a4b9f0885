import { errorText, isClusterError } from '@cluster/interface'
import { cannotStore, cannotStoreReason } from '@cluster/peer-kit'
import {
  createsPin,
  type Failure,
  type Findings,
  hasFailed,
  holdersOf,
  isPlain,
  isSameShape,
  NO_FINDINGS,
  type Operation,
  type Route,
  runOf,
  type Target,
} from './operation.ts'
import { isSearching, type Outcome, type Run } from './run.ts'

/**
 * When IPFS is back after an outage, pins with at most this many attempts are retried immediately. Pins with more
 * attempts back off, since they may have caused the outage. For example, a huge pin can crash IPFS on a machine with
 * little memory.
 */
const PROMPT_ATTEMPTS = 2

/** An input to the state machine of an operation. */
export type TrackerEvent =
  /** The CID's pinset entry has changed, or IPFS was found to differ from it. */
  | { readonly type: 'wanted'; readonly target: Target }
  /** IPFS has answered whether it stores the pin's root block. */
  | { readonly type: 'checked'; readonly mayBeHere: boolean }
  /** A member has reported that it holds the pin, or at least its root block. */
  | { readonly type: 'found'; readonly holding: 'root' | 'pin'; readonly holder: string }
  /** IPFS has lost blocks of the pin. */
  | { readonly type: 'damaged' }
  | { readonly type: 'ended'; readonly run: Pick<Run, 'stalled' | 'isOffline'>; readonly outcome: Ended }

type Ended = Exclude<Outcome, { type: 'outdated' }> | { readonly type: 'outdated'; readonly target: Target }

/** `changes` apply to the operation, and `move` tells `Operations` its next `State`. */
export type Step = { readonly changes: Partial<Omit<Operation, 'cid' | 'state'>> } & (
  | { readonly move: 'stay' }
  | { readonly move: 'queue' }
  /** Move to the queue of another route or account, keeping the place in the arrival order. */
  | { readonly move: 'reroute' }
  /** Restart the running attempt. IPFS may have received the content by other means, or a handover has new peers. */
  | { readonly move: 'renew' }
  /** The work is different now. Queue it once a running attempt has ended, so that attempts never overlap. */
  | { readonly move: 'replace' }
  /** Drop the operation, since IPFS matches the pinset. */
  | { readonly move: 'forget' }
  | { readonly move: 'backoff'; readonly error: Failure; readonly cause: unknown }
  | { readonly move: 'outage'; readonly error: Failure }
)

const STAY: Step = { changes: {}, move: 'stay' }

/** The state machine of an operation, as a pure function. */
export function step(operation: Operation, event: TrackerEvent): Step {
  switch (event.type) {
    case 'wanted':
      return wanted(operation, event.target)
    case 'checked':
      return { changes: event.mayBeHere ? { route: 'local' } : missing(operation), move: 'reroute' }
    case 'found':
      return found(operation, event)
    case 'damaged':
      // An unpin goes on. The ledger has the damage, which is repaired if the CID is ever pinned again.
      return operation.target.kind !== 'pin' || operation.isDamaged ? STAY : { changes: DAMAGED, move: 'replace' }
    case 'ended':
      return ended(operation, event.run, event.outcome)
  }
}

const DAMAGED = { route: 'member', isDamaged: true } as const
const missing = ({ findings }: Operation) => ({ route: 'search', findings: { ...findings, isMissing: true } }) as const

export const isSameWork = (a: Target, b: Target): boolean =>
  a.kind === 'pin' && b.kind === 'pin' ? isSameShape(a.shape, b.shape) : a.kind === b.kind
const allocationsOf = (target: Target): string => (target.kind === 'pin' ? target.allocations.join() : '')

function wanted(operation: Operation, target: Target): Step {
  const kept = isSameWork(operation.target, target) ? repeated(operation, target) : undefined
  if (kept !== undefined) return kept
  const mayReappear = operation.mayReappear || (runOf(operation) !== undefined && target.kind !== 'pin')
  return { changes: { ...replaced(operation, target), mayReappear }, move: 'replace' }
}

/** The same work is wanted again. Returns undefined if it has failed, and is retried at once. */
function repeated(operation: Operation, target: Target): Step | undefined {
  const { target: before, state, route, findings, fault, isDamaged } = operation
  const unchanged: Step = { changes: { target }, move: 'stay' }
  const changes = restarted(operation, target)
  switch (state.phase) {
    case 'running':
      // Kubo does not notice blocks that were imported after a request has started.
      return isSearching(state.run) ? { changes, move: 'renew' } : unchanged
    case 'superseded':
      return unchanged
    case 'queued': {
      const keepsPlace = ((route === 'batch' || route === 'local') && !findings.isMissing) || isDamaged
      if (!keepsPlace) return { changes, move: 'queue' }
      const isSameQueue = target.account === before.account && target.isBulk === before.isBulk
      return isSameQueue ? unchanged : { changes: { target }, move: 'reroute' }
    }
    default:
      // Other allocations do not help a peer that cannot store the pin, so it keeps waiting for its retry.
      return cannotStore(fault) && allocationsOf(before) !== allocationsOf(target) ? unchanged : undefined
  }
}

/** An add may have stored the content meanwhile, so a pin that starts over forgets its findings. */
const restarted = (operation: Operation, target: Target): Step['changes'] => ({
  target,
  route: restartRoute({ ...operation, target }),
  findings: NO_FINDINGS,
})

function replaced(operation: Operation, target: Target): Step['changes'] {
  const { target: before, attempts, fault, isDamaged, progress } = operation
  const continues = before.kind === target.kind || (createsPin(before) && createsPin(target))
  return {
    ...restarted(operation, target),
    attempts: continues ? attempts : 0,
    fault: continues || isDamaged ? fault : undefined,
    progress: { ...progress, last: undefined, stall: isSameWork(before, target) ? progress.stall : undefined },
  }
}

/** A pin whose content was missing starts over with `check`, since this peer may have received the content meanwhile. */
function restartRoute({ target, isDamaged, route }: Operation): Route {
  if (target.kind !== 'pin') return 'local'
  if (isDamaged) return 'member'
  if (route === 'batch') return isPlain(target) ? 'batch' : 'local'
  return route === 'local' ? 'local' : 'check'
}

/** Whether finding a member that holds the content would move the pin up in the queue. */
export const needsHolder = ({ state, route, findings, attempts }: Operation): boolean =>
  !hasFailed(state) && (route === 'search' || (route === 'member' && findings.isDeferred && attempts === 0))

function found(operation: Operation, { holding, holder }: Extract<TrackerEvent, { type: 'found' }>): Step {
  const { route, state, findings: before } = operation
  if (!needsHolder(operation)) {
    const otherHolders = [...(before.otherHolders ?? []), holder]
    const isNew = holding === 'pin' && !holdersOf(operation).includes(holder)
    return isNew ? { changes: { findings: { ...before, otherHolders } }, move: 'stay' } : STAY
  }
  const findings: Findings = { ...before, holder: holding === 'pin' ? holder : (before.holder ?? holder) }
  const isUseful = holding === 'pin' || (route === 'search' && !before.hasStalledAtMember)
  if (!isUseful) return { changes: { findings }, move: 'stay' }
  const isDeferred = holding === 'root' || (route === 'search' && before.isDeferred)
  const changes = { route: 'member', findings: { ...findings, isDeferred } } as const
  return { changes, move: state.phase === 'queued' ? 'reroute' : 'stay' }
}

function ended(operation: Operation, run: Pick<Run, 'stalled' | 'isOffline'>, outcome: Ended): Step {
  const { route, fault, findings: before } = operation
  // A run counts as an attempt only if IPFS has rejected the pin, or if it has stalled.
  const attempts = operation.attempts - 1
  const hasStalled = run.stalled && !run.isOffline
  const findings = hasStalled && route === 'member' ? { ...before, hasStalledAtMember: true } : before
  switch (outcome.type) {
    case 'done':
      return { changes: {}, move: 'forget' }
    case 'outdated':
      return { changes: replaced(operation, outcome.target), move: 'queue' }
    case 'single':
      if (!run.isOffline) return { changes: { attempts, findings: { ...before, isSingle: true } }, move: 'reroute' }
      return { changes: { attempts, route: 'check' }, move: 'reroute' }
    case 'missing':
      return { changes: { attempts, ...missing(operation) }, move: 'reroute' }
    case 'update':
      return { changes: { attempts, route: 'member' }, move: 'reroute' }
    case 'damaged':
      return { changes: { attempts, ...DAMAGED, fault: fault ?? 'failed' }, move: 'reroute' }
    case 'aborted': {
      if (run.isOffline) return { changes: { attempts }, move: 'queue' }
      const keepsHolder = route === 'member' && before.holder !== undefined
      if (!hasStalled)
        return { changes: { attempts, route: keepsHolder ? route : restartRoute(operation) }, move: 'queue' }
      // A pin with the route `check` has just been pinned again by a user, and is not deferred.
      const isDeferred = before.isDeferred || route !== 'check'
      return { changes: { findings: { ...findings, isDeferred }, route: restartRoute(operation) }, move: 'queue' }
    }
    case 'failed':
      return failed({ ...operation, findings }, run, outcome.err)
  }
}

function failed(operation: Operation, { isOffline }: Pick<Run, 'isOffline'>, err: unknown): Step {
  const { findings, attempts, fault, progress } = operation
  const error = { text: errorText(err), code: isClusterError(err) ? err.code : undefined }
  const route = restartRoute({ ...operation, route: 'check' })
  if (error.code === 'IPFS_UNREACHABLE' && attempts <= PROMPT_ATTEMPTS)
    return { changes: { route, findings }, move: 'outage', error }
  const isMissing = findings.isMissing || (!isOffline && error.code === 'IPFS_NO_PROGRESS')
  const changes = {
    route,
    findings: { ...findings, isMissing, isDeferred: true },
    // Keep the reason if a retry fails in another way, or the reconciler would undo the move that it has begun.
    fault: cannotStoreReason(error.code) ?? fault ?? 'failed',
    progress: { ...progress, stalledMs: 0 },
  } as const
  return { changes, move: 'backoff', error, cause: err }
}
