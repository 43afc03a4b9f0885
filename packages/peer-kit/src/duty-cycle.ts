/** The fraction of time that a peer may spend on each recurring scan of its pins. */
export const DUTY_CYCLE = 1 / 20
/** The longest rest after a single slow scan. */
const FIRST_REST_MAX_MS = 60_000

/**
 * Keeps a recurring scan to `DUTY_CYCLE`. A long rest takes two slow scans in a row, because one may only have waited
 * for a disk or a peer that hung. After an hour of that, the peer would otherwise repair nothing for most of a day.
 */
export class DutyCycle {
  #lastTookMs = 0

  /** Records a scan, as a `Stopwatch` has timed it, and returns how long to rest before the next one, in milliseconds. */
  restAfter(tookMs: number): number {
    const limitMs = Math.max(FIRST_REST_MAX_MS, this.#lastTookMs / DUTY_CYCLE)
    this.#lastTookMs = tookMs
    return Math.min(tookMs / DUTY_CYCLE, limitMs)
  }
}
