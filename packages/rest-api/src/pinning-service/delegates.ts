import { isLoopback, type MultiaddrText, type RequestApi } from '@cluster/interface'

/** Maximum number of delegate addresses per pin, as set by the Pinning Services API specification. */
const DELEGATES_MAX = 20

const PRIVATE =
  /^\/(ip4\/(10|192\.168|172\.(1[6-9]|2\d|3[01])|169\.254|100\.(6[4-9]|[789]\d|1[01]\d|12[0-7]))\.|ip6\/f[cde])/

/** Ranks an address by reachability: public (0), private (1), loopback (2). */
const distanceOf = (address: MultiaddrText): number => (isLoopback(address) ? 2 : PRIVATE.test(address) ? 1 : 0)

/** The deduplicated addresses that clients can send content to, public ones first. */
export const delegatesAmong = (addresses: readonly MultiaddrText[]): readonly MultiaddrText[] =>
  [...new Set(addresses)].sort((a, b) => distanceOf(a) - distanceOf(b)).slice(0, DELEGATES_MAX)

/** The delegates of all requests of an account. Each node gets its best address listed before any gets a second. */
export function accountDelegates(requests: Pick<RequestApi, 'delegates'>): readonly MultiaddrText[] {
  const ranked = requests
    .delegates(DELEGATES_MAX)
    .flatMap((addresses) => delegatesAmong(addresses).map((address, rank) => ({ address, rank })))
  const best = ranked.sort((a, b) => a.rank - b.rank).slice(0, DELEGATES_MAX)
  return delegatesAmong(best.map(({ address }) => address))
}
