import type { Clock, Metric, PeerId } from '@cluster/interface'

/** Milliseconds after which a pin counts for half. */
const HALF_LIFE_MS = 30 * 60_000
/** The same for bytes that were not seen to arrive. The peer may have had the content already. */
const BYTES_HALF_LIFE_MS = 2 * 60_000
/** Weights are whole numbers, so pins are counted in thousandths. */
const PRECISION = 1_000

interface Given {
  readonly pins: number
  /** When the last pin was given. Monotonic milliseconds. */
  readonly at: number
}

interface Pending {
  readonly bytes: number
  /** The room that the peer had last. */
  readonly room: number | undefined
  readonly at: number
}

/**
 * Counts the pins that each peer was given lately. The free space of a peer only shrinks when the content arrives.
 * Without this count, all pins until then would go to the peer with the most free space. This peer does not learn when
 * the content of a pin has arrived, and often not how large it is. So each pin counts less and less with time.
 */
export class InFlight {
  readonly #clock: Clock
  readonly #given = new Map<PeerId, Given>()
  readonly #pending = new Map<PeerId, Pending>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** `size` is in bytes, if it is known. */
  add(peers: readonly PeerId[], size = 0): void {
    const at = this.#clock.monotonic()
    for (const peer of peers) {
      this.#given.set(peer, { pins: this.#pinsOf(peer) + 1, at })
      if (size > 0)
        this.#pending.set(peer, { bytes: this.#bytesOf(peer) + size, room: this.#pending.get(peer)?.room, at })
    }
  }

  /** The bytes that are allocated to a peer and have not arrived. What `room` has lost since the last call has arrived. */
  pendingBytes(peer: PeerId, room: number): number {
    const arrived = Math.max((this.#pending.get(peer)?.room ?? room) - room, 0)
    const bytes = Math.max(this.#bytesOf(peer) - arrived, 0)
    this.#pending.set(peer, { bytes, room, at: this.#clock.monotonic() })
    return Math.round(bytes)
  }

  #bytesOf(peer: PeerId): number {
    const pending = this.#pending.get(peer)
    return pending === undefined
      ? 0
      : pending.bytes * 2 ** ((pending.at - this.#clock.monotonic()) / BYTES_HALF_LIFE_MS)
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
