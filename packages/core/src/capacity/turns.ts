import type { CidText } from '@cluster/interface'

/**
 * Lets the pins that have filled the disk together retry one at a time, so that those which fit alone succeed. Their
 * retries come in the same order each time, so a pin that fails again sits out one retry for each pin that it held up.
 */
export class Turns {
  #heldUp: Set<CidText> | undefined
  readonly #skips = new Map<CidText, number>()

  /** Whether the pin may run now. If so, call `end` afterwards. */
  take(cid: CidText): boolean {
    const skips = this.#skips.get(cid) ?? 0
    if (skips > 1) this.#skips.set(cid, skips - 1)
    else this.#skips.delete(cid)
    if (skips > 0) return false
    if (this.#heldUp !== undefined) {
      this.#heldUp.add(cid)
      return false
    }
    this.#heldUp = new Set()
    return true
  }

  /** Returns the pins that were refused during this turn. */
  end(cid: CidText, { hasFit }: { hasFit: boolean }): readonly CidText[] {
    const heldUp = [...(this.#heldUp ?? [])]
    this.#heldUp = undefined
    if (!hasFit && heldUp.length > 0) this.#skips.set(cid, heldUp.length)
    return heldUp
  }

  forget(cid: CidText): void {
    this.#skips.delete(cid)
  }
}
