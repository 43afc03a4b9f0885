import type { PinRequest, RequestQuery } from '@cluster/interface'
import type { RestClient } from '@cluster/rest-api/client'
import { requireAccounts } from './unknown-route.ts'

const PAGE_MAX = 1_000

/**
 * Yields the matching requests, and holds one page at a time. `query.limit` applies to all pages together. If it ends
 * the listing early, `onMore` gets the cursor of the rest.
 */
export async function* allRequests(
  client: Pick<RestClient, 'requests'>,
  query: RequestQuery,
  onMore?: (cursor: string) => void,
): AsyncGenerator<PinRequest> {
  let { cursor, limit: left = Number.POSITIVE_INFINITY } = query
  do {
    const page = await requireAccounts(client.requests({ ...query, cursor, limit: Math.min(left, PAGE_MAX) }))
    yield* page.requests
    left -= page.requests.length
    cursor = page.next
  } while (cursor !== undefined && left > 0)
  if (cursor !== undefined) onMore?.(cursor)
}
