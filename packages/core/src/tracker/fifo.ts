/**
 * A queue in which each member has a key. Any member can be removed in O(1). The map is read with one iterator: a new
 * one for each `shift` would first have to skip all members that were deleted before.
 */
export class Fifo<K, V> {
  readonly #members = new Map<K, V>()
  #cursor: Iterator<[K, V]> | undefined
  /** The oldest member, if the iterator has already given it. */
  #oldest: [K, V] | undefined

  get size(): number {
    return this.#members.size
  }

  has(key: K): boolean {
    return this.#members.has(key)
  }

  /** Adds at the end. A key that is a member already keeps its place. */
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

  /** The oldest member, which stays in the queue. */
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
