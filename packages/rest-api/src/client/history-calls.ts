import type { HistoryEntry, HistoryFilter, OperationSummary, Purged, RestoredPin } from '@cluster/interface'
import { ROUTES } from '../contract/routes.ts'
import type { CallOptions, Exchange } from './exchange.ts'
import { queryText } from './to-query.ts'

/** Methods for the history of unpinned and overwritten pins. Go peers and older releases respond with 404. */
export interface HistoryCalls {
  /** The previous versions of unpinned and overwritten pins, newest first. */
  history(options?: HistoryFilter & CallOptions): AsyncIterable<HistoryEntry>
  /** Lists the latest operations that unpinned or overwrote pins, newest first. `limit` defaults to 100. */
  operations(options?: { readonly limit?: number } & CallOptions): AsyncIterable<OperationSummary>
  /** Restores the pins that an operation unpinned or overwrote, and yields each step. Never removes a pin. */
  undo(operation: string, options?: { readonly isDryRun?: boolean } & CallOptions): AsyncIterable<RestoredPin>
  /**
   * Allows unpinned content to be garbage collected now, by ending its grace period. Applies to the content that
   * `operation` unpinned, or to all unpinned content if no operation is given. If a peer's result has an `error`, that
   * peer still protects the content.
   */
  purge(options?: { readonly operation?: string | undefined } & CallOptions): Promise<readonly Purged[]>
}

export const historyCalls = (exchange: Exchange): HistoryCalls => ({
  history: ({ cid, operation, signal } = {}) =>
    exchange.stream('history', ROUTES.history.answer.codec, {
      signal,
      query: queryText([
        ['cid', cid],
        ['operation', operation],
      ]),
    }),
  operations: ({ limit, signal } = {}) =>
    exchange.stream('operations', ROUTES.operations.answer.codec, { signal, query: queryText([['limit', limit]]) }),
  undo: (operation, { isDryRun, signal } = {}) =>
    exchange.stream('undo', ROUTES.undo.answer.codec, {
      signal,
      params: { operation },
      query: queryText([['dry-run', isDryRun || undefined]]),
    }),
  purge: async ({ operation, signal } = {}) => {
    const { codec } = ROUTES.purge.answer
    const results =
      operation === undefined
        ? exchange.stream('purgeAll', codec, { signal })
        : exchange.stream('purge', codec, { signal, params: { operation } })
    const peers: Purged[] = []
    for await (const result of results) peers.push(result)
    return peers
  },
})
