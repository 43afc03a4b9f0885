/** Former names of renamed exports, kept as deprecated aliases because earlier releases published them. */

export {
  /** @deprecated Use `deltaList`. */
  deltaList as alike,
} from './delta-list.ts'
