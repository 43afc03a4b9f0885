import { type AbortOptions, type Clock, ClusterError } from '@cluster/interface'
import { pause } from '@cluster/runtime'

/** An ordinary command makes a few requests in a row, so even a low rate allows this many at once. */
const BURST_MIN = 10
const WAIT_MAX_MS = 5_000
/** Each waiting request holds a connection, so an account can have only this many. */
const WAITING_MAX = 64

interface Bucket {
  /** The requests that are allowed at the time `at`. It is negative while requests are waiting. */
  left: number
  at: number
}

/** A token bucket for each account, which holds one second's worth of requests. A refused request does not count. */
export class RateLimiter {
  readonly #clock: Clock
  readonly #buckets = new Map<string, Bucket>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /**
   * Delays a request until the rate allows it, because clients such as Kubo fetch page after page and never retry.
   * Throws RATE_LIMITED at once if the wait would be too long.
   */
  async wait(account: string, perSecond: number | undefined, { signal }: AbortOptions = {}): Promise<void> {
    const delayMs = this.#reserve(account, perSecond)
    if (delayMs === 0) return
    try {
      await pause(this.#clock, delayMs, signal)
    } catch (err) {
      const bucket = this.#buckets.get(account)
      if (bucket !== undefined) bucket.left++
      throw err
    }
  }

  /** Counts a request, and returns how many milliseconds it must wait. */
  #reserve(account: string, perSecond: number | undefined): number {
    if (perSecond === undefined) {
      this.#buckets.delete(account)
      return 0
    }
    const now = this.#clock.monotonic()
    const burst = Math.max(perSecond, BURST_MIN)
    const before = this.#buckets.get(account) ?? { left: burst, at: now }
    const left = Math.min(burst, before.left + ((now - before.at) * perSecond) / 1_000) - 1
    const delayMs = Math.max(0, Math.ceil((-left * 1_000) / perSecond))
    if (delayMs > WAIT_MAX_MS || -left > WAITING_MAX)
      throw new ClusterError('RATE_LIMITED', { limit: perSecond, retryAfterMs: delayMs })
    this.#buckets.set(account, { left, at: now })
    return delayMs
  }
}
