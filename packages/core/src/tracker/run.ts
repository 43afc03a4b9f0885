import { type Clock, isClusterError, type Pin, type PinProgress } from '@cluster/interface'
import type { Operation, Progress, Run } from './operation.ts'
import type { RequestShare } from './request.ts'

/** If a pin gets no block for so many milliseconds, the next pin may begin. The first one goes on beside it. */
const STALL_AFTER_MS = 5_000
/** The same if IPFS does not tell its progress. Most likely there is some, so this is longer. */
const SILENT_STALL_AFTER_MS = 120_000

export interface Running {
  readonly operation: Operation
  readonly run: Run
}

/** How a run has ended. */
export type Outcome =
  | { type: 'done' }
  /** It goes back into the queue. `why` is the reason if only content that is here was to be pinned. */
  | { type: 'aborted'; why?: unknown }
  | { type: 'failed'; err: unknown }
  /** A request that it could share with others has failed, and IPFS does not say for which pin. */
  | { type: 'single' }
  /** An offline request has shown that IPFS lacks some of the content. */
  | { type: 'missing' }
  /** The ledger says that IPFS has lost blocks of the pin, which the operation did not know. */
  | { type: 'damaged' }
  /** It is an update whose root is here. An offline request would read all of its content. */
  | { type: 'update' }
  /** Nothing was done, since the pinset has changed. It has `pin` now, or no pin of this CID. */
  | { type: 'outdated'; pin: Pin | undefined }

export const newRun = (request: RequestShare, kind: Pick<Run, 'isDeferred' | 'isOffline'>, clock: Clock): Run => ({
  request,
  startedAt: clock.now(),
  superseded: false,
  blocks: 0,
  bytes: undefined,
  lastProgress: clock.monotonic(),
  lastProgressAt: clock.now(),
  stalled: false,
  isUnpinning: false,
  hasTimedOut: false,
  isDeferred: kind.isDeferred,
  isOffline: kind.isOffline,
})

export const noteProgress = (run: Run, { blocks, bytes }: PinProgress, clock: Clock): void => {
  const before = run.blocks
  const isCount = blocks !== undefined && before !== undefined
  if (isCount && blocks <= before && (bytes ?? 0) <= (run.bytes ?? 0)) return
  run.blocks = blocks
  run.bytes = bytes
  run.lastProgress = clock.monotonic()
  run.lastProgressAt = clock.now()
  run.stalled = false
}

/** Whether IPFS has got no block yet, or none for a while. */
export const isSearching = ({ blocks, stalled }: Pick<Run, 'blocks' | 'stalled'>): boolean => blocks === 0 || stalled

/** Marks a run as stalled if it has got no block for too long. */
export const checkForStall = (run: Run, clock: Clock): void => {
  const limit = run.blocks === undefined ? SILENT_STALL_AFTER_MS : STALL_AFTER_MS
  if (clock.monotonic() - run.lastProgress >= limit) run.stalled = true
}

/**
 * For how many milliseconds a pin has made no progress, over all of its runs. Each run counts the blocks that are here
 * anew, so only more blocks than ever are progress.
 */
export const stalledMsOf = ({ stalledMs, mostBlocks }: Operation, run: Run, clock: Clock): number => {
  if (run.isOffline || run.blocks === undefined) return stalledMs
  return clock.monotonic() - run.lastProgress + (run.blocks > mostBlocks ? 0 : stalledMs)
}

/** The progress of a run that has ended; undefined if no block came, or something else has to be done by now. */
export const reachedBy = ({ superseded, startedAt, blocks, bytes, lastProgressAt }: Run): Progress | undefined =>
  superseded || !blocks ? undefined : { startedAt, blocks, bytes, lastProgressAt }

/** Ignores that the content is not here, or that a user has pinned it. */
export const unlessNotHere = (pin: Promise<void>): Promise<void> =>
  pin.catch((err: unknown) => {
    if (!isClusterError(err, 'CONTENT_NOT_HERE') && !isClusterError(err, 'PINNED_BY_USER')) throw err
  })
