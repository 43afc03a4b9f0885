import type { Clock, Timer } from '@cluster/interface'

const TICK_MS = 250
/** If no timer has run for longer than this, the process was not running. */
const GAP_MAX_MS = 1_000

/**
 * Times work from which a rest is derived. The time for which the process was paused, as by SIGSTOP or a suspended
 * machine, does not count: the task would otherwise rest for a multiple of the pause.
 */
export class Stopwatch implements Disposable {
  readonly #clock: Clock
  #ms = 0
  #readAt: number
  #timer: Timer

  constructor(clock: Clock) {
    this.#clock = clock
    this.#readAt = clock.monotonic()
    const tick = () => {
      this.read()
      this.#timer = clock.schedule(TICK_MS, tick)
    }
    this.#timer = clock.schedule(TICK_MS, tick)
  }

  /** Returns the milliseconds of work so far. */
  read(): number {
    const now = this.#clock.monotonic()
    this.#ms += Math.min(now - this.#readAt, GAP_MAX_MS)
    this.#readAt = now
    return this.#ms
  }

  [Symbol.dispose](): void {
    this.#timer.cancel()
  }
}
