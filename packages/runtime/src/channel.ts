/** A bounded queue between two tasks. A slow reader applies backpressure to the writer. */
export class Channel<T> implements AsyncIterable<T> {
  readonly #capacity: number
  readonly #weightOf: (value: T) => number
  readonly #values: T[] = []
  #weight = 0
  #taken = 0
  #closed = false
  #failure: unknown
  #readable = () => {}
  #writable = () => {}

  /**
   * `capacity` limits the total weight of the buffered values, as measured by `weightOf`. A single value is accepted
   * even if its weight exceeds `capacity`.
   */
  constructor(capacity: number, weightOf: (value: T) => number = () => 1) {
    this.#capacity = capacity
    this.#weightOf = weightOf
  }

  /** The number of values that the reader has consumed. */
  get taken(): number {
    return this.#taken
  }

  /** Resolves when there is room for the next value. Supports a single writer. After `close`, values are dropped. */
  async push(value: T): Promise<void> {
    if (this.#closed) return
    this.#values.push(value)
    this.#weight += this.#weightOf(value)
    this.#readable()
    while (this.#weight >= this.#capacity && !this.#closed) {
      await new Promise<void>((resolve) => {
        this.#writable = resolve
      })
    }
  }

  /**
   * Closes the channel. The reader still gets the buffered values. After those, its iteration ends, or throws `failure`
   * if one is given.
   */
  close(failure?: unknown): void {
    if (this.#closed) return
    this.#closed = true
    this.#failure = failure
    this.#readable()
    this.#writable()
  }

  async *[Symbol.asyncIterator](): AsyncIterator<T> {
    try {
      for (;;) {
        const value = this.#values.shift()
        if (value !== undefined) {
          this.#weight -= this.#weightOf(value)
          this.#taken++
          this.#writable()
          yield value
        } else if (this.#closed) {
          if (this.#failure !== undefined) throw this.#failure
          return
        } else {
          await new Promise<void>((resolve) => {
            this.#readable = resolve
          })
        }
      }
    } finally {
      this.close()
    }
  }
}
