import { ifSameVersions, ifUnchanged, type StoredRequest } from '@cluster/accounts'
import { currentPins } from '@cluster/accounts/versions'
import type { AbortOptions } from '@cluster/interface'
import { holdersOf } from '@cluster/peer-kit'
import type { AccountDeps } from './deps.ts'
import type { Put } from './plan.ts'

/** All later requests count on from this one, so it must leave them room. This is in the year 2255. */
const PLACE_MAX = 9_000_000_000_000

/**
 * A name means its newest pin, but a request that `put` has repeated keeps its creation time. This renews the time if
 * the name has gone to other content since. Returns the request as it is then stored.
 */
export async function makeNewest(
  deps: AccountDeps,
  put: Put,
  request: StoredRequest,
  options: AbortOptions,
): Promise<StoredRequest> {
  const { store, clock } = deps
  const { account, name, keep } = put.request
  if (name === '') return request
  const [newest] = currentPins(await holdersOf(deps, account, name, options))
  if (newest === undefined || newest.cid === request.cid) return request
  // The log orders the versions of a name, so that one was set after this one.
  if (keep !== undefined && store.tables.named(account, name).versions[0] !== request.createdAt) return request
  const now = Math.round(clock.now())
  const createdAt = Math.max(now, Math.min(newest.addedAt, PLACE_MAX), store.tables.usage(account).latest + 1)
  const renewal: Put = { type: 'put', how: 'restore', request: { ...request, createdAt }, allocations: [] }
  const seen = { account, name, versions: store.tables.named(account, name).versions }
  // After a concurrent change the renewal is refused, and that change stands.
  const commands =
    keep === undefined
      ? [ifUnchanged(request, renewal)]
      : // `restore` suspends `keep` until the version is written again.
        [renewal, { ...renewal, how: 'update' } as const].map((each) =>
          ifSameVersions(seen, ifUnchanged(request, each)),
        )
  return (await store.commitAll(commands, options)).at(-1)?.request ?? request
}
