import {
  type CidText,
  type ErrorCode,
  type PeerId,
  type Pin,
  type StatusFilter,
  TrackerStatus,
} from '@cluster/interface'
import type { CannotStore } from './cannot-store.ts'
import type { RequestShare } from './request.ts'

/**
 * What to do with a CID. `pin`: pin it in IPFS. `unpin`: it has left the pinset. `remote`: it is still in the pinset
 * but allocated to other peers, so this peer unpins it.
 */
export type OperationKind = 'pin' | 'unpin' | 'remote'
export type OperationPhase = 'queued' | 'running' | 'error'

/**
 * The concurrency pool that a pin runs in. `local`: an offline request, for content that may already be stored.
 * `member`: a member holds the content. `search`: IPFS has to find it in the network.
 */
export type Slot = 'local' | 'member' | 'search'
/**
 * What a queued pin is waiting for: a concurrency pool (`Slot`), or `check`. With `check`, the tracker first asks IPFS
 * whether the root block is local, and then chooses the pool.
 */
export type Route = Slot | 'check'

/** The `account` of all operations that no account has requested. */
export const NO_ACCOUNT = ''

/**
 * One attempt to carry out an operation. `superseded` means that the desired state has changed since the attempt
 * started, so that its outcome is ignored.
 */
export interface Run {
  readonly request: RequestShare
  readonly startedAt: number
  superseded: boolean
  /** Blocks that IPFS has so far; undefined if it does not report progress. */
  blocks: number | undefined
  bytes: number | undefined
  /** When the attempt started or last received a block, in monotonic milliseconds. */
  lastProgress: number
  lastProgressAt: number
  /**
   * Whether the attempt has received no block for a while. A stalled attempt keeps running, but no longer counts
   * against the concurrency limit.
   */
  stalled: boolean
  /**
   * Whether this attempt has sent an unpin request to IPFS. The next attempt for the CID has to wait for that request
   * to finish, since aborting the request might not stop the unpin.
   */
  isUnpinning: boolean
  /** The attempt was aborted because the pin has made no progress for `pin_timeout`, summed over all its attempts. */
  hasTimedOut: boolean
  readonly isDeferred: boolean
  /** IPFS must not use the network for this attempt, so it succeeds only if all content is already stored locally. */
  readonly isOffline: boolean
}

/** How far an attempt to pin has got. */
export type Progress = Pick<Run, 'startedAt' | 'blocks' | 'bytes' | 'lastProgressAt'>

/**
 * The work that is pending for one CID until IPFS matches the pinset. Each CID has at most one operation. Only the
 * `Operations` class mutates operations.
 */
export interface Operation {
  readonly cid: CidText
  readonly kind: OperationKind
  /** The account in whose turn the operation runs. It must not change while the operation is in a queue. */
  readonly account: string
  readonly phase: OperationPhase
  readonly attempts: number
  readonly priority: boolean
  /** When the pin was created, in wall-clock milliseconds. Determines the priority. */
  readonly createdAt: number
  /** The pin options that matter to IPFS, as a string from `shapeOf`. If they change, a running pin is restarted. */
  readonly shape: string
  /** When the phase last changed, in wall-clock milliseconds. */
  readonly changedAt: number
  /** When the operation was queued, in monotonic milliseconds. */
  readonly queuedAt: number
  readonly error: string
  readonly errorCode: ErrorCode | undefined
  /** When the next automatic retry is due, in wall-clock milliseconds. */
  readonly nextTryAt: number | undefined
  readonly run: Run | undefined
  /** How far the last finished attempt got, for `pin explain`. */
  readonly reached: Progress | undefined
  /**
   * Whether the pin needs its own IPFS request instead of a batched one. That is the case if content is missing, or if
   * the pin has options that a batched request cannot carry.
   */
  readonly isSingle: boolean
  readonly route: Route
  /**
   * The operation's sequence number, in arrival order. The operation keeps this number when it moves to another queue,
   * and gets a new one when it is retried.
   */
  readonly rank: number
  /**
   * Whether the pin has to wait behind all pins that are on their first attempt. Retries are deferred in this way. So
   * are pins whose only known source is a member that may have just the root block.
   */
  readonly isDeferred: boolean
  /**
   * An attempt to fetch the content from a member has stalled. From now on, a member counts as a source only if it has
   * the whole pin, not just the root block.
   */
  readonly hasStalledAtMember: boolean
  /** The member that has reported having the content, if any. */
  readonly holder?: PeerId
  /** An attempt or a check has found that IPFS lacks some of the content. Reset when the pin is written again. */
  readonly isMissing: boolean
  /**
   * How an earlier attempt has failed, if any has. Unlike the `error` phase, this stays set while a retry is running.
   */
  readonly fault: 'failed' | CannotStore | undefined
  /**
   * The total time that earlier attempts spent without progress, in milliseconds. The next field, `mostBlocks`, is the
   * highest number of blocks that any of them reached.
   */
  readonly stalledMs: number
  readonly mostBlocks: number
  /**
   * The peers that the pin is allocated to. Undefined if the operation has waited in a `Backlog` (the compact overflow
   * of a long queue), which does not store allocations.
   */
  readonly allocations: readonly PeerId[] | undefined
  /** IPFS has the pin, but has lost some of its blocks. This is also recorded on disk, so it survives a restart. */
  readonly isDamaged: boolean
  /**
   * A pin request was aborted, but IPFS may still complete it. The pin could then reappear even after a later unpin.
   */
  readonly mayReappear: boolean
}

