import type { Clock, Metric, PeerId } from '@cluster/interface'

/** Milliseconds after which a pin counts for half. */
const HALF_LIFE_MS = 30 * 60_000
/** Weights are whole numbers, so pins are counted in thousandths. */
const PRECISION = 1_000

interface Given {
  readonly pins: number
  /** When the last pin was given. Monotonic milliseconds. */
  readonly at: number
}

/**
 * Counts the pins that each peer was given lately. The free space of a peer only shrinks when the content arrives.
 * Without this count, all pins until then would go to the peer with the most free space. This peer does not learn when
 * the content of a pin has arrived, or how large it is. So each pin counts less and less with time.
 */
export class InFlight {
  readonly #clock: Clock
  readonly #given = new Map<PeerId, Given>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  add(peers: readonly PeerId[], _size?: number): void {
    const at = this.#clock.monotonic()
    for (const peer of peers) this.#given.set(peer, { pins: this.#pinsOf(peer) + 1, at })
  }

  /**
   * Divides the weight of each peer by one more than the pins that it was given. So pins are spread in proportion to
   * the weights, whether they come all at once or one by one.
   */
  discount(metrics: readonly Metric[]): readonly Metric[] {
    return metrics.map((metric) => {
      const pins = this.#pinsOf(metric.peer)
      if (pins === 0 || metric.partitionable) return metric
      const one = BigInt(PRECISION)
      const factor = BigInt(Math.round((pins + 1) * PRECISION))
      const { weight } = metric
      return { ...metric, weight: weight > 0n ? (weight * one) / factor : (weight * factor) / one }
    })
  }

  /** A new peer begins with as many pins as the peer that has fewest. Otherwise it would get all pins for a while. */
  #pinsOf(peer: PeerId): number {
    const known = this.#given.get(peer)
    if (known !== undefined) return this.#left(known)
    const pins = this.#given.size === 0 ? 0 : Math.min(...[...this.#given.values()].map((given) => this.#left(given)))
    this.#given.set(peer, { pins, at: this.#clock.monotonic() })
    return pins
  }

  #left({ pins, at }: Given): number {
    return pins * 2 ** ((at - this.#clock.monotonic()) / HALF_LIFE_MS)
  }
}
