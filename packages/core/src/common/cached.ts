import type { Clock } from '@cluster/interface'

/** Caches the result of an expensive call for `ttlMs`. Concurrent callers share one call. */
export class Cached<T> {
  readonly #clock: Clock
  readonly #ttlMs: number
  readonly #load: () => Promise<T>
  #result: Promise<T> | undefined
  #freshUntil = Number.NEGATIVE_INFINITY

  constructor(clock: Clock, ttlMs: number, load: () => Promise<T>) {
    this.#clock = clock
    this.#ttlMs = ttlMs
    this.#load = load
  }

  get(): Promise<T> {
    if (this.#result === undefined || this.#clock.monotonic() >= this.#freshUntil) {
      // Callers share this call until it settles.
      this.#freshUntil = Number.POSITIVE_INFINITY
      this.#result = this.#load()
      this.#result.then(
        () => {
          this.#freshUntil = this.#clock.monotonic() + this.#ttlMs
        },
        () => {
          this.#result = undefined
        },
      )
    }
    return this.#result
  }
}
