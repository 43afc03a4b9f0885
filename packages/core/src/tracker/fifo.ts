/**
 * A keyed FIFO queue with O(1) removal. It reuses one Map iterator, because a new iterator for each `shift` would first
 * have to skip all previously deleted entries.
 */
export class Fifo<K, V> {
  readonly #members = new Map<K, V>()
  #cursor: Iterator<[K, V]> | undefined
  /** The oldest entry, cached here if `#cursor` has already moved past it. */
  #oldest: [K, V] | undefined

  get size(): number {
    return this.#members.size
  }

  has(key: K): boolean {
    return this.#members.has(key)
  }

  /** Appends an entry. A key that is already queued keeps its position. */
  push(key: K, value: V): void {
    this.#members.set(key, value)
  }

  delete(key: K): boolean {
    if (this.#oldest?.[0] === key) this.#oldest = undefined
    return this.#members.delete(key)
  }

  shift(): V | undefined {
    const oldest = this.#next()
    if (oldest === undefined) return undefined
    this.delete(oldest[0])
    return oldest[1]
  }

  /** Returns the oldest value without removing it. */
  peek(): V | undefined {
    return this.#next()?.[1]
  }

  #next(): [K, V] | undefined {
    if (this.#oldest !== undefined || this.#members.size === 0) return this.#oldest
    this.#cursor ??= this.#members.entries()
    let next = this.#cursor.next()
    if (next.done) {
      this.#cursor = this.#members.entries()
      next = this.#cursor.next()
    }
    this.#oldest = next.done ? undefined : next.value
    return this.#oldest
  }

  [Symbol.iterator](): IterableIterator<V> {
    return this.#members.values()
  }
}
