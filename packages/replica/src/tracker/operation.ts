import {
  type CidText,
  type ErrorCode,
  type MultiaddrText,
  type PeerId,
  type Pin,
  type StatusFilter,
  TrackerStatus,
} from '@cluster/interface'
import type { CannotStore } from '@cluster/peer-kit'
import type { Progress, Run } from './run.ts'

/** The `account` of all operations that no account has requested. */
export const NO_ACCOUNT = ''

/** What has to be done for a CID. */
export type Target = {
  /** The account in whose turn the operation runs. */
  readonly account: string
  /** When the pin was created, in wall-clock milliseconds. Determines the priority. */
  readonly createdAt: number
  /** The work comes from a bulk change or a comparison, and so waits behind single requests. */
  readonly isBulk: boolean
} & (
  | /** Pin the CID. If its `shape` changes, a running attempt is restarted. `allocations` are a hint, and may be empty. */
  { readonly kind: 'pin'; readonly shape: Shape; readonly allocations: readonly PeerId[] }
  /**
   * The pin was reallocated, or removed with a grace period, before this peer had pinned it. An upload may have stored
   * the content only here, so pin it if it is local. Then go on with `remote` or `unpin`.
   */
  | { readonly kind: 'protect' }
  /** Unpin the CID, which has left the pinset (`unpin`) or is allocated to other peers (`remote`). */
  | { readonly kind: 'unpin' | 'remote' }
)

export interface Failure {
  readonly text: string
  readonly code: ErrorCode | undefined
}

/** Where an operation is. One that a garbage collection starts out of turn also keeps its entry in `Retries`. */
export type State = {
  /** When the phase began, in wall-clock milliseconds. */
  readonly since: number
  /** Why the last attempt for this target has failed, if it has. */
  readonly error: Failure | undefined
} & (
  | /** In `OperationQueue`, since `queuedAt` in monotonic milliseconds. */
  { readonly phase: 'queued'; readonly queuedAt: number }
  /** Its attempt is running. */
  | { readonly phase: 'running'; readonly run: Run }
  /** The executor still runs an attempt for an earlier target. Its outcome is ignored, and the operation is then queued. */
  | { readonly phase: 'superseded'; readonly run: Run }
  /** In `Retries`, until `retryAt` in wall-clock milliseconds. */
  | { readonly phase: 'backoff'; readonly error: Failure; readonly retryAt: number }
  /** An attempt has found IPFS unreachable. The operation is queued when IPFS is back. */
  | { readonly phase: 'outage'; readonly error: Failure }
)
export type StateIn<Phase extends State['phase']> = State & { readonly phase: Phase }

/**
 * How the next attempt looks for the content. A pin starts with `batch` if it can, and never returns to it.
 * - `batch`: offline, in one request with other pins.
 * - `local`: offline, in a request of its own. This is the route of all operations but `pin`.
 * - `check`: no attempt yet. IPFS is first asked whether it has the root block.
 * - `member`: online, and a member holds the content.
 * - `search`: online, and IPFS has to find the content in the network.
 */
export type Route = 'batch' | 'local' | 'check' | 'member' | 'search'

/** What the attempts have found out about the content. It is forgotten when the pin starts over. */
export interface Findings {
  /** IPFS lacks some of the content. */
  readonly isMissing: boolean
  /**
   * The pin waits behind all that are on their first attempt, because it is a retry, or because its only known source is
   * a member that may have just the root block.
   */
  readonly isDeferred: boolean
  /** A download from a member has stalled. From now on, a member counts as a source only if it has the whole pin. */
  readonly hasStalledAtMember: boolean
  /** The pin is large, or its batch has failed, so it is fetched in a request of its own. */
  readonly isSingle?: boolean
  /** The member that has reported having the content. */
  readonly holder?: PeerId
  /** The members that have reported the whole pin after it. */
  readonly otherHolders?: readonly PeerId[]
}
export const NO_FINDINGS: Findings = { isMissing: false, isDeferred: false, hasStalledAtMember: false }

/**
 * The work that is pending for one CID until IPFS matches the pinset. Only `Operations` mutates it, and it maintains
 * these invariants:
 * - A CID has at most one operation, and so at most one attempt at a time.
 * - While an operation is queued, nothing changes that decides its place: kind, account, `isBulk`, route,
 *   `isDeferred`, priority and rank. Its rank does not change while it is in `Retries` either.
 */
