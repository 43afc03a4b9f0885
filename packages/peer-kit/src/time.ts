import { type Clock, isUnsetTime, nanosOf, type UnixNanos } from '@cluster/interface'

export const now = (clock: Pick<Clock, 'now'>): UnixNanos => nanosOf(clock.now())
export const isPast = (at: UnixNanos | undefined, clock: Pick<Clock, 'now'>): boolean =>
  !isUnsetTime(at) && at <= now(clock)

/** A system clock that moves by more than this, relative to the monotonic clock, has jumped. */
export const CLOCK_STEP_MS = 60_000

/** Whether a time that should have passed is still to come, so that one of two clocks was wrong. */
export const isAhead = (unixMs: number, clock: Pick<Clock, 'now'>): boolean => unixMs > clock.now() + CLOCK_STEP_MS

/**
 * Dates the entries of a log, which `scan` lists oldest first, and which must be passed in that order. An entry from the
 * future is at least as old as the next one that is not, and so does not keep all later ones from being dropped.
 */
export function plausibleTimes<T extends { readonly index: number }>(
  clock: Pick<Clock, 'now'>,
  timeOf: (entry: NoInfer<T>) => number,
  scan: () => AsyncIterable<readonly T[]>,
): (entry: T) => Promise<number> {
  let next = { index: -1, time: Infinity }
  const nextAfter = async ({ index }: T) => {
    for await (const chunk of scan()) {
      const found = chunk.find((each) => each.index > index && !isAhead(timeOf(each), clock))
      if (found !== undefined) return { index: found.index, time: timeOf(found) }
    }
    return { index: Infinity, time: Infinity }
  }
  return async (entry) => {
    if (!isAhead(timeOf(entry), clock)) return timeOf(entry)
    if (next.index < entry.index) next = await nextAfter(entry)
    return next.time
  }
}
