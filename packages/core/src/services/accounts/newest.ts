import { ifUnchanged, queryRequests, type StoredRequest } from '@cluster/accounts'
import type { AbortOptions } from '@cluster/interface'
import type { AccountDeps } from './deps.ts'
import type { Put } from './plan.ts'

/**
 * A name means its newest pin, but a request that `put` has repeated keeps its creation time. This renews the time if
 * the name has gone to other content since. Returns the request as it is then stored.
 */
export async function makeNewest(
  { store, clock }: AccountDeps,
  put: Put,
  request: StoredRequest,
  options: AbortOptions,
): Promise<StoredRequest> {
  const { account, name } = put.request

  if (name === '') return request
  const [newest = request] = (await queryRequests(store.rows, [account], { name, limit: 1 }, options)).requests
  if (newest.cid === request.cid) return request
  const createdAt = Math.max(Math.round(clock.now()), store.tables.usage(account).latest + 1)
  const renewal: Put = { type: 'put', how: 'restore', request: { ...request, createdAt }, allocations: [] }
  // After a concurrent change the renewal is refused, and that change stands.
  const [outcome] = await store.commitAll([ifUnchanged(request, renewal)], options)
  return outcome?.request ?? request
}
