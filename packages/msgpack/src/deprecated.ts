/** Deprecated aliases of released names. */

export {
  /** @deprecated Use `deltaList`. */
  deltaList as alike,
} from './delta-list.ts'
