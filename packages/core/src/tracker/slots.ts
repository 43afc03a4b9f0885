import type { Operation, Run } from './operation.ts'

/** So many times `concurrentPins` may wait for content beside the others. */
const STALLED_FACTOR = 4

/** The requests to IPFS that run for one kind of content. A stalled run leaves its slot to the next pin, and goes on. */
export class Slots {
  readonly runs = new Map<Run, Operation>()
  readonly #count: number

  constructor(concurrentPins: number) {
    this.#count = concurrentPins
  }

  get hasRoom(): boolean {
    return this.runs.size < this.#count || (!this.#isCrowded && this.#active().length < this.#count)
  }

  /** Deferred pins get half of the slots at most, so that a first attempt need not wait for them to stall. */
  get hasRoomForDeferred(): boolean {
    return this.#active().filter(({ isDeferred }) => isDeferred).length < this.#count / 2
  }

  /**
   * Aborts a stalled run if only their number keeps the next pin from starting. Those that have waited longest are spared:
   * otherwise, in a long queue, no pin would reach `pin_timeout` for hours.
   */
  giveWay(): void {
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
