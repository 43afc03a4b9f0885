import type { Clock, Pin, PinProgress } from '@cluster/interface'
import type { RequestShare } from './request.ts'
import type { Reason, Refusal } from './search-text.ts'

/**
 * A pin that receives no block for this long counts as stalled. It keeps running, but no longer counts against the
 * concurrency limit, so that the next pin can start.
 */
const STALL_AFTER_MS = 5_000
/**
 * Replaces `STALL_AFTER_MS` if IPFS does not report progress. It is longer, since the pin is most likely progressing.
 */
const UNREPORTED_STALL_AFTER_MS = 120_000

/** What is known about the sources of a pin. It explains something only if the pin stalls. */
export interface SourceReasons {
  readonly origins?: Reason | undefined
  readonly refusal?: Refusal | undefined
  /** The node is configured never to search, as `search` says. */
  readonly isOff?: boolean
  /** The last result of a search. */
  readonly search?: Reason
  /** A search has started. */
  readonly pending?: Reason
}

/** One attempt to carry out an operation. */
export interface Run {
  readonly request: RequestShare
  /** When the operation was queued, in monotonic milliseconds. */
  readonly queuedAt: number
  readonly startedAt: number
  readonly isDeferred: boolean
  /** IPFS must not use the network, so the attempt succeeds only if all content is stored locally. */
  readonly isOffline: boolean
  /** Blocks that IPFS has so far; undefined if it does not report progress. */
  blocks: number | undefined
  bytes: number | undefined
  /** When the attempt started or last received a block, in monotonic milliseconds. */
  lastProgress: number
  lastProgressAt: number
  stalled: boolean
  sources?: SourceReasons
  /** Why the cluster does not let IPFS search for the pin. */
  searchRefusal?: Refusal | undefined
  /** An unpin request was sent. An abort might not stop it, so the next attempt for the CID waits for its end. */
  isUnpinning: boolean
  /** The attempt ends because the pin has made no progress for `pin_timeout`, summed over all its attempts. */
  hasTimedOut: boolean
}

export type Reached = Pick<Run, 'startedAt' | 'blocks' | 'bytes' | 'lastProgressAt'>

/** How far the finished attempts of an operation have got. */
export interface Progress {
  /** The last attempt, if it has received a block. */
  readonly last: Reached | undefined
  /** The total time without progress, in milliseconds. */
  readonly stalledMs: number
  readonly mostBlocks: number
  /** Set if the last online attempt has stalled. */
  readonly stall?: SourceReasons | undefined
}

/** How an attempt to pin or unpin ended. */
export type Outcome =
  /** Nothing is left to do, which for an unpin includes that the IPFS pin is retained. */
  | { type: 'done' }
  /**
   * The attempt was aborted, and the operation is requeued. An attempt to pin local content before a garbage collection
   * also ends this way if it fails, with the error in `why`.
   */
  | { type: 'aborted'; why?: unknown }
  | { type: 'failed'; err: unknown }
  /** A batched request has failed. IPFS does not report which pin caused that, so each pin is retried on its own, as is one that is too large for a batch. */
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
  /** The target no longer matches the pinset. `pin` is its current entry for the CID, if any. */
  | { type: 'outdated'; pin: Pin | undefined }

export const newRun = (
  { request, queuedAt, isDeferred, isOffline }: Pick<Run, 'request' | 'queuedAt' | 'isDeferred' | 'isOffline'>,
  clock: Clock,
): Run => ({
  request,
  queuedAt,
  startedAt: clock.now(),
  isDeferred,
  isOffline,
  blocks: 0,
  bytes: undefined,
  lastProgress: clock.monotonic(),
  lastProgressAt: clock.now(),
  stalled: false,
  isUnpinning: false,
  hasTimedOut: false,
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
export const stalledMsOf = ({ stalledMs, mostBlocks }: Progress, run: Run, clock: Clock): number => {
  if (run.isOffline || run.blocks === undefined) return stalledMs
  return clock.monotonic() - run.lastProgress + (run.blocks > mostBlocks ? 0 : stalledMs)
}

/**
 * What is known about a pin's stall, or undefined if there is none. The stall of an earlier attempt lasts until a retry
 * gets further, and its reasons last until the retry has its own.
 */
export function stallOf({ stall, mostBlocks }: Progress, run: Run): SourceReasons | undefined {
  if (run.isOffline) return stall
  if (run.blocks === undefined) return undefined
  const earlier = run.blocks > mostBlocks ? undefined : stall
  if (earlier === undefined && !run.stalled && !run.hasTimedOut) return undefined
  const hasSearched = run.sources?.search ?? run.sources?.pending
  return { ...earlier, ...run.sources, refusal: run.searchRefusal ?? (hasSearched ? undefined : earlier?.refusal) }
}

/** Adds an attempt that has ended. */
export function progressAfter(before: Progress, run: Run, clock: Clock): Progress {
  const { startedAt, blocks, bytes, lastProgressAt, isOffline } = run
  return {
    last: blocks ? { startedAt, blocks, bytes, lastProgressAt } : undefined,
    stall: stallOf(before, run),
    stalledMs: stalledMsOf(before, run, clock),
    mostBlocks: isOffline ? before.mostBlocks : Math.max(before.mostBlocks, blocks ?? 0),
  }
}
