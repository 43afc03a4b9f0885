import type { AbortOptions, Pin } from '@cluster/interface'
import type { MoveDeps } from '../deps.ts'

/** The size that pins are assumed to have while no size is known. */
const DEFAULT_BYTES = 1_000_000

/** Looks up the sizes of pins, and estimates the unknown ones as the mean of those that it has seen. */
export class Sizer {
  readonly #capacity: MoveDeps['capacity']
  #queriesLeft: number
  #pins = 0
  #bytes = 0

  /** `queriesMax` limits the number of sizes that are requested from other peers. */
  constructor({ capacity }: Pick<MoveDeps, 'capacity'>, queriesMax = Number.POSITIVE_INFINITY) {
    this.#capacity = capacity
    this.#queriesLeft = queriesMax
  }

  get mean(): number {
    return this.#pins === 0 ? DEFAULT_BYTES : Math.ceil(this.#bytes / this.#pins)
  }

  /** Adds a known size to the mean. */
  record(size: number | undefined): void {
    if (size === undefined) return
    this.#pins++
    this.#bytes += size
  }

  async sizesOf(pins: readonly Pin[], options: AbortOptions): Promise<readonly (number | undefined)[]> {
    if (pins.length === 0) return []
    const cached = await this.#capacity.sizes.known.cached(pins)
    const query = (pin: Pin) => (this.#queriesLeft-- > 0 ? this.#capacity.sizeOf(pin, options) : undefined)
    const sizes = await Promise.all(pins.map((pin, i) => cached[i] ?? query(pin)))
    for (const size of sizes) this.record(size)
    return sizes
  }
}
