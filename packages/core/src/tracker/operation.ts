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
 * What has to be done with a CID. `pin`: IPFS has to pin it. `unpin`: it is not in the pinset any more. `remote`: it is
 * in the pinset, but other peers hold it now, so this one drops it.
 */
export type OperationKind = 'pin' | 'unpin' | 'remote'
export type OperationPhase = 'queued' | 'running' | 'error'

/**
 * What a pin runs with. `local`: an offline request, for content that may be here. `member`: a member holds the content.
 * `search`: IPFS has to find it.
 */
export type Slot = 'local' | 'member' | 'search'
/** The slot that a pin waits for, or the `check` of its root block that decides on one. */
export type Route = Slot | 'check'

/** One try of an operation. If it is `superseded`, something else has to be done by now, and its outcome does not count. */
export interface Run {
  readonly request: RequestShare
  readonly startedAt: number
  superseded: boolean
  /** Blocks that IPFS has by now; undefined if it does not tell. */
  blocks: number | undefined
  bytes: number | undefined
  /** Monotonic milliseconds of the start or of the last block. */
  lastProgress: number
  lastProgressAt: number
  /** It waits for content, and the next pin may begin. */
  stalled: boolean
  /** IPFS is unpinning. The next run has to wait for the end, since an abort might not stop it. */
  isUnpinning: boolean
  /** It was aborted because the pin has made no progress for `pin_timeout` in total. */
  hasTimedOut: boolean
  readonly isDeferred: boolean
  /** Only content that is here already may be pinned. */
  readonly isOffline: boolean
}

/** The progress of a run. */
export type Progress = Pick<Run, 'startedAt' | 'blocks' | 'bytes' | 'lastProgressAt'>

/** The work on one CID. There is only one for each, until IPFS has what the pinset wants. Only `Operations` changes it. */
export interface Operation {
  readonly cid: CidText
  readonly kind: OperationKind
  readonly phase: OperationPhase
  readonly attempts: number
  readonly priority: boolean
  /** Wall clock milliseconds at which the pin was made; decides on priority. */
  readonly createdAt: number
  /** What IPFS has to know of a pin. If it changes, a running pin is started again. */
  readonly shape: string
  /** Wall clock milliseconds of the last change of phase. */
  readonly changedAt: number
  /** Monotonic milliseconds at which it came into the queue. */
  readonly queuedAt: number
  readonly error: string
  readonly errorCode: ErrorCode | undefined
  /** Wall clock milliseconds of the next automatic try. */
  readonly nextTryAt: number | undefined
  readonly run: Run | undefined
  /** The progress of the last run, for `pin explain`. */
  readonly reached: Progress | undefined
  /** It needs a request of its own: content is missing, or IPFS has to know more than the CID. */
  readonly isSingle: boolean
  readonly route: Route
  /** Counts arrivals. A pin keeps its rank from one route to the next, and gets a new one when it is tried again. */
  readonly rank: number
  /** It goes after first attempts: it is a retry, or a member has only been seen with its root block. */
  readonly isDeferred: boolean
  /** It has stalled in a `member` slot. A root block on a member is not enough to give it another one. */
  readonly hasStalledAtMember: boolean
  /** IPFS was seen to lack some of the content, since the pinset last asked for it. */
  readonly isMissing: boolean
  /** An attempt has failed. Unlike the phase, this stays during retries. */
  readonly fault: 'failed' | 'no-space' | undefined
  /** Milliseconds that earlier runs have waited without progress, and the most blocks that one of them had. */
  readonly stalledMs: number
  readonly mostBlocks: number
  /** Undefined if the operation has been in a backlog. */
  readonly allocations: readonly PeerId[] | undefined
  /** IPFS has the pin, but has lost some of its blocks. The ledger keeps this across restarts. */
  readonly isDamaged: boolean
  /** A pin was aborted. IPFS may finish it all the same, even after the unpin that follows. */
  readonly mayReappear: boolean
}

/** Reads operations. Those in a backlog are copies, which do not follow later changes. */
export interface OperationsReader {
  get(cid: CidText): Operation | undefined
  has(cid: CidText): boolean
  /** Gives each operation once, also if they change meanwhile. */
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

/** Two pins of one CID with the same shape mean the same for IPFS. */
export const shapeOf = (pin: Pin): string => `${pin.maxDepth} ${pin.pinUpdate ?? ''} ${pin.origins.join(' ')}`

/** The shape of most pins: recursive, and with nothing that helps to fetch it. */
export const PLAIN_SHAPE = '-1  '

/**
 * The shape of a pin that was moved to other peers before IPFS had it. An add may have stored its content only here. So
 * it is pinned if it is here, and dropped when the other peers have it.
 */
export const MOVED_SHAPE = 'moved'

/** Whether it updates another pin, which IPFS does without reading all of the content. */
export const isUpdate = ({ shape }: Pick<Operation, 'shape'>): boolean => Boolean(shape.split(' ')[1])

/** Whether it is a pin that waits in the queue, or for its next try. */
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
