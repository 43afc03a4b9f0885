import type { StoredRequest } from '@cluster/accounts'
import { lru } from '@cluster/runtime/lru'
import type { AccountDeps } from '../deps.ts'

/** If a request drops out of `firstSeen`, its age counts from zero again, which only delays its timeout. */
const REMEMBERED_MAX = 50_000

/** When each peer first saw the requests whose `createdAt` is in the future, in monotonic milliseconds. */
const firstSeen = new WeakMap<AccountDeps['store'], ReturnType<typeof lru<number>>>()

/**
 * How long a request has existed at least. After a clock that was ahead, `createdAt` stays in the future, so the age
 * then counts from the first call.
 */
export function ageOf({ store, clock, steadyClock }: AccountDeps, { account, createdAt }: StoredRequest): number {
  const seen = firstSeen.getOrInsertComputed(store, () => lru<number>(REMEMBERED_MAX))
  const key = `${account} ${createdAt}`
  const age = steadyClock.now() - createdAt
  if (age < 0 && !seen.has(key)) seen.set(key, clock.monotonic())
  const since = seen.get(key)
  return since === undefined ? age : Math.max(age, clock.monotonic() - since)
}
