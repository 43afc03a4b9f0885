import type { Clock, Logger } from '@cluster/interface'

/** If the clock of the machine jumps ahead by more than this, the clock counts as set to a new time. */
const STEP_MS = 60_000
/** For this time, the new setting is not believed: it may be corrected. */
const DOUBT_MS = 3_600_000

/**
 * The time of the machine. If its clock is set ahead, the new time counts only after an hour. Otherwise a wrong time
 * server could let the pins expire on all peers at once.
 */
export class SteadyClock implements Pick<Clock, 'now'> {
  readonly #clock: Clock
  readonly #logger: Logger
  /** How far the clock of the machine was ahead of the monotonic clock when it was last believed. */
  #offset: number
  #doubtedSince: number | undefined

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock
    this.#logger = logger
    this.#offset = clock.now() - clock.monotonic()
  }

  now(): number {
    const monotonic = this.#clock.monotonic()
    const offset = this.#clock.now() - monotonic
    const aheadMs = offset - this.#offset
    if (aheadMs > STEP_MS && this.#doubtedSince === undefined) {
      this.#doubtedSince = monotonic
      this.#logger.warn('the clock of this machine was set ahead: pins that expire because of that stay for an hour', {
        aheadMs,
      })
    }
    if (aheadMs <= STEP_MS || monotonic >= (this.#doubtedSince ?? monotonic) + DOUBT_MS) {
      this.#offset = offset
      this.#doubtedSince = undefined
    }
    return monotonic + this.#offset
  }
}
