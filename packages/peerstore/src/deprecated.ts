/** Former names that the first release exported. They stay importable, but should not be used. */

export type {
  /** @deprecated Use `ConnectionsParts`. */
  ConnectionsParts as ConnectionsDeps,
} from './connections.ts'
