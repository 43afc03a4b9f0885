import type { Clock } from '@cluster/interface'

/** The last answer to a costly question. It is asked again when the answer is older than `freshMs`. Callers share it. */
export class Recent<T> {
  readonly #clock: Clock
  readonly #freshMs: number
  readonly #ask: () => Promise<T>
  #answer: Promise<T> | undefined
  #freshUntil = Number.NEGATIVE_INFINITY

  constructor(clock: Clock, freshMs: number, ask: () => Promise<T>) {
    this.#clock = clock
    this.#freshMs = freshMs
    this.#ask = ask
  }

  get(): Promise<T> {
    if (this.#answer === undefined || this.#clock.monotonic() >= this.#freshUntil) {
      // Until this call has ended, all callers share it.
      this.#freshUntil = Number.POSITIVE_INFINITY
      this.#answer = this.#ask()
      this.#answer.then(
        () => {
          this.#freshUntil = this.#clock.monotonic() + this.#freshMs
        },
        () => {
          this.#answer = undefined
        },
      )
    }
    return this.#answer
  }
}
