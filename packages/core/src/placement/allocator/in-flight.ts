import type { Clock, Metric, PeerId } from '@cluster/interface'

/** The half-life with which a peer's count of recently allocated pins decays. */
const HALF_LIFE_MS = 30 * 60_000
/**
 * The half-life of the estimate of how many bytes a peer still has to fetch. The estimate has to decay, because those
 * bytes never arrive if the peer already had the content.
 */
const BYTES_HALF_LIFE_MS = 2 * 60_000
/**
 * Allocation weights (the scores by which peers are ranked) are integers, so fractional pin counts are scaled by this.
 */
const PRECISION = 1_000
const ONE = BigInt(PRECISION)

interface RecentPins {
  readonly pins: number
  /** When the last pin was allocated, in monotonic milliseconds. */
  readonly at: number
}

interface Pending {
  readonly bytes: number
  /** The peer's available space at the last check. */
  readonly room: number | undefined
  readonly at: number
}

/**
 * Counts the pins that were recently allocated to each peer. A peer's free space shrinks only when the content arrives.
 * Without this count, every new pin would go to the peer with the most free space until then. The count decays
 * exponentially, because the allocating peer is not told when the content has arrived, and often does not know its
 * size.
 */
export class InFlight {
  readonly #clock: Clock
  readonly #recent = new Map<PeerId, RecentPins>()
  readonly #pending = new Map<PeerId, Pending>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Records that a pin was allocated to `peers`. `size` is the size of its content in bytes, if known. */
  add(peers: readonly PeerId[], size = 0): void {
    const at = this.#clock.monotonic()
    for (const peer of peers) {
      this.#recent.set(peer, { pins: this.#pinsOf(peer, at) + 1, at })
      if (size > 0)
        this.#pending.set(peer, { bytes: this.#bytesOf(peer) + size, room: this.#pending.get(peer)?.room, at })
    }
  }

  /**
   * Estimates the bytes that are allocated to a peer but have not arrived there yet. `room` is the peer's available
   * space: any decrease since the last call is assumed to be content that has arrived.
   */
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
   * Lowers the weight (the allocation score) in the metric of each peer that was recently given pins. The weight is
   * divided by `1 + n`, where `n` is the number of those pins. Even a burst of new pins is thus spread in proportion to
   * the weights.
   */
  discount(metrics: readonly Metric[]): readonly Metric[] {
    const now = this.#clock.monotonic()
    return metrics.map((metric) => {
      const pins = this.#pinsOf(metric.peer, now)
      if (pins === 0 || metric.partitionable) return metric
      const factor = BigInt(Math.round((pins + 1) * PRECISION))
      const { weight } = metric
      return { ...metric, weight: weight > 0n ? (weight * ONE) / factor : (weight * factor) / ONE }
    })
  }

  /**
   * Returns a peer's count of recently allocated pins. A new peer starts with the lowest count of any peer, because
   * with a count of zero it would get all pins for a while.
   */
  #pinsOf(peer: PeerId, now: number): number {
    const known = this.#recent.get(peer)
    if (known !== undefined) return decayed(known, now)
    const pins =
      this.#recent.size === 0 ? 0 : Math.min(...[...this.#recent.values()].map((recent) => decayed(recent, now)))
    this.#recent.set(peer, { pins, at: now })
    return pins
  }
}

const decayed = ({ pins, at }: RecentPins, now: number): number => pins * 2 ** ((at - now) / HALF_LIFE_MS)
