import type { BulkOptions, RestoredPin } from './backup.ts'
import type { CidText, PeerId, Pin } from './pin.ts'
import type { AbortOptions, ChangeOptions } from './runtime.ts'

/** One request that unpinned or overwrote pins. */
export interface OperationInfo {
  /** The id that `undo` takes. */
  readonly operation: string
  /** Such as `unpin`, `pin`, `restore`, `mirror`, `undo` or `expire`. */
  readonly command: string
  /** Empty without authentication, and for writes through a Go peer. */
  readonly user: string
  /** Unix milliseconds. */
  readonly time: number
  /** Until when this peer protects the content from garbage collection, in unix milliseconds. */
  readonly heldUntil: number | undefined
}

export interface HistoryEntry extends OperationInfo {
  readonly change: 'unpin' | 'overwrite'
  /** The pin before the change. */
  readonly pin: Pin
}

/** Shards and cluster DAGs are not counted. */
export interface OperationSummary extends OperationInfo {
  readonly unpinned: number
  readonly overwritten: number
}

export interface HistoryFilter {
  readonly cid?: CidText | undefined
  readonly operation?: string | undefined
}

/** The number of pins whose grace period was ended on one peer. If `error` is set, the peer still holds them. */
export interface Purged {
  readonly peer: PeerId
  readonly pins: number
  readonly error: string
}

/** `pin` is a pin request, as passed to `ClusterApi.pin`. */
export type BulkChange = { readonly type: 'pin'; readonly pin: Pin } | { readonly type: 'unpin'; readonly cid: CidText }

/** Bulk changes, and the history of unpins and overwrites (docs/operations/undo.md). */
export interface HistoryApi {
  /**
   * Applies changes as one operation. Nothing changes until `changes` has ended without an error. Pins come first; if
   * one fails, every unpin is reported as failed. An unpin of a CID without a pin is not reported. `command` labels the
   * operation in the history. Throws TOO_MANY_REMOVALS.
   */
  bulk?(
    changes: AsyncIterable<BulkChange>,
    options?: { readonly command?: string } & BulkOptions & ChangeOptions,
  ): AsyncIterable<readonly RestoredPin[]>
  /** Newest first. */
  history?(options?: HistoryFilter & AbortOptions): AsyncIterable<readonly HistoryEntry[]>
  /** The newest `limit` operations (100 by default), newest first. */
  operations?(options?: { readonly limit?: number } & AbortOptions): Promise<readonly OperationSummary[]>
  /** Restores the pins that an operation unpinned or overwrote. Removes nothing. Throws OPERATION_NOT_FOUND. */
  undo?(
    operation: string,
    options?: { readonly isDryRun?: boolean } & ChangeOptions,
  ): AsyncIterable<readonly RestoredPin[]>
  /** Ends the grace period of one operation, or of all, on every peer. Throws OPERATION_NOT_FOUND. */
  purge?(options?: { readonly operation?: string | undefined } & ChangeOptions): Promise<readonly Purged[]>
}