/**
 * Read access to the pending operations. An operation that is packed into a backlog (the overflow of a long queue) is
 * returned as a copy, which does not reflect later changes.
 */
export interface OperationsReader {
  get(cid: CidText): Operation | undefined
  has(cid: CidText): boolean
  /** Yields each operation once, even if operations change during the iteration. */
  values(): Iterable<Operation>
}

export const statusOf = (operation: Operation): TrackerStatus => {
  if (operation.kind === 'remote' || operation.shape === MOVED_SHAPE) return TrackerStatus.remote
  const pin = operation.kind === 'pin'
  switch (operation.phase) {
    case 'queued':
      return pin ? TrackerStatus.pinQueued : TrackerStatus.unpinQueued
    case 'running':
      return pin ? TrackerStatus.pinning : TrackerStatus.unpinning
    case 'error':
      return pin ? TrackerStatus.pinError : TrackerStatus.unpinError
  }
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

/**
 * Returns the "shape" of a pin: its options that matter to IPFS, as a string. Two pins of one CID with the same shape
 * need the same IPFS request.
 */
export const shapeOf = (pin: Pin, needsRoot = false): string =>
  `${pin.maxDepth}${needsRoot ? '+root' : ''} ${pin.pinUpdate ?? ''} ${pin.origins.join(' ')}`

/** What `shapeOf` returns for most pins: recursive, with no origins, and not an update of another pin. */
export const PLAIN_SHAPE = '-1  '

/**
 * A special value of `Operation.shape`, for a pin that was reallocated to other peers before this peer had pinned it.
 * An upload may have stored the content only on this peer. So this peer still pins the content if it is local, and
 * unpins it once the other peers hold it.
 */
export const MOVED_SHAPE = 'moved'

/** Whether the operation is a `pin update` from another CID, which IPFS performs without reading all of the content. */
export const isUpdate = ({ shape }: Pick<Operation, 'shape'>): boolean => Boolean(shape.split(' ')[1])

/** Whether this is a pin that is queued or waiting for a retry. */
export const isWaitingPin = ({ kind, phase, run }: Operation): boolean =>
  kind === 'pin' && phase !== 'running' && run === undefined

export const newOperation = (
  kind: OperationKind,
  cid: CidText,
  shape: string,
  createdAt: number,
  now: number,
): Operation => ({
  cid,
  kind,
  account: NO_ACCOUNT,
  phase: 'queued',
  attempts: 0,
  priority: false,
  createdAt,
  shape,
  changedAt: now,
  queuedAt: Number.POSITIVE_INFINITY,
  error: '',
  errorCode: undefined,
  nextTryAt: undefined,
  run: undefined,
  reached: undefined,
  isSingle: shape !== PLAIN_SHAPE,
  route: 'local',
  rank: 0,
  isDeferred: false,
  hasStalledAtMember: false,
  isMissing: false,
  fault: undefined,
  stalledMs: 0,
  mostBlocks: 0,
  allocations: undefined,
  isDamaged: false,
  mayReappear: false,
})
