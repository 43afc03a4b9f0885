import type { AbortOptions, Clock } from '@cluster/interface'
import { pause } from '@cluster/runtime'

/** How far reads may get ahead of the limit. Without it, each small block would need a timer. */
const BURST_MS = 100
/** A wait is split, so that a reloaded limit applies to it. */
const WAIT_MAX_MS = 1_000
/** The share of the limit that scrubs always get. Otherwise a busy peer would never find its lost blocks. */
const SCRUB_SHARE_MIN = 1 / 4

/** The bytes per second that checks may read. All checks count against it, but only scrubs wait for it. */
export class DiskBudget {
  readonly #clock: Clock
  readonly #bytesPerSecond: () => number
  /** The bytes that were read ahead of the limit, as of `#aheadAt` in monotonic milliseconds. */
  #ahead = 0
  #aheadAt = 0
  /** The bytes of other checks for which no scrub has waited yet, up to a second's worth. */
  #owed = 0

  constructor(clock: Clock, bytesPerSecond: () => number) {
    this.#clock = clock
    this.#bytesPerSecond = bytesPerSecond
  }

  /** Counts the bytes of a foreground check. */
  charge(bytes: number): void {
    this.#owed = Math.min(this.#owed + bytes, this.#bytesPerSecond())
  }

  /** Waits until the limit allows for the bytes that a scrub has just read. */
  async pace(bytes: number, { signal }: AbortOptions): Promise<void> {
    const repaid = Math.min(this.#owed, bytes / SCRUB_SHARE_MIN - bytes)
    this.#owed -= repaid
    for (let more = bytes + repaid; ; more = 0) {
      const bytesPerMs = this.#bytesPerSecond() / 1_000
      const now = this.#clock.monotonic()
      this.#ahead = Math.max(0, this.#ahead - (now - this.#aheadAt) * bytesPerMs) + more
      this.#aheadAt = now
      const waitMs = this.#ahead / bytesPerMs
      if (waitMs <= BURST_MS) return
      await pause(this.#clock, Math.min(waitMs, WAIT_MAX_MS), signal)
    }
  }
}
