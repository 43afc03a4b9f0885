import type { Level, StateStores } from './stores.ts'

/** Reference-counts the readers of a store. A replaced store is deleted when its last reader is done. */
export class StoreUse {
  readonly level: Level
  #readers = 0
  #unused: (() => void) | undefined
  #removed: Promise<void> | undefined

  constructor(level: Level) {
    this.level = level
  }

  acquire(): () => void {
    this.#readers++
    let released = false
    return () => {
      if (released) return
      released = true
      this.#readers--
      this.#check()
    }
  }

  whenUnused(run: () => void): void {
    this.#unused = run
    this.#check()
  }

  /** Closes and deletes the store. Calling this again has no further effect. */
  remove(stores: StateStores): Promise<void> {
    this.#removed ??= stores.retire(this.level)
    return this.#removed
  }

  #check(): void {
    if (this.#readers > 0 || this.#unused === undefined) return
    this.#unused()
    this.#unused = undefined
  }
}
