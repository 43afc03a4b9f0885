/** Deprecated aliases of released names. */

export {
  /** @deprecated Use `yieldToEventLoop`. */
  yieldToEventLoop as nextTurn,
} from './abort.ts'
export {
  /** @deprecated Use `timedOutAfter`. */
  timedOutAfter as noAnswerWithin,
} from './deadline.ts'
