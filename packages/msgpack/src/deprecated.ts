/**
 * Former names of renamed exports, kept as deprecated aliases because releases before 1.0.0 (format 3) published them.
 */

export {
  /** @deprecated Use `deltaList`. */
  deltaList as alike,
} from './delta-list.ts'
