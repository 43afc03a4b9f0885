/** Former names of renamed exports, kept as deprecated aliases because earlier releases published them. */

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
