import type { Operation, Run } from './operation.ts'

/** Up to this multiple of `concurrentPins` may be stalled, in addition to the active pins. */
const STALLED_FACTOR = 4

/** Limits concurrent IPFS requests for one kind of content. A stalled run keeps running, but frees its slot. */
export class Slots {
  readonly runs = new Map<Run, Operation>()
  readonly #count: number

  constructor(concurrentPins: number) {
    this.#count = concurrentPins
  }

  get hasRoom(): boolean {
    return this.runs.size < this.#count || (!this.#isCrowded && this.#active().length < this.#count)
  }

  /** Deferred pins get at most half of the slots, so that a first attempt need not wait for them to stall. */
  get hasRoomForDeferred(): boolean {
    return this.#active().filter(({ isDeferred }) => isDeferred).length < this.#count / 2
  }

  /**
   * Aborts a stalled run if only the number of stalled runs blocks the next pin. The longest-stalled runs are spared:
   * otherwise, with a long queue, no pin would reach `pin_timeout` for hours.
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
