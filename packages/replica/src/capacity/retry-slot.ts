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
 * When several downloads have filled the disk together, this class lets only one of those pins retry at a time. A pin
 * then succeeds if the disk has room for its content alone. The running pin is preempted by any pin that is more likely
 * to succeed. Without preemption, the same pin would get the turn every time, because retries always arrive in the same
 * order.
 */
export class RetrySlot {
  readonly #waiting = new Set<CidText>()
  #current: RetryCandidate | undefined

  /** Returns whether the pin may be retried now. If it returns true, call `end` when the retry has finished. */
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

  /**
   * Ends the candidate's retry. If the disk had room for its content (`hasFit`), the other pins no longer have to wait
   * for their turn, and their CIDs are returned.
   */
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
