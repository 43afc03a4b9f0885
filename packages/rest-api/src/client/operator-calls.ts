import type { GcProgress, RestoredPin, RestoreOptions } from '@cluster/interface'
import { NDJSON } from '../contract/in-band-error.ts'
import { ROUTES } from '../contract/routes.ts'
import type { CallOptions, Exchange } from './exchange.ts'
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
   * `removesOthers` is set.
   */
  restore(backup: AsyncIterable<Uint8Array>, options?: RestoreOptions & CallOptions): AsyncIterable<RestoredPin>
  /** Like `repoGc`, but reports each peer as it starts and finishes. In the last item, `left` is 0. */
  repoGcWithProgress(options?: CallOptions): AsyncIterable<GcProgress>
}

export const operatorCalls = (exchange: Exchange): Pick<OperatorCalls, 'restore'> => ({
  async *restore(body, o = {}) {
    const { signal } = o
    const route = o.merges ? 'merge' : 'restore'
    const query = queryText(optionEntries(ROUTES[route], o))
    yield* exchange.uploaded(route, { signal, body, headers: { 'content-type': NDJSON }, query })
  },
})
