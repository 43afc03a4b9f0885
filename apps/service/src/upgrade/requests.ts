import type { PinRequest } from '@cluster/interface'
import type { RestClient } from '@cluster/rest-api/client'

const PAGE = 1_000

/** Yields the requests of all accounts, and the administrators' named pins. */
export async function* allRequests(client: Pick<RestClient, 'requests'>): AsyncGenerator<PinRequest> {
  let cursor: string | undefined
  do {
    const page = await client.requests({ limit: PAGE, cursor })
    yield* page.requests
    cursor = page.next
  } while (cursor !== undefined)
}
