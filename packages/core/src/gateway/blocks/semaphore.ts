/** Limits the number of concurrent calls. Further calls wait in order, and the caller limits how many. */
export class Semaphore {
  readonly #waiting: (() => void)[] = []
  #free: number

  constructor(limit: number) {
    this.#free = limit
  }

  async run<T>(call: () => Promise<T>): Promise<T> {
    if (this.#free-- <= 0) await new Promise<void>((admit) => this.#waiting.push(admit))
    try {
      return await call()
    } finally {
      this.#free++
      this.#waiting.shift()?.()
    }
  }
}
