const KEPT_SHARE = 0.95

/** A map that evicts its least recently used entries once their total weight exceeds a limit. */
export class Lru<V> {
  readonly #entries = new Map<string, V>()
  readonly #weightMax: number
  readonly #weightOf: (value: V) => number
  #weight = 0

  constructor(weightMax: number, weightOf: (value: V) => number = () => 1) {
    this.#weightMax = weightMax
    this.#weightOf = weightOf
  }

  get(key: string): V | undefined {
    const value = this.#entries.get(key)
    if (value === undefined) return undefined
    this.#entries.delete(key)
    this.#entries.set(key, value)
    return value
  }

  set(key: string, value: V): void {
    this.delete(key)
    this.#entries.set(key, value)
    this.#weight += this.#weightOf(value)
    if (this.#weight <= this.#weightMax) return
    // Evict several entries at once, since each new iterator has to skip those that were deleted before.
    for (const oldest of this.#entries.keys()) {
      this.delete(oldest)
      if (this.#weight <= this.#weightMax * KEPT_SHARE) return
    }
  }

  delete(key: string): void {
    const value = this.#entries.get(key)
    if (value === undefined) return
    this.#entries.delete(key)
    this.#weight -= this.#weightOf(value)
  }

  clear(): void {
    this.#entries.clear()
    this.#weight = 0
  }
}
