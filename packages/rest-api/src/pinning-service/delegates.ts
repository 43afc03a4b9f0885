import { isLoopback, type MultiaddrText } from '@cluster/interface'

/** The specification does not allow more. */
const DELEGATES_MAX = 20

const PRIVATE =
  /^\/(ip4\/(10|192\.168|172\.(1[6-9]|2\d|3[01])|169\.254|100\.(6[4-9]|[789]\d|1[01]\d|12[0-7]))\.|ip6\/f[cde])/

/** Addresses with a lower number can be reached from more places. */
const distanceOf = (address: MultiaddrText): number => (isLoopback(address) ? 2 : PRIVATE.test(address) ? 1 : 0)

/** The addresses to which content can be sent, without duplicates. Public ones come first. */
export const delegatesAmong = (addresses: readonly MultiaddrText[]): readonly MultiaddrText[] =>
  [...new Set(addresses)].sort((a, b) => distanceOf(a) - distanceOf(b)).slice(0, DELEGATES_MAX)