export interface Operation {
  readonly cid: CidText
  readonly target: Target
  readonly state: State
  readonly route: Route
  readonly findings: Findings
  /** The sequence number in arrival order. It stays when the route changes, and is renewed for a retry. */
  readonly rank: number
  readonly priority: boolean
  readonly attempts: number
  readonly progress: Progress
  /** How the pin has failed before. Unlike `state.error`, this outlasts a repeated pin request. */
  readonly fault: 'failed' | CannotStore | undefined
  /** IPFS has lost blocks of the pin, as the ledger records too. The next `pin` attempt repairs them. */
  readonly isDamaged: boolean
  /** IPFS may still complete a pin request that was aborted, even after a later unpin. */
  readonly mayReappear: boolean
}

const NO_PROGRESS: Progress = { last: undefined, stalledMs: 0, mostBlocks: 0 }

export const newOperation = (cid: CidText, target: Target, since: number, queuedAt: number): Operation => ({
  cid,
  target,
  state: { phase: 'queued', since, error: undefined, queuedAt },
  route: isPlain(target) ? 'batch' : 'local',
  findings: NO_FINDINGS,
  rank: 0,
  priority: false,
  attempts: 0,
  progress: NO_PROGRESS,
  fault: undefined,
  isDamaged: false,
  mayReappear: false,
})

/** Whether the operation creates an IPFS pin, rather than removing one. */
export const createsPin = ({ kind }: Target): boolean => kind === 'pin' || kind === 'protect'

export const runOf = ({ state }: Operation): Run | undefined => ('run' in state ? state.run : undefined)

export const hasFailed = (state: State): state is StateIn<'backoff' | 'outage'> =>
  state.phase === 'backoff' || state.phase === 'outage'

export function statusOf({ target: { kind }, state }: Operation): TrackerStatus {
  if (kind === 'remote' || kind === 'protect') return TrackerStatus.remote
  if (hasFailed(state)) return kind === 'pin' ? TrackerStatus.pinError : TrackerStatus.unpinError
  if (state.phase === 'running') return kind === 'pin' ? TrackerStatus.pinning : TrackerStatus.unpinning
  return kind === 'pin' ? TrackerStatus.pinQueued : TrackerStatus.unpinQueued
}

/**
 * The statuses that only a pin with a pending operation can have. A listing that filters for just these statuses needs
 * to read neither the pinset nor IPFS.
 */
export const OPERATION_STATUSES: StatusFilter =
  TrackerStatus.pinError |
  TrackerStatus.unpinError |
  TrackerStatus.pinning |
  TrackerStatus.unpinning |
  TrackerStatus.pinQueued |
  TrackerStatus.unpinQueued

/** The options of a pin that matter to IPFS. Two pins of one CID with the same shape need the same IPFS request. */
export interface Shape {
  readonly maxDepth: number
  readonly needsRoot: boolean
  readonly pinUpdate: CidText | undefined
  readonly origins: readonly MultiaddrText[]
}

/** The shape of most pins: recursive, with no origins, and not an update of another pin. */
export const PLAIN_SHAPE: Shape = { maxDepth: -1, needsRoot: false, pinUpdate: undefined, origins: [] }

export const isSameShape = (a: Shape, b: Shape): boolean =>
  a.maxDepth === b.maxDepth &&
  a.needsRoot === b.needsRoot &&
  a.pinUpdate === b.pinUpdate &&
  a.origins.length === b.origins.length &&
  a.origins.every((origin, i) => origin === b.origins[i])

/** The shape of a pin. All plain pins share one object, to save memory in a long queue. */
export function shapeOf({ maxDepth, pinUpdate, origins }: Pin, needsRoot: boolean): Shape {
  const shape = { maxDepth, needsRoot, pinUpdate, origins }
  return isSameShape(shape, PLAIN_SHAPE) ? PLAIN_SHAPE : shape
}

/** Whether a batched request can carry the options of the pin. */
export const isPlain = (target: Target): boolean => target.kind === 'pin' && isSameShape(target.shape, PLAIN_SHAPE)

export const holdersOf = ({ findings: { holder, otherHolders = [] } }: Operation): readonly PeerId[] =>
  holder === undefined ? [] : [holder, ...otherHolders]

/** Whether the pin may be fetched together with others: a member holds it, and nothing has gone wrong with it. */
export const mayFetchTogether = ({ target, route, findings, isDamaged, fault }: Operation): boolean =>
  route === 'member' &&
  isPlain(target) &&
  findings.holder !== undefined &&
  !(findings.isSingle || findings.isDeferred || isDamaged || fault)

/** Whether the target is a `pin update` from another CID, which IPFS performs without reading all of the content. */
export const isUpdate = (target: Target): boolean => target.kind === 'pin' && target.shape.pinUpdate !== undefined
