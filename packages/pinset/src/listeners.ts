import type { Logger, StateChange, StateListener } from '@cluster/interface'

export class StateListeners {
  readonly #logger: Logger
  readonly #all = new Set<StateListener>()

  constructor(logger: Logger) {
    this.#logger = logger
  }

  /** Returns a function that removes the listener. */
  add(listener: StateListener): () => void {
    this.#all.add(listener)
    return () => void this.#all.delete(listener)
  }

  notify(changes: readonly StateChange[]): void {
    if (changes.length === 0) return
    for (const listener of this.#all) {
      try {
        listener(changes)
      } catch (err) {
        this.#logger.error('a pin state listener failed', { err })
      }
    }
  }
}
