/**
 * Former names of renamed exports, kept as deprecated aliases because releases before 1.0.0 (format 3) published them.
 */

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
