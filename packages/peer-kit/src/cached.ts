import type { Clock } from '@cluster/interface'
import { Stopwatch } from '@cluster/runtime'

/** A time to live, given how long the call took. */
type Ttl = number | ((tookMs: number) => number)

/** For a call whose cost grows with the data: it then takes at most 1% of the time. */
export const costlyTtl =
  (minMs: number): Ttl =>
  (tookMs) =>
    Math.max(minMs, 100 * tookMs)

/** Caches the result of an expensive call for `ttlMs`. Concurrent callers share one call. */
export class Cached<T> {
  readonly #clock: Clock
  readonly #ttlMs: Ttl
  readonly #load: () => Promise<T>
  #result: Promise<T> | undefined
  #freshUntil = Number.NEGATIVE_INFINITY

  constructor(clock: Clock, ttlMs: Ttl, load: () => Promise<T>) {
    this.#clock = clock
    this.#ttlMs = ttlMs
    this.#load = load
  }

  get(): Promise<T> {
    if (this.#result === undefined || this.#clock.monotonic() >= this.#freshUntil) {
      // Callers share this call until it settles.
      this.#freshUntil = Number.POSITIVE_INFINITY
      this.#result = this.#loadFresh()
      this.#result.catch(() => {
        this.#result = undefined
      })
    }
    return this.#result
  }

  async #loadFresh(): Promise<T> {
    using work = new Stopwatch(this.#clock)
    const value = await this.#load()
    const ttlMs = typeof this.#ttlMs === 'number' ? this.#ttlMs : this.#ttlMs(work.read())
    this.#freshUntil = this.#clock.monotonic() + ttlMs
    return value
  }
}
