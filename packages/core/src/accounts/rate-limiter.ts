import { type Clock, ClusterError } from '@cluster/interface'

/** An ordinary command makes a few requests in a row, so even a low rate allows this many at once. */
const BURST_MIN = 10

/** A token bucket for each account, which holds one second's worth of requests. */
export class RateLimiter {
  readonly #clock: Pick<Clock, 'monotonic'>
  readonly #buckets = new Map<string, { readonly left: number; readonly at: number }>()

  constructor(clock: Pick<Clock, 'monotonic'>) {
    this.#clock = clock
  }

  /** Throws RATE_LIMITED. A refused request does not count. */
  take(account: string, perSecond: number | undefined): void {
    if (perSecond === undefined) return void this.#buckets.delete(account)
    const now = this.#clock.monotonic()
    const burst = Math.max(perSecond, BURST_MIN)
    const { left, at } = this.#buckets.get(account) ?? { left: burst, at: now }
    const available = Math.min(burst, left + ((now - at) * perSecond) / 1_000)
    if (available < 1)
      throw new ClusterError('RATE_LIMITED', {
        limit: perSecond,
        retryAfterMs: Math.ceil(((1 - available) * 1_000) / perSecond),
      })
    this.#buckets.set(account, { left: available - 1, at: now })
  }
}
