import type { AbortOptions, Clock, Timer } from '@cluster/interface'
import { unlessAborted } from '@cluster/runtime'

/** Up to this many operations may be queued before writers wait. That is more than fills all concurrent batches. */
export const BACKLOG_MAX = 500
/** A write can cause a pin and an unpin. Waiting for more than that makes the backlog shrink. */
const OPERATIONS_PER_WRITE = 3
/** Well below the time after which a sender gives a destination up, so that a stuck tracker fails no write. */
export const WAIT_MAX_MS = 5_000

interface Wave extends PromiseWithResolvers<void> {
  /** The operations that have yet to end. */
  owed: number
  readonly timer: Timer
}

/**
 * Slows writers down to the pace of the tracker (docs/internals/content.md#backpressure). They wait for their share of its
 * progress, not for the end of a backlog that others may have caused. All go on together, to keep sharing their writes.
 */
export class Throttle {
  readonly #clock: Clock
  readonly #backlog: () => number
  #wave: Wave | undefined

  constructor(clock: Clock, backlog: () => number) {
    this.#clock = clock
    this.#backlog = backlog
  }

  /** Await this before making that number of writes. */
  async admit(writes: number, { signal }: AbortOptions): Promise<void> {
    if (writes === 0 || this.#backlog() <= BACKLOG_MAX) return
    this.#wave ??= {
      ...Promise.withResolvers<void>(),
      owed: 0,
      timer: this.#clock.schedule(WAIT_MAX_MS, () => this.release()),
    }
    this.#wave.owed += OPERATIONS_PER_WRITE * writes
    await unlessAborted(this.#wave.promise, signal)
  }

  /** Call this when an attempt has ended. */
  progressed(): void {
    if (this.#wave !== undefined && (--this.#wave.owed <= 0 || this.#backlog() <= BACKLOG_MAX)) this.release()
  }

  release(): void {
    this.#wave?.timer.cancel()
    this.#wave?.resolve()
    this.#wave = undefined
  }
}
