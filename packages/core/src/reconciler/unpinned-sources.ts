import type { AbortOptions, PeerId, Pin } from '@cluster/interface'
import { within } from '@cluster/runtime'
import { isStoredWhole } from '../cluster/gc.ts'
import type { ClusterParts } from '../cluster/parts.ts'
import { confirmedOf, type ObservedPin } from '../replicas/observed.ts'

const CONCURRENCY = 8
/** A peer that is still reading blocks by then has many of them. */
const TIMEOUT_MS = 10_000

/**
 * Finds the content that a peer stores without a pin while no replica is confirmed: it was added to that peer's IPFS,
 * and the allocated peers have yet to fetch it. No report lists it, but it is the only copy.
 */
export class UnpinnedSources {
  readonly #parts: ClusterParts
  readonly #peer: PeerId
  #budget: number

  /** `max` is the number of pins that the peer is asked about. */
  constructor(parts: ClusterParts, peer: PeerId, max: number) {
    this.#parts = parts
    this.#peer = peer
    this.#budget = max
  }

  /** Returns the same pins, in which such content is `unchecked` instead of `absent`. */
  async mark(pins: readonly ObservedPin[], options: AbortOptions): Promise<readonly ObservedPin[]> {
    const peer = this.#peer
    const unavailable = pins.filter((each) => each.replicas.get(peer) === 'absent' && confirmedOf(each) === 0)
    const asked = unavailable.slice(0, this.#budget)
    this.#budget -= asked.length
    const stored = new Set<ObservedPin>()
    const queue = asked.values()
    const worker = async () => {
      for (const observed of queue) if (await this.#mayStore(observed.pin, options)) stored.add(observed)
    }
    await Promise.all(Array.from({ length: CONCURRENCY }, worker))
    return pins.map((each) =>
      stored.has(each) ? { ...each, replicas: new Map(each.replicas).set(peer, 'unchecked') } : each,
    )
  }

  async #mayStore(pin: Pin, options: AbortOptions): Promise<boolean> {
    const parts = this.#parts
    const ask = (to: AbortOptions) =>
      this.#peer === parts.self ? isStoredWhole(parts, pin, to) : parts.remote.storesWhole(this.#peer, pin.cid, to)
    try {
      return await within(parts.clock, TIMEOUT_MS, options, ask)
    } catch (err) {
      options.signal?.throwIfAborted()
      parts.logger.debug('a peer does not say whether it stores a pin, so it is assumed to', { cid: pin.cid, err })
      return true
    }
  }
}
