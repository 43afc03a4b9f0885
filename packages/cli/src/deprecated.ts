/** Internals that the first release exported. They remain importable but may change, so avoid them. */

export {
  /** @deprecated Use `closestMatch`. */
  closestMatch as nearest,
} from './closest-match.ts'
export type {
  /** @deprecated Internal API. */
  Grammar,
} from './command-line.ts'
export {
  /** @deprecated Internal API. */
  completionScript,
  /** @deprecated Internal API. */
  SHELLS,
  /** @deprecated Internal API. */
  type Shell,
} from './completion.ts'
export {
  /** @deprecated Use `HelpRequested`. */
  HelpRequested as HelpAsked,
} from './usage-error.ts'
