import { type Clock, isOneOf, type Pin, type PinProgress } from '@cluster/interface'
import type { Operation, Progress, Run } from './operation.ts'
import type { RequestShare } from './request.ts'

/**
 * A pin that receives no block for this long counts as stalled. It keeps running, but no longer counts against the
 * concurrency limit, so that the next pin can start.
 */
const STALL_AFTER_MS = 5_000
/**
 * Replaces `STALL_AFTER_MS` if IPFS does not report progress. It is longer, since the pin is most likely progressing.
 */
const UNREPORTED_STALL_AFTER_MS = 120_000

export interface Running {
  readonly operation: Operation
  readonly run: Run
}

/** How an attempt to pin or unpin ended. */
export type Outcome =
  | { type: 'done' }
  /**
   * The attempt was aborted, and the operation is requeued. An attempt to pin local content before a garbage collection
   * also ends this way if it fails, with the error in `why`.
   */
  | { type: 'aborted'; why?: unknown }
  | { type: 'failed'; err: unknown }
  /** A batched request has failed. IPFS does not report which pin caused that, so each pin is retried on its own. */
  | { type: 'single' }
  /** An offline request has shown that IPFS lacks some of the content. */
  | { type: 'missing' }
  /** The ledger on disk says that the pin has lost blocks, but the operation was not marked as a repair yet. */
  | { type: 'damaged' }
  /**
   * The pin is a `pin update` whose root block is local. It has to be retried online, since an offline request would
   * read all of its content.
   */
  | { type: 'update' }
  /** Nothing was done, because the pinset has changed. `pin` is its current entry for the CID, if any. */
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

export const recordProgress = (run: Run, { blocks, bytes }: PinProgress, clock: Clock): void => {
  const before = run.blocks
  const isCount = blocks !== undefined && before !== undefined
  if (isCount && blocks <= before && (bytes ?? 0) <= (run.bytes ?? 0)) return
  run.blocks = blocks
  run.bytes = bytes
  run.lastProgress = clock.monotonic()
  run.lastProgressAt = clock.now()
  run.stalled = false
}

/** Whether IPFS has received no block yet, or none for a while. */
export const isSearching = ({ blocks, stalled }: Pick<Run, 'blocks' | 'stalled'>): boolean => blocks === 0 || stalled

/** Marks a pin attempt as stalled if it has received no block for too long. */
export const checkForStall = (run: Run, clock: Clock): void => {
  const limit = run.blocks === undefined ? UNREPORTED_STALL_AFTER_MS : STALL_AFTER_MS
  if (clock.monotonic() - run.lastProgress >= limit) run.stalled = true
}

/**
 * How long a pin has gone without progress, in milliseconds, summed over all its attempts. Each attempt counts the
 * already stored blocks again. So an attempt makes progress only once its block count exceeds that of all earlier
 * attempts.
 */
export const stalledMsOf = ({ stalledMs, mostBlocks }: Operation, run: Run, clock: Clock): number => {
  if (run.isOffline || run.blocks === undefined) return stalledMs
  return clock.monotonic() - run.lastProgress + (run.blocks > mostBlocks ? 0 : stalledMs)
}

/** How far a finished attempt got; undefined if no block arrived, or if a pinset change made the attempt obsolete. */
export const reachedBy = ({ superseded, startedAt, blocks, bytes, lastProgressAt }: Run): Progress | undefined =>
  superseded || !blocks ? undefined : { startedAt, blocks, bytes, lastProgressAt }

/** Awaits a pin request, ignoring its failure if the content is not local or is rejected, or a user has pinned it. */
export const unlessNotHere = (pin: Promise<void>): Promise<void> =>
  pin.catch((err: unknown) => {
    if (!isOneOf(err, ['CONTENT_NOT_HERE', 'IPFS_REJECTED', 'PINNED_BY_USER'])) throw err
  })
