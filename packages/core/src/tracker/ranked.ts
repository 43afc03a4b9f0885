interface Entry<K, V> {
  readonly key: K
  readonly value: V
  readonly rank: number
}

/**
 * Deletion is lazy: a deleted entry stays in the heaps until it reaches the top. The heaps are rebuilt once the deleted
 * entries outnumber the live ones by more than this.
 */
const STALE_MAX = 1_000

/** A keyed double-ended priority queue. It removes the entry with the lowest or highest rank in O(log n). */
export class Ranked<K, V> {
  readonly #members = new Map<K, Entry<K, V>>()
  readonly #lowest = new Heap<Entry<K, V>>(1)
  readonly #highest = new Heap<Entry<K, V>>(-1)

  get size(): number {
    return this.#members.size
  }

  has(key: K): boolean {
    return this.#members.has(key)
  }

  /** Inserts an entry, replacing any entry with the same key. */
  push(key: K, value: V, rank: number): void {
    this.delete(key)
    const entry = { key, value, rank }
    this.#members.set(key, entry)
    this.#lowest.push(entry)
    this.#highest.push(entry)
  }

  delete(key: K): boolean {
    if (!this.#members.delete(key)) return false
    const { size } = this.#members
    if (size === 0 || Math.max(this.#lowest.size, this.#highest.size) > 2 * size + STALE_MAX) {
      this.#lowest.reset(this.#members.values())
      this.#highest.reset(this.#members.values())
    }
    return true
  }

  peek(end: End): V | undefined {
    return this.#top(end)?.value
  }

  take(end: End): V | undefined {
    const entry = this.#top(end)
    if (entry !== undefined) this.delete(entry.key)
    return entry?.value
  }

  /** The number of entries with a lower rank than `key`. This takes O(n), and is used only for `pin explain`. */
  positionOf(key: K): number | undefined {
    const entry = this.#members.get(key)
    if (entry === undefined) return undefined
    let position = 0
    for (const { rank } of this.#members.values()) if (rank < entry.rank) position++
    return position
  }

  #top(end: End): Entry<K, V> | undefined {
    const heap = end === 'oldest' ? this.#lowest : this.#highest
    while (heap.top !== undefined && this.#members.get(heap.top.key) !== heap.top) heap.dropTop()
    return heap.top
  }
}

/** An end of a `Ranked` queue. Ranks are assigned in arrival order, so the lowest rank is the oldest entry. */
export type End = 'oldest' | 'newest'

/** A binary heap. With `sign` 1 the lowest rank is at the top, with -1 the highest. */
class Heap<T extends { readonly rank: number }> {
  readonly #sign: number
  readonly #items: T[] = []

  constructor(sign: 1 | -1) {
    this.#sign = sign
  }

  get size(): number {
    return this.#items.length
  }

  get top(): T | undefined {
    return this.#items[0]
  }

  reset(items: Iterable<T>): void {
    this.#items.length = 0
    for (const item of items) this.push(item)
  }

  push(item: T): void {
    let at = this.#items.length
    while (at > 0) {
      const up = (at - 1) >> 1
      const parent = this.#items[up]
      if (parent === undefined || !this.#precedes(item, parent)) break
      this.#items[at] = parent
      at = up
    }
    this.#items[at] = item
  }

  dropTop(): void {
    const item = this.#items.pop()
    if (item === undefined || this.#items.length === 0) return
    let at = 0
    for (;;) {
      const left = 2 * at + 1
      const down = this.#precedes(this.#items[left + 1], this.#items[left]) ? left + 1 : left
      const child = this.#items[down]
      if (child === undefined || !this.#precedes(child, item)) break
      this.#items[at] = child
      at = down
    }
    this.#items[at] = item
  }

  #precedes(a: T | undefined, b: T | undefined): boolean {
    return a !== undefined && b !== undefined && this.#sign * (a.rank - b.rank) < 0
  }
}
