import type {
  HistoryEntry,
  HistoryFilter,
  OperationSummary,
  PinEdit,
  PinSelection,
  Purged,
  RestoredPin,
} from '@cluster/interface'
import { editJson } from '../contract/edit-json.ts'
import type { CallOptions } from './exchange.ts'
import type { RouteCalls } from './route-calls.ts'

/** Methods for the history of unpinned and overwritten pins. Go peers respond with 404. */
export interface HistoryCalls {
  /**
   * Changes only the given options of the selected pins, as one operation. Yields a result for each pin. A pin that fails
   * does not throw, but is yielded with an `error`.
   */
  editPins(
    selection: PinSelection,
    edit: PinEdit,
    options?: { readonly isDryRun?: boolean } & CallOptions,
  ): AsyncIterable<RestoredPin>
  /** The previous versions of unpinned and overwritten pins, newest first. */
  history(options?: HistoryFilter & CallOptions): AsyncIterable<HistoryEntry>
  /**
   * Lists the latest operations that unpinned or overwrote pins, newest first. `limit` defaults to 100. `search` is a CID,
   * or a part of a name in any case.
   */
  operations(
    options?: { readonly limit?: number; readonly search?: string | undefined } & CallOptions,
  ): AsyncIterable<OperationSummary>
  /** Restores the pins that an operation unpinned or overwrote, and yields each step. Never removes a pin. */
  undo(
    operation: string,
    options?: { readonly isDryRun?: boolean; readonly checksContent?: boolean } & CallOptions,
  ): AsyncIterable<RestoredPin>
  /**
   * Allows unpinned content to be garbage collected now, by ending its grace period. Applies to the content that
   * `operation` unpinned, or to all unpinned content if no operation is given. If a peer's result has an `error`, that
   * peer still protects the content.
   */
  purge(options?: { readonly operation?: string | undefined } & CallOptions): Promise<readonly Purged[]>
}

export const historyCalls = (calls: RouteCalls): Pick<HistoryCalls, 'editPins' | 'purge'> => ({
  editPins: (selection, edit, options) => calls.editPins(editJson(selection, edit), options),
  purge: async ({ operation, signal } = {}) => {
    const results = operation === undefined ? calls.purgeAll({ signal }) : calls.purge(operation, { signal })
    const peers: Purged[] = []
    for await (const result of results) peers.push(result)
    return peers
  },
})
