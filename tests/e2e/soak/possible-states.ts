/**
 * The set of states that a value may be in. There can be several, because requests run concurrently and some get no
 * response.
 */
export class PossibleStates<T> {
  #ended: Set<T>
  /** States that unanswered requests may still produce. */
  readonly #late = new Set<T>()
  readonly #open = new Set<Change<T>>()

  constructor(value: T) {
    this.#ended = new Set([value])
  }

  get possible(): readonly T[] {
    return [...new Set([...this.#ended, ...[...this.#open].flatMap(({ outcomes }) => outcomes)])]
  }

  get isOpen(): boolean {
    return this.#open.size > 0
  }

  /** Call this when starting a request. If the request succeeds, the value is one of `outcomes`. */
  begin(...outcomes: readonly T[]): Change<T> {
    const change: Change<T> = { outcomes, others: new Set(), end: (how) => this.#end(change, how) }
    for (const other of this.#open) {
      for (const value of outcomes) other.others.add(value)
      for (const value of other.outcomes) change.others.add(value)
    }
    this.#open.add(change)
    return change
  }

  /** Sets the known state after a check with no requests in flight. */
  know(value: T): void {
    this.#ended = new Set([value])
    this.#late.clear()
  }

  #end(change: Change<T>, how: Answer): void {
    this.#open.delete(change)
    const { outcomes, others } = change
    if (how === 'done') this.#ended = new Set([...outcomes, ...others, ...this.#late])
    if (how !== 'lost') return
    for (const value of outcomes) {
      this.#ended.add(value)
      this.#late.add(value)
    }
  }
}

/** `lost` means that there was no response. The request may have succeeded, or may still succeed. */
export type Answer = 'done' | 'refused' | 'lost'

export interface Change<T> {
  readonly outcomes: readonly T[]
  /** The possible outcomes of concurrent requests. */
  readonly others: Set<T>
  end(how: Answer): void
}
