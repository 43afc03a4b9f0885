import { type CidText, type Pin, TrackerStatus } from '@cluster/interface'
import type { Read } from '@cluster/pinset/import-plan'
import { type RestClient, RestError } from '@cluster/rest-api/client'
import type { PinSource } from './source.ts'

/** Yields the pins of a source for an account, which neither sees the peers nor chooses among them. */
export async function* withoutAllocations(source: PinSource): AsyncGenerator<Read<Pin>> {
  for await (const next of source.pins())
    yield 'value' in next ? { ...next, value: { ...next.value, allocations: [], userAllocations: [] } } : next
}

/**
 * Makes an import request again, once, what has failed for the account. A request that exceeded the quota is still
 * listed, but never retried, so it must not count as unchanged.
 */
export async function hidingFailed(client: RestClient): Promise<RestClient> {
  const failed = new Set<CidText>()
  for await (const { cid } of client.statusAll(TrackerStatus.pinError)) failed.add(cid)
  return {
    ...client,
    async allocation(cid, options) {
      if (failed.delete(cid)) throw new RestError(404, 'the request has failed', 'PIN_NOT_FOUND')
      return client.allocation(cid, options)
    },
  }
}
