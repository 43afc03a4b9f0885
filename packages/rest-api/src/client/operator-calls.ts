import type { RestoredPin, RestoreOptions } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import { NDJSON } from '../contract/in-band-error.ts'
import type { CallOptions, Exchange } from './exchange.ts'
import type { Iterated, Results } from './results.ts'
import { optionEntries, queryText } from './to-query.ts'

/** Backup, restore and garbage collection. Go peers respond with 404. */
export interface OperatorCalls {
  /**
   * Restores the pinset from a backup, and yields each difference. Pins that are not in the backup are kept, unless
   * `removesOthers` is set.
   */
  restore(backup: AsyncIterable<Uint8Array>, options?: RestoreOptions & CallOptions): Results<RestoredPin>
}

export const operatorCalls = (exchange: Exchange): Iterated<OperatorCalls> => ({
  async *restore(body, o = {}) {
    const { signal } = o
    const route = o.merges ? 'merge' : 'restore'
    const query = queryText(optionEntries(ROUTES[route], o))
    yield* exchange.uploaded(route, { signal, body, headers: { 'content-type': NDJSON }, query })
  },
})
