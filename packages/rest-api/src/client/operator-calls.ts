import type { GcProgress, RestoredPin, RestoreOptions } from '@cluster/interface'
import { NDJSON } from '../contract/in-band-error.ts'
import { ROUTES } from '../contract/routes.ts'
import type { CallOptions, Exchange } from './exchange.ts'
import { RestError } from './rest-error.ts'
import type { RouteCalls } from './route-calls.ts'
import { optionEntries, queryText } from './to-query.ts'

/** Backup, restore and garbage collection. Go peers respond with 404. */
export interface OperatorCalls {
  /**
   * Streams a backup, which is a snapshot of the pinset at one log index. The last line carries a checksum; a file
   * without that line is incomplete.
   */
  backup(options?: CallOptions): AsyncIterable<Uint8Array>
  /**
   * Restores the pinset from a backup, and yields each difference. Pins that are not in the backup are kept, unless
   * `removesOthers` is set. If `maxRemovals` or a replication factor is set, the call fails with 501 on releases before
   * 1.0.0 (format 3), which would ignore those options. With `merges`, it fails with 404 on a peer that cannot merge.
   */
  restore(backup: AsyncIterable<Uint8Array>, options?: RestoreOptions & CallOptions): AsyncIterable<RestoredPin>
  /** Like `repoGc`, but reports each peer as it starts and finishes. In the last item, `left` is 0. */
  repoGcWithProgress(options?: CallOptions): AsyncIterable<GcProgress>
}

/**
 * Throws if the peer is too old to support `maxRemovals` and the replication factors in a restore, and would ignore
 * them. Those options were introduced in the same release as the history routes, so such a peer responds to a history
 * request with 404.
 */
async function rejectOlderPeer(calls: RouteCalls, options: CallOptions): Promise<void> {
  try {
    for await (const _ of calls.operations({ ...options, limit: 1 }));
  } catch (err) {
    if (!(err instanceof RestError) || err.status !== 404) throw err
    const why = 'the contacted peer cannot limit removals or override replication factors in a restore'
    throw new RestError(501, `${why}: it is a Go peer or an older release. Upgrade it`, undefined, { cause: err })
  }
}

export const operatorCalls = (exchange: Exchange, calls: RouteCalls): Pick<OperatorCalls, 'restore'> => ({
  async *restore(body, o = {}) {
    const { signal, maxRemovals, replicationMin, replicationMax } = o
    if ((maxRemovals ?? replicationMin ?? replicationMax) !== undefined) await rejectOlderPeer(calls, { signal })
    const route = o.merges ? 'merge' : 'restore'
    const query = queryText(optionEntries(ROUTES[route], o))
    yield* exchange.uploaded(route, { signal, body, headers: { 'content-type': NDJSON }, query })
  },
})
