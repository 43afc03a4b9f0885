import type { CidText, Clock } from '@cluster/interface'

/** Longer than the longest pause between two attempts of a pin. One that is not back by then has moved away. */
const RESERVED_MS = 11 * 60_000

export interface Contender {
  readonly cid: CidText
  /** How often it has filled the disk. */
  readonly fillings: number
  readonly size: number | undefined
}

/**
 * Lets the pins that have filled the disk together retry one at a time, so that those which fit alone succeed. Their
 * retries come in the same order each time, so the next turn is reserved for the waiting pin that has filled the disk
 * least often, and of those for the smallest.
 */
export class Turns {
  readonly #clock: Clock
  readonly #waiting = new Set<CidText>()
  #isTaken = false
  #next: (Contender & { readonly until: number }) | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Whether the pin may run now. If so, call `end` afterwards. */
  take(pin: Contender): boolean {
    const now = this.#clock.monotonic()
    const next = this.#next
    const isFirst = next === undefined || next.cid === pin.cid || next.until <= now || goesBefore(pin, next)
    if (isFirst && !this.#isTaken) {
      this.forget(pin.cid)
      this.#isTaken = true
      return true
    }
    if (isFirst) this.#next = { ...pin, until: now + RESERVED_MS }
    this.#waiting.add(pin.cid)
    return false
  }

  /** Returns the pins that need no turn any more: after one has fit, there is room again for all that were waiting. */
  end({ hasFit }: { hasFit: boolean }): readonly CidText[] {
    this.#isTaken = false
    const released = hasFit ? [...this.#waiting] : []
    for (const cid of released) this.forget(cid)
    return released
  }

  forget(cid: CidText): void {
    this.#waiting.delete(cid)
    if (this.#next?.cid === cid) this.#next = undefined
  }
}

const goesBefore = (a: Contender, b: Contender): boolean =>
  a.fillings === b.fillings ? (a.size ?? Infinity) < (b.size ?? Infinity) : a.fillings < b.fillings
