import type { ConfigReload, GcProgress, RestoredPin, RestoreOptions } from '@cluster/interface'
import { NDJSON } from '../contract/in-band-error.ts'
import { ROUTES } from '../contract/routes.ts'
import { bulkEntries } from './bulk-calls.ts'
import type { CallOptions, Exchange } from './exchange.ts'
import { historyCalls } from './history-calls.ts'
import { RestError } from './rest-error.ts'
import { queryText } from './to-query.ts'

/** Backup, restore, garbage collection and configuration reload. Go peers respond with 404. */
export interface OperatorCalls {
  /**
   * Streams a backup, which is a snapshot of the pinset at one log index. The last line carries a checksum; a file
   * without that line is incomplete.
   */
  backup(options?: CallOptions): AsyncIterable<Uint8Array>
  /**
   * Restores the pinset from a backup, and yields each difference. Pins that are not in the backup are kept, unless
   * `removesOthers` is set. If `maxRemovals` or a replication factor is set, the call fails with 501 on older releases,
   * which would ignore those options.
   */
  restore(backup: AsyncIterable<Uint8Array>, options?: RestoreOptions & CallOptions): AsyncIterable<RestoredPin>
  /** Like `repoGc`, but reports each peer as it starts and finishes. In the last item, `left` is 0. */
  repoGcWithProgress(options?: CallOptions): AsyncIterable<GcProgress>
  /** Makes the peer reload its service.json. */
  reloadConfig(options?: CallOptions): Promise<ConfigReload>
}

/**
 * Throws if the peer is too old to support `maxRemovals` and the replication factors in a restore, and would ignore
 * them. Those options were introduced in the same release as the history routes, so such a peer responds to a history
 * request with 404.
 */
async function rejectOlderPeer(exchange: Exchange, options: CallOptions): Promise<void> {
  try {
    for await (const _ of historyCalls(exchange).operations({ ...options, limit: 1 }));
  } catch (err) {
    if (!(err instanceof RestError) || err.status !== 404) throw err
    const why = 'the contacted peer cannot limit removals or override replication factors in a restore'
    throw new RestError(501, `${why}: it is a Go peer or an older release. Upgrade it`, undefined, { cause: err })
  }
}

export const operatorCalls = (exchange: Exchange): OperatorCalls => ({
  backup: (o) => exchange.text('backup', o),
  async *restore(body, o = {}) {
    const { signal, maxRemovals, replicationMin, replicationMax } = o
    if ((maxRemovals ?? replicationMin ?? replicationMax) !== undefined) await rejectOlderPeer(exchange, { signal })
    yield* exchange.uploaded('restore', ROUTES.restore.answer.codec, {
      signal,
      body,
      headers: { 'content-type': NDJSON },
      query: queryText([
        ...bulkEntries(o),
        ['remove', o.removesOthers || undefined],
        ['replication-min', replicationMin],
        ['replication-max', replicationMax],
      ]),
    })
  },
  repoGcWithProgress: ({ signal } = {}) =>
    exchange.stream('repoGcWithProgress', ROUTES.repoGcWithProgress.answer.codec, { signal }),
  reloadConfig: (o) => exchange.one('reloadConfig', o),
})
