interface Entry {
  at: number
  order: number
  run: () => void
}

/** A `Clock` that only moves on `advance`. Timers due at the same time run in the order they were scheduled. */
export class VirtualClock {
  #now: number
  #order = 0
  #timers = new Set<Entry>()

  constructor(startMs = 1_767_225_600_000) {
    this.#now = startMs
  }

  now(): number {
    return this.#now
  }

  monotonic(): number {
    return this.#now
  }

  schedule(delayMs: number, run: () => void): { cancel(): void } {
    const entry = { at: this.#now + Math.max(0, delayMs), order: this.#order++, run }
    this.#timers.add(entry)
    return { cancel: () => void this.#timers.delete(entry) }
  }

  /** Advances the clock, running due timers in order and letting pending promises settle after each. */
  async advance(ms: number): Promise<void> {
    const end = this.#now + ms
    for (;;) {
      const next = this.#nextBefore(end)
      if (next === undefined) break
      this.#timers.delete(next)
      this.#now = next.at
      next.run()
      await settle()
    }
    this.#now = end
    await settle()
  }

  /** Lets time pass without running any timer, as in a paused process. They run late, in the next `advance`. */
  skip(ms: number): void {
    this.#now += ms
    for (const entry of this.#timers) entry.at = Math.max(entry.at, this.#now)
  }

  #nextBefore(end: number): Entry | undefined {
    let best: Entry | undefined
    for (const entry of this.#timers) {
      if (entry.at > end) continue
      if (best === undefined || entry.at < best.at || (entry.at === best.at && entry.order < best.order)) best = entry
    }
    return best
  }
}

/** Waits until all promises that need no I/O have settled. */
export const settle = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))
