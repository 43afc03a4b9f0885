import type { CidText } from '@cluster/interface'

export interface Turn {
  readonly cid: CidText
  readonly size: number | undefined
  /** How often it has filled the disk. */
  readonly failures: number
  /** Called when another pin takes over. */
  readonly preempt: () => void
}

/**
 * Lets the pins that have filled the disk together retry one at a time, so that those which fit alone succeed. Their
 * retries come in the same order each time, so a pin that is more likely to fit preempts the one that is running.
 */
export class Turns {
  readonly #waiting = new Set<CidText>()
  #current: Turn | undefined

  /** Whether the pin may run now. If so, call `end` afterwards. */
  take(turn: Turn): boolean {
    const current = this.#current
    const loser = current === undefined || goesBefore(turn, current) ? current : turn
    if (loser !== undefined) this.#waiting.add(loser.cid)
    if (loser === turn) return false
    current?.preempt()
    this.#waiting.delete(turn.cid)
    this.#current = turn
    return true
  }

  /** Returns the pins that need no turn any more: after one has fit, there is room again for all that were waiting. */
  end(turn: Turn, { hasFit }: { hasFit: boolean }): readonly CidText[] {
    if (this.#current === turn) this.#current = undefined
    const released = hasFit ? [...this.#waiting] : []
    for (const cid of released) this.forget(cid)
    return released
  }

  forget(cid: CidText): void {
    this.#waiting.delete(cid)
  }
}

const goesBefore = (a: Turn, b: Turn): boolean =>
  a.size === undefined || b.size === undefined || a.size === b.size ? a.failures < b.failures : a.size < b.size
