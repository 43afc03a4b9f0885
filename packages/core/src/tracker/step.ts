import { type ErrorCode, errorText, isClusterError, millisOf, type PeerId, type Pin } from '@cluster/interface'
import { MOVED_SHAPE, type Operation, PLAIN_SHAPE, type Run, shapeOf } from './operation.ts'
import { pinnedHere } from './pinned-here.ts'
import { isSearching, type Outcome } from './run.ts'

/**
 * When IPFS answers again, pins with up to so many attempts go on at once. A pin that has had more may be the reason
 * why IPFS has crashed, as a huge pin on a machine with little memory.
 */
const PROMPT_ATTEMPTS = 2
const QUEUE_FULL = 'pin/unpin operation queue is full. Try increasing max_pin_queue_size'

/** What has to be done with a CID. */
export type Target = Pick<Operation, 'kind' | 'shape' | 'createdAt'>

/** Something that happens to the operation of a CID. */
export type TrackerEvent =
  /** The pinset has changed, or IPFS holds something else than the pinset wants. */
  | { readonly type: 'wanted'; readonly target: Target }
  /** Its time has come, somebody asks for it, or its last run was for something else. */
  | { readonly type: 'retried' }
  /** Its queue has no room left. */
  | { readonly type: 'refused' }
  | { readonly type: 'ended'; readonly run: Pick<Run, 'stalled'>; readonly outcome: Ended }

/** `outdated` is not among them: it leads to a new target. */
type Ended = Exclude<Outcome, { type: 'outdated' }>

/** What the owner of the operation does with it next. */
export type Move =
  | 'nothing'
  /** It waits in the queue for a worker. */
  | 'queue'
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
    case 'ended':
      return ended(operation, event.run, event.outcome)
  }
}

const wanted = (operation: Readonly<Operation>, { kind, shape, createdAt }: Target): Step => {
  const { run } = operation
  if (operation.kind === kind && operation.shape === shape && operation.phase !== 'error') {
    // A user may pin it again because the content has come. Kubo does not notice blocks of an import in a request
    // that waits.
    return { changes: { createdAt }, move: run !== undefined && isSearching(run) ? 'renew' : 'nothing' }
  }
  const changes = {
    kind,
    shape,
    createdAt,
    attempts: operation.kind === kind ? operation.attempts : 0,
    isSingle: operation.isSingle || shape !== PLAIN_SHAPE,
    error: '',
    errorCode: undefined,
    reached: undefined,
  }
  if (run === undefined) return { changes, move: 'queue' }
  const mayReappear = operation.mayReappear || kind !== 'pin' || shape === MOVED_SHAPE
  return { changes: { ...changes, mayReappear }, move: 'supersede' }
}

const ended = ({ attempts, isSingle }: Readonly<Operation>, run: Pick<Run, 'stalled'>, outcome: Ended): Step => {
  switch (outcome.type) {
    case 'done':
      return { changes: {}, move: 'forget' }
    case 'single':
      return { changes: { isSingle: true, attempts: attempts - 1 }, move: 'queue' }
    case 'aborted':
      // If it has waited for content in vain, this counts as an attempt, and others go first.
      return { changes: { isSingle, attempts: run.stalled ? attempts : attempts - 1 }, move: 'queue' }
    case 'failed': {
      const changes = failure(outcome.err)
      const isPrompt = changes.errorCode === 'IPFS_UNREACHABLE' && attempts <= PROMPT_ATTEMPTS
      return { changes, move: isPrompt ? 'await IPFS' : 'try later' }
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
 * done, and the other peers take over.
 */
export const targetOf = (
  pin: Pin | undefined,
  {
    self,
    before,
    hasTried = false,
    now,
  }: { self: PeerId; before?: Operation | undefined; hasTried?: boolean; now: number },
): Target => {
  const createdAt = pin?.timestamp === undefined ? now : millisOf(pin.timestamp)
  if (pin === undefined) return { kind: 'unpin', shape: '', createdAt }
  if (pinnedHere(pin, self)) return { kind: 'pin', shape: shapeOf(pin), createdAt }
  if (before?.kind === 'pin' && !(hasTried && before.shape === MOVED_SHAPE))
    return { kind: 'pin', shape: MOVED_SHAPE, createdAt: before.createdAt }
  return { kind: 'remote', shape: '', createdAt }
}
