import type { ConfigReload, RestoredPin, RestoreOptions } from '@cluster/interface'
import { NDJSON } from '../contract/in-band-error.ts'
import { ROUTES } from '../contract/routes.ts'
import type { CallOptions, Exchange } from './exchange.ts'
import { bulkEntries, historyCalls } from './history-calls.ts'
import { RestError } from './rest-error.ts'
import { queryText } from './to-query.ts'

/** What operators ask for. A Go peer answers 404. */
export interface OperatorCalls {
  /**
   * The bytes of a file with the pinset as it was after one log entry. The last line has a checksum: a file without it is
   * not complete.
   */
  backup(options?: CallOptions): AsyncIterable<Uint8Array>
  /**
   * Makes the pinset what a backup says, and yields each difference. What is not in it stays, unless `removesOthers`.
   * With `maxRemovals` or a replication factor, it fails with 501 on an older release, which would ignore them.
   */
  restore(backup: AsyncIterable<Uint8Array>, options?: RestoreOptions & CallOptions): AsyncIterable<RestoredPin>
  /** Lets the peer read its service.json again. */
  reloadConfig(options?: CallOptions): Promise<ConfigReload>
}

/** A release without the history would ignore the limits of a restore, which came with it. */
async function refuseOlderPeer(exchange: Exchange, options: CallOptions): Promise<void> {
  try {
    for await (const _ of historyCalls(exchange).operations({ ...options, limit: 1 }));
  } catch (err) {
    if (!(err instanceof RestError) || err.status !== 404) throw err
    const why = 'the contacted peer cannot limit the removals or replace the replication factors of a restore'
    throw new RestError(501, `${why}: it is a Go peer or an older release. Upgrade it`, undefined, { cause: err })
  }
}

export const operatorCalls = (exchange: Exchange): OperatorCalls => ({
  backup: (o) => exchange.text('backup', o),
  async *restore(body, o = {}) {
    const { signal, maxRemovals, replicationMin, replicationMax } = o
    if ((maxRemovals ?? replicationMin ?? replicationMax) !== undefined) await refuseOlderPeer(exchange, { signal })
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
  reloadConfig: (o) => exchange.one('reloadConfig', o),
})
