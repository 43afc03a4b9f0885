import type { CidText } from '@cluster/interface'

export interface Turn {
  readonly cid: CidText
  readonly size: number | undefined
  /** Called when a smaller pin takes over. */
  readonly preempt: () => void
}

/**
 * Lets the pins that have filled the disk together retry one at a time, so that those which fit alone succeed. A smaller
 * pin preempts a larger one. Among equals, a pin that was refused retries earlier than the one that ran.
 */
export class Turns {
  readonly #waiting = new Set<CidText>()
  #current: Turn | undefined

  /** Whether the pin may run now. If so, call `end` afterwards. */
  take(turn: Turn): boolean {
    const current = this.#current
    const loser = current === undefined || sizeOf(turn) < sizeOf(current) ? current : turn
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

const sizeOf = ({ size }: Turn): number => size ?? Number.POSITIVE_INFINITY
