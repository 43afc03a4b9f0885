import type { PinEdit, PinSelection, Purged, RestoredPin } from '@cluster/interface'
import { editJson } from '@cluster/interface/api'
import type { CallOptions } from './exchange.ts'
import type { Results } from './results.ts'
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
  ): Results<RestoredPin>
  /**
   * Allows unpinned content to be garbage collected now, by ending its grace period. Applies to the content that
   * `operation` unpinned, or to all unpinned content if no operation is given. If a peer's result has an `error`, that
   * peer still protects the content.
   */
  purge(options?: { readonly operation?: string | undefined } & CallOptions): Promise<readonly Purged[]>
}

export const historyCalls = (calls: RouteCalls): HistoryCalls => ({
  editPins: (selection, edit, options) => calls.editPins(editJson(selection, edit), options),
  purge: async ({ operation, signal } = {}) => {
    const results = operation === undefined ? calls.purgeAll({ signal }) : calls.purge(operation, { signal })
    const peers: Purged[] = []
    for await (const result of results) peers.push(result)
    return peers
  },
})
