import type {
  BulkChange,
  BulkOptions,
  HistoryEntry,
  HistoryFilter,
  OperationSummary,
  Purged,
  RestoredPin,
} from '@cluster/interface'
import { encodeBulkChange, encodeBulkEnd } from '../contract/history-json.ts'
import { NDJSON } from '../contract/in-band-error.ts'
import { ROUTES } from '../contract/routes.ts'
import { coalesced } from './coalesce.ts'
import type { CallOptions, Exchange } from './exchange.ts'
import { type Entry, queryText } from './to-query.ts'

type Changes = Iterable<BulkChange> | AsyncIterable<BulkChange>

/**
 * Methods for bulk changes, and for the history of unpinned and overwritten pins. Go peers and older releases respond
 * with 404.
 */
export interface HistoryCalls {
  /**
   * Pins and unpins many CIDs as one operation, and yields the result of each change. Nothing is applied unless the
   * `changes` iterable ends without an error and every change is valid. All pinning is done first; if any of it fails,
   * nothing is unpinned. A failed change does not throw, but is yielded with an `error`. `command` is the operation's
   * label in the history.
   */
  bulk(
    changes: Changes,
    options?: { readonly command?: string } & BulkOptions & CallOptions,
  ): AsyncIterable<RestoredPin>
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

export const bulkEntries = ({ isDryRun, purges, maxRemovals }: BulkOptions): readonly Entry[] => [
  ['dry-run', isDryRun || undefined],
  ['purge', purges || undefined],
  ['max-removals', maxRemovals],
]

async function* bulkLines(changes: Changes): AsyncGenerator<Uint8Array> {
  const encoder = new TextEncoder()
  let count = 0
  for await (const change of changes) {
    yield encoder.encode(`${encodeBulkChange(change)}\n`)
    count++
  }
  yield encoder.encode(`${encodeBulkEnd(count)}\n`)
}

export const historyCalls = (exchange: Exchange): HistoryCalls => ({
  bulk: (changes, o = {}) =>
    exchange.uploaded('bulk', ROUTES.bulk.answer.codec, {
      signal: o.signal,
      body: coalesced(bulkLines(changes)),
      headers: { 'content-type': NDJSON },
      query: queryText([['command', o.command], ...bulkEntries(o)]),
    }),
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
