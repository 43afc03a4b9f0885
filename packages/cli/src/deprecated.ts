/** Internals that the first release exported. They stay importable, but should not be used: they may change. */

export {
  /** @deprecated Use `closestMatch`. */
  closestMatch as nearest,
} from './closest-match.ts'
export type {
  /** @deprecated An internal. */
  Grammar,
} from './command-line.ts'
export {
  /** @deprecated An internal. */
  completionScript,
  /** @deprecated An internal. */
  SHELLS,
  /** @deprecated An internal. */
  type Shell,
} from './completion.ts'
export {
  /** @deprecated Use `HelpRequested`. */
  HelpRequested as HelpAsked,
} from './usage-error.ts'
