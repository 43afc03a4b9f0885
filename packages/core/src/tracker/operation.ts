import {
  type CidText,
  type ErrorCode,
  type PeerId,
  type Pin,
  type StatusFilter,
  TrackerStatus,
} from '@cluster/interface'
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
/** The kind of slot that a pin is waiting for, or `check` if a check of its root block has to decide that first. */
export type Route = Slot | 'check'

/** One attempt of an operation. If it is `superseded`, the desired state has changed and its outcome is ignored. */
export interface Run {
  readonly request: RequestShare
  readonly startedAt: number
  superseded: boolean
  /** Blocks that IPFS has so far; undefined if it does not report progress. */
  blocks: number | undefined
  bytes: number | undefined
  /** When the run started or last received a block, in monotonic milliseconds. */
  lastProgress: number
  lastProgressAt: number
  /** The run is waiting for content, and has given up its slot to the next pin. */
  stalled: boolean
  /** IPFS is unpinning. The next run has to wait for that to finish, since an abort might not stop it. */
  isUnpinning: boolean
  /** The run was aborted because the pin has made no progress for `pin_timeout` in total. */
  hasTimedOut: boolean
  readonly isDeferred: boolean
  /** Only content that is already stored locally may be pinned. */
  readonly isOffline: boolean
}

/** The progress of a run. */
export type Progress = Pick<Run, 'startedAt' | 'blocks' | 'bytes' | 'lastProgressAt'>

/**
 * The pending work for one CID, of which there is at most one, until IPFS matches the pinset. Only `Operations` mutates
 * it.
 */
export interface Operation {
  readonly cid: CidText
  readonly kind: OperationKind
  readonly phase: OperationPhase
  readonly attempts: number
  readonly priority: boolean
  /** When the pin was created, in wall-clock milliseconds. Determines the priority. */
  readonly createdAt: number
  /** The pin's options that matter to IPFS. If they change, a running pin is restarted. */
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
  /** The progress of the last run, for `pin explain`. */
  readonly reached: Progress | undefined
  /** The pin cannot be batched, because content is missing or IPFS needs more than the CID. */
  readonly isSingle: boolean
  readonly route: Route
  /** The arrival order. A pin keeps its rank when its route changes, and gets a new one when it is retried. */
  readonly rank: number
  /** The pin runs after first attempts, because it is a retry or a member is only known to have its root block. */
  readonly isDeferred: boolean
  /** The pin has stalled in a `member` slot. To get another, a member must have more than just the root block. */
  readonly hasStalledAtMember: boolean
  /** IPFS was found to lack some of the content since the pin was last written. */
  readonly isMissing: boolean
  /** An attempt has failed. Unlike the `error` phase, this persists during retries. */
  readonly fault: 'failed' | 'no-space' | undefined
  /** Milliseconds that earlier runs spent without progress, and the highest block count that any of them reached. */
  readonly stalledMs: number
  readonly mostBlocks: number
  /** Undefined if the operation has been in a backlog. */
  readonly allocations: readonly PeerId[] | undefined
  /** IPFS has the pin, but has lost some of its blocks. The ledger persists this across restarts. */
  readonly isDamaged: boolean
  /** A pin request was aborted. IPFS may still complete it, even after the unpin that follows. */
  readonly mayReappear: boolean
}

/** Read access to operations. Those in a backlog are returned as copies, which do not reflect later changes. */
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

/** Statuses that only operations have. A filter with only these needs neither the pinset nor IPFS. */
export const OPERATION_STATUSES: StatusFilter =
  TrackerStatus.pinError |
  TrackerStatus.unpinError |
  TrackerStatus.pinning |
  TrackerStatus.unpinning |
  TrackerStatus.pinQueued |
  TrackerStatus.unpinQueued

/** The pin's options that matter to IPFS. Two pins of one CID with the same shape need the same IPFS request. */
export const shapeOf = (pin: Pin): string => `${pin.maxDepth} ${pin.pinUpdate ?? ''} ${pin.origins.join(' ')}`

/** The shape of most pins: recursive, with no origins and not an update. */
export const PLAIN_SHAPE = '-1  '

/**
 * The shape of a pin that was reallocated to other peers before IPFS had pinned it. An add may have stored its content
 * only on this peer, so it is pinned if it is local, and unpinned once the other peers hold it.
 */
export const MOVED_SHAPE = 'moved'

/** Whether the pin updates another pin, which IPFS does without reading all of the content. */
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
