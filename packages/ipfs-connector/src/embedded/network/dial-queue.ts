import { unlessAborted } from '@cluster/runtime'

interface Entry {
  readonly rank: number
  preemption: AbortController
  /** Resolves with the signal of `preemption` when the dial may start. */
  turn: PromiseWithResolvers<AbortSignal>
}

/**
 * Runs the dials with the lowest ranks. A dial of a silent node keeps its slot until it times out, so waiting for one is
 * not enough: a new dial preempts one of a higher rank, which starts again later.
 */
export class DialQueue {
  readonly #slots: number
  /** In the order of rank, and then of arrival. The first `#slots` are running. */
  readonly #entries: Entry[] = []

  constructor(slots: number) {
    this.#slots = slots
  }

  /** `dial` must end when its signal fires. */
  async run<T>(rank: number, signal: AbortSignal | undefined, dial: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const entry: Entry = { rank, preemption: new AbortController(), turn: Promise.withResolvers() }
    this.#insert(entry)
    try {
      for (;;) {
        const preempted = await unlessAborted(entry.turn.promise, signal)
        try {
          return await dial(signal ? AbortSignal.any([signal, preempted]) : preempted)
        } catch (err) {
          if (signal?.aborted || !preempted.aborted) throw err
        }
      }
    } finally {
      this.#entries.splice(this.#entries.indexOf(entry), 1)
      const next = this.#entries[this.#slots - 1]
      next?.turn.resolve(next.preemption.signal)
    }
  }

  #insert(entry: Entry): void {
    const at = this.#entries.findLastIndex(({ rank }) => rank <= entry.rank) + 1
    this.#entries.splice(at, 0, entry)
    if (at >= this.#slots) return
    entry.turn.resolve(entry.preemption.signal)
    const last = this.#entries[this.#slots]
    if (last === undefined) return
    last.preemption.abort()
    last.preemption = new AbortController()
    last.turn = Promise.withResolvers()
  }
}
