/** Deprecated aliases of released names. */

export type {
  /** @deprecated Use `ConnectionsDeps`. */
  ConnectionsDeps as ConnectionsParts,
} from './connections.ts'
export {
  /** @deprecated Use `observedAddresses`. */
  observedAddresses as seenAt,
  /** @deprecated Use `withoutLoopback`. */
  withoutLoopback as fromOutside,
  /** @deprecated Use `withPortMapping`. */
  withPortMapping as throughMapping,
} from './own-addresses.ts'
