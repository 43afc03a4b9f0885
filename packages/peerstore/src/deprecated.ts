/** Former names that the first release exported. They stay importable, but should not be used. */

export type {
  /** @deprecated Use `ConnectionsDeps`. */
  ConnectionsDeps as ConnectionsParts,
} from './connections.ts'
export {
  /** @deprecated Use `withoutLoopback`. */
  withoutLoopback as fromOutside,
  /** @deprecated Use `withPortMapping`. */
  withPortMapping as throughMapping,
} from './own-addresses.ts'
