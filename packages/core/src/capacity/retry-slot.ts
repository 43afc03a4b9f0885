import type { CidText } from '@cluster/interface'

export interface RetryCandidate {
  readonly cid: CidText
  readonly size: number | undefined
  /** How many times the pin has filled the disk. */
  readonly failures: number
  /** Called when another pin preempts this one. */
  readonly preempt: () => void
}

/**
 * Retries pins that filled the disk together one at a time, so that those that fit on their own succeed. Their retries
 * always arrive in the same order, so a pin that is more likely to fit preempts the running one.
 */
export class RetrySlot {
  readonly #waiting = new Set<CidText>()
  #current: RetryCandidate | undefined

  /** Whether the pin may run now. If so, call `end` afterwards. */
  take(candidate: RetryCandidate): boolean {
    const current = this.#current
    const loser = current === undefined || goesBefore(candidate, current) ? current : candidate
    if (loser !== undefined) this.#waiting.add(loser.cid)
    if (loser === candidate) return false
    current?.preempt()
    this.#waiting.delete(candidate.cid)
    this.#current = candidate
    return true
  }

  /** Returns the pins that no longer have to wait: once one pin has fit, all waiting pins are released. */
  end(candidate: RetryCandidate, { hasFit }: { hasFit: boolean }): readonly CidText[] {
    if (this.#current === candidate) this.#current = undefined
    const released = hasFit ? [...this.#waiting] : []
    for (const cid of released) this.forget(cid)
    return released
  }

  forget(cid: CidText): void {
    this.#waiting.delete(cid)
  }
}

const goesBefore = (a: RetryCandidate, b: RetryCandidate): boolean =>
  a.size === undefined || b.size === undefined || a.size === b.size ? a.failures < b.failures : a.size < b.size
