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
 * When several pins have filled the disk together, this class lets only one of them retry at a time. A pin that fits on
 * the disk by itself then succeeds. A pin that is more likely to fit preempts the running pin. Without preemption the
 * same pin would win every time, because retries always arrive in the same order.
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

  /**
   * Ends the candidate's retry. If its content has fit on the disk, releases all waiting pins and returns their CIDs.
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
