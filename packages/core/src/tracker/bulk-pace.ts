import type { Clock, Timer } from '@cluster/interface'

/** A bulk change commits this many pins at once only if its input arrives faster than the log takes it. */
const BUSY_LOG_CHANGES = 100
/** Also how long the log must be quiet before the pace ends, so it is longer than a commit takes on a busy machine. */
const TURN_MS = 250

/**
 * Slows the pins of bulk changes to one batch per `TURN_MS` while such changes keep the log busy. Both run on one thread,
 * and a client is waiting only for the log.
 */
export class BulkPace {
  readonly #clock: Clock
  readonly #onTurn: () => void
  #timer: Timer | undefined
  #wasLogBusy = false
  #isTurnTaken = false

  constructor(clock: Clock, onTurn: () => void) {
    this.#clock = clock
    this.#onTurn = onTurn
  }

  get mayStart(): boolean {
    return !this.#isTurnTaken
  }

  /** Call this with the number of bulk changes that were applied together. */
  applied(changes: number): void {
    if (changes < BUSY_LOG_CHANGES) return
    this.#wasLogBusy = true
    this.#timer ??= this.#scheduleTurn()
  }

  started(): void {
    this.#isTurnTaken = this.#timer !== undefined
  }

  stop(): void {
    this.#timer?.cancel()
  }

  #scheduleTurn(): Timer {
    return this.#clock.schedule(TURN_MS, () => {
      this.#timer = this.#wasLogBusy ? this.#scheduleTurn() : undefined
      this.#wasLogBusy = false
      this.#isTurnTaken = false
      this.#onTurn()
    })
  }
}
