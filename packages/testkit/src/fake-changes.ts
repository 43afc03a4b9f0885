import type { AbortOptions, StateChange } from '@cluster/interface'

/** An in-memory change feed, for testing its readers. */
export class FakeChanges {
  readonly #changes: StateChange[] = []
  readonly #onChange = new Set<() => void>()

  add(change: StateChange): void {
    this.#changes.push(change)
    for (const wake of [...this.#onChange]) wake()
  }

  /** Yields changes indefinitely, or throws `failure.error` after `failure.after` chunks. */
  async *read(
    { since, signal }: { since: number } & AbortOptions,
    failure: { error: Error; after: number } | undefined,
  ): AsyncIterable<readonly StateChange[]> {
    for (let at = 0, count = 0; ;) {
      signal?.throwIfAborted()
      const some = this.#changes.slice(at).filter(({ index }) => index > since)
      at = this.#changes.length
      if (some.length > 0) yield some
      if (failure !== undefined && ++count >= failure.after) throw failure.error
      if (at === this.#changes.length) await this.#more(signal)
    }
  }

  #more(signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve) => {
      const wake = () => {
        this.#onChange.delete(wake)
        resolve()
      }
      this.#onChange.add(wake)
      signal?.addEventListener('abort', wake, { once: true })
      if (signal?.aborted) wake()
    })
  }
}
