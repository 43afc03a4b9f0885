import type { Logger } from '@cluster/interface'

/** Listeners to the store. One that throws does not affect the store or the others. */
export class Listeners<T> {
  readonly #logger: Logger
  readonly #all = new Set<(value: T) => void>()

  constructor(logger: Logger) {
    this.#logger = logger
  }

  /** Returns a function that removes the listener. */
  add(listener: (value: T) => void): () => void {
    this.#all.add(listener)
    return () => void this.#all.delete(listener)
  }

  notify(value: T): void {
    for (const listener of this.#all) {
      try {
        listener(value)
      } catch (err) {
        this.#logger.error('a pin state listener failed', { err })
      }
    }
  }
}
