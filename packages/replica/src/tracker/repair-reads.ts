import type { CidText, Clock, ReadBack, ReadPass } from '@cluster/interface'
import { TRUST_WINDOW_MS } from '@cluster/runtime'

/**
 * Lets the repairs of all pins share one pass, so that a retry reads only the bad blocks and those above them.
 *
 * Invariant: a pin counts as repaired only by a pass that began after the pin was last found damaged. An older pass
 * may list blocks that have been lost since, and so can only show that the pin is still damaged.
 */
export class RepairReads {
  readonly #clock: Clock
  /** For each pin under repair, the number of passes that had begun when it was last found damaged. */
  readonly #damagedAfter = new Map<CidText, number>()
  #passes = 0
  #current: { readonly pass: ReadPass; readonly until: number } | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Call this when a check has found a bad block in a pin. */
  report(cid: CidText): void {
    // The check may have found a further block, which the pass lists as intact.
    if (this.#damagedAfter.get(cid) === this.#passes) this.#current = undefined
    this.#damagedAfter.set(cid, this.#passes)
  }

  /** Call this when a pin needs no repair any more. */
  forget(cid: CidText): void {
    if (this.#damagedAfter.delete(cid) && this.#damagedAfter.size === 0) this.#current = undefined
  }

  /** Makes one attempt to repair a pin. `repaired` is set in the result. */
  async run(cid: CidText, read: (pass: ReadPass) => Promise<ReadBack>): Promise<ReadBack & { repaired: number }> {
    const damagedAfter = this.#damagedAfter.getOrInsert(cid, this.#passes)
    for (let repaired = 0; ;) {
      const pass = this.#pass()
      const isRecent = this.#passes > damagedAfter
      const found = await read(pass)
      repaired += found.repaired
      if (found.bad > 0) this.#damagedAfter.set(cid, this.#passes)
      else if (isRecent) this.forget(cid)
      if (found.bad > 0 || isRecent) return { ...found, repaired }
      if (this.#current?.pass === pass) this.#current = undefined
    }
  }

  #pass(): ReadPass {
    const now = this.#clock.monotonic()
    if (this.#current === undefined || now >= this.#current.until) {
      this.#current = { pass: {}, until: now + TRUST_WINDOW_MS }
      this.#passes++
    }
    return this.#current.pass
  }
}
