interface Scheduled<T> {
  readonly time: number
  readonly order: number
  readonly value: T
}

/** A queue of events ordered by time, then by insertion order. */
export class EventQueue<T> {
  #heap: Scheduled<T>[] = []
  #order = 0

  get size(): number {
    return this.#heap.length
  }

  add(time: number, value: T): void {
    const heap = this.#heap
    heap.push({ time, order: this.#order++, value })
    let at = heap.length - 1
    while (at > 0) {
      const parent = (at - 1) >> 1
      if (!this.#isBefore(at, parent)) break
      this.#swap(at, parent)
      at = parent
    }
  }

  next(): { time: number; value: T } | undefined {
    const heap = this.#heap
    const first = heap[0]
    const last = heap.pop()
    if (first === undefined || last === undefined || heap.length === 0) return first
    heap[0] = last
    for (let at = 0; ;) {
      let least = at
      const left = 2 * at + 1
      if (left < heap.length && this.#isBefore(left, least)) least = left
      if (left + 1 < heap.length && this.#isBefore(left + 1, least)) least = left + 1
      if (least === at) return first
      this.#swap(at, least)
      at = least
    }
  }

  #isBefore(a: number, b: number): boolean {
    const x = this.#heap[a]
    const y = this.#heap[b]
    if (x === undefined || y === undefined) return false
    return x.time < y.time || (x.time === y.time && x.order < y.order)
  }

  #swap(a: number, b: number): void {
    const x = this.#heap[a]
    const y = this.#heap[b]
    if (x === undefined || y === undefined) return
    this.#heap[a] = y
    this.#heap[b] = x
  }
}
