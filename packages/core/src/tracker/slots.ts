import type { Operation, Run } from './operation.ts'

/**
 * The number of stalled pins that may keep running in addition to the active ones, as a multiple of `concurrentPins`.
 */
const STALLED_FACTOR = 4

/**
 * One concurrency pool for IPFS pin requests. A stalled request keeps running, but no longer counts against the limit.
 */
export class Slots {
  readonly runs = new Map<Run, Operation>()
  readonly #count: number

  constructor(concurrentPins: number) {
    this.#count = concurrentPins
  }

  get hasRoom(): boolean {
    return this.runs.size < this.#count || (!this.#isCrowded && this.#active().length < this.#count)
  }

  /**
   * Whether another deferred pin, such as a retry, may start. Deferred pins may use at most half of the pool, so that a
   * new pin does not have to wait until one of them stalls.
   */
  get hasRoomForDeferred(): boolean {
    return this.#active().filter(({ isDeferred }) => isDeferred).length < this.#count / 2
  }

  /**
   * If too many stalled attempts are all that keeps the next pin from starting, aborts one of them. The attempts that
   * have stalled longest are never aborted, so that they can reach `pin_timeout` and fail. Otherwise, with a long
   * queue, a pin would take hours to time out.
   */
  preemptStalled(): void {
    if (!this.#isCrowded || this.#active().length >= this.#count) return
    const runs = [...this.runs.keys()]
    if (runs.some(({ request }) => request.isAborted)) return
    const stalled = runs.filter(({ stalled }) => stalled).sort((a, b) => a.lastProgress - b.lastProgress)
    stalled[this.#count]?.request.abort()
  }

  get #isCrowded(): boolean {
    return this.runs.size >= this.#count * (1 + STALLED_FACTOR)
  }

  #active(): readonly Run[] {
    return [...this.runs.keys()].filter(({ stalled }) => !stalled)
  }
}
