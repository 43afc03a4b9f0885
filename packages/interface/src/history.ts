import type { BulkOptions, RestoredPin } from './backup.ts'
import type { CidText, PeerId, Pin } from './pin.ts'
import type { PinEdit, PinSelection } from './pin-edit.ts'
import type { AbortOptions, ChangeOptions } from './runtime.ts'

/** One request that unpinned or overwrote pins. */
export interface OperationInfo {
  /** The id that `undo` takes. */
  readonly operation: string
  /** The kind of request, such as `unpin`, `pin`, `restore`, `mirror`, `undo` or `expire`. */
  readonly command: string
  /** The API user who made the request. Empty without authentication, or if the request was sent to a Go peer. */
  readonly user: string
  /** Unix milliseconds. */
  readonly time: number
  /** The time until which this peer protects the unpinned content from garbage collection, in unix milliseconds. */
  readonly heldUntil: number | undefined
  /** The pins are as they were before the operation. */
  readonly isUndone?: true | undefined
}

export interface HistoryEntry extends OperationInfo {
  readonly change: 'unpin' | 'overwrite'
  /** The pin before the change. */
  readonly pin: Pin
}

/** An operation with the number of pins that it affected. The counts exclude shards and cluster DAGs. */
export interface OperationSummary extends OperationInfo {
  readonly unpinned: number
  readonly overwritten: number
  /** Up to three distinct names of its pins. A pin without a name has its CID here. */
  readonly names?: readonly string[]
  readonly hasMoreNames?: true
}

export interface HistoryFilter {
  readonly cid?: CidText | undefined
  /** The name that the pin had before the change. */
  readonly name?: string | undefined
  readonly operation?: string | undefined
}

/**
 * The result of a purge on one peer: the number of removed pins whose grace period the purge ended. If `error` is set,
 * the peer may still be protecting the content of those pins from garbage collection.
 */
export interface Purged {
  readonly peer: PeerId
  readonly pins: number
  readonly error: string
}

/** One change in a bulk request. The `pin` field is the same request that `ClusterApi.pin` accepts. */
export type BulkChange =
  | { readonly type: 'pin'; readonly pin: Pin }
  | {
      readonly type: 'unpin'
      readonly cid: CidText
      /** Removes only the caller's request with this ID, such as one version of a name. */
      readonly request?: string | undefined
    }

/** A line of a bulk request. An invalid line is passed on too, so that it gets its result in order. */
export type BulkLine = BulkChange | { readonly type: 'invalid'; readonly cid: string; readonly error: string }

/** Bulk changes (docs/operations/bulk.md), and the history of unpins and overwrites (docs/operations/undo.md). */
export interface HistoryApi {
  /**
   * Applies changes in order, as one operation, and yields one result for each once it is committed. Pins are applied
   * as they arrive. The first unpin, and everything after it, waits until `changes` has ended without an error; with
   * `maxRemovals`, everything does. Nothing is unpinned if any line is invalid or a pin is refused. `command`
   * labels the operation in the history. Throws TOO_MANY_REMOVALS, and errors that affect every change, such as
   * NO_LEADER.
   */
  bulk?(
    changes: AsyncIterable<BulkLine>,
    options?: { readonly command?: string } & BulkOptions & ChangeOptions,
  ): AsyncIterable<readonly RestoredPin[]>
  /** Changes only the given options of the selected pins, as one operation, and yields one result for each pin. */
  editPins?(
    selection: PinSelection,
    edit: PinEdit,
    options?: { readonly isDryRun?: boolean } & ChangeOptions,
  ): AsyncIterable<readonly RestoredPin[]>
  /** Streams the pins that were unpinned or overwritten, newest first. */
  history?(options?: HistoryFilter & AbortOptions): AsyncIterable<readonly HistoryEntry[]>
  /** The newest `limit` operations (100 by default), newest first. `search` is a CID, or a part of a name in any case. */
  operations?(
    options?: { readonly limit?: number; readonly search?: string | undefined } & AbortOptions,
  ): Promise<readonly OperationSummary[]>
  /** Restores the pins that an operation unpinned or overwrote. Removes nothing. Throws OPERATION_NOT_FOUND. */
  undo?(
    operation: string,
    options?: { readonly isDryRun?: boolean; readonly checksContent?: boolean } & ChangeOptions,
  ): AsyncIterable<readonly RestoredPin[]>
  /**
   * Ends the grace period for removed content on every peer. Applies only to `operation` if it is given, and otherwise
   * to all operations. Throws OPERATION_NOT_FOUND.
   */
  purge?(options?: { readonly operation?: string | undefined } & ChangeOptions): Promise<readonly Purged[]>
}
