import type { PeerId, PeerShare } from '@cluster/interface'
import type { FailureDomains } from '../../holdings/domains.ts'

/** No pins are moved for an imbalance below this fraction of a peer's share of the bytes. */
const TOLERANCE = 0.05

/** What is allocated to a peer. */
export interface Load {
  readonly pins: number
  readonly bytes: number
}

export interface BalanceFacts {
  /** The load of each peer that takes part in rebalancing. */
  readonly loads: ReadonlyMap<PeerId, Load>
  /** The total space (used and free) of each peer that takes part in rebalancing, in any unit. */
  readonly space: ReadonlyMap<PeerId, number>
  /** The peers that only give up pins. */
  readonly full: ReadonlySet<PeerId>
  /** A move must not reduce the spread of a pin's replicas. */
  readonly domains: FailureDomains
}

export interface Move {
  readonly from: PeerId
  readonly to: PeerId
}

const NO_LOAD: Load = { pins: 0, bytes: 0 }

/** Decides which pins to move, so that each peer's bytes are proportional to its share of the total space. */
export class Balance {
  readonly #facts: BalanceFacts
  readonly #loads: Map<PeerId, Load>
  readonly #goals: ReadonlyMap<PeerId, number>

  constructor(facts: BalanceFacts) {
    this.#facts = facts
    this.#loads = new Map(facts.loads)
    const sum = (numbers: Iterable<number>) => [...numbers].reduce((a, b) => a + b, 0)
    const perSpace = sum([...facts.loads.values()].map(({ bytes }) => bytes)) / (sum(facts.space.values()) || 1)
    this.#goals = new Map([...facts.loads.keys()].map((peer) => [peer, (facts.space.get(peer) ?? 0) * perSpace]))
  }

  /** The load of each peer, initially and after the moves planned so far. */
  get shares(): readonly PeerShare[] {
    return [...this.#loads].map(([peer, { pins: planned, bytes: plannedBytes }]) => ({
      peer,
      ...(this.#facts.loads.get(peer) ?? NO_LOAD),
      planned,
      plannedBytes,
    }))
  }

  /**
   * Returns the move of a pin that improves the balance most, or undefined if none does. With `isFromFull`, only full
   * peers are sources. If several pins move as one, `allocations` has the peers of all, and `parts` those of each.
   */
  best(
    allocations: readonly PeerId[],
    bytes: number,
    { isFromFull = false, parts = [allocations] } = {},
  ): Move | undefined {
    const { full, domains } = this.#facts
    const sources = allocations.filter((peer) => this.#loads.has(peer) && (!isFromFull || full.has(peer)))
    if (bytes === 0 || sources.length === 0) return undefined
    const targets = [...this.#loads.keys()].filter((peer) => !allocations.includes(peer) && !full.has(peer))
    let best: (Move & { gap: number }) | undefined
    for (const from of sources) {
      for (const to of targets) {
        const gap = this.#excess(from) - this.#excess(to)
        // A pin that is smaller than the gap reduces the sum of the squared excesses. So the moves come to an end, and
        // none can undo another.
        if (gap <= bytes + TOLERANCE * (this.#goals.get(to) ?? 0) || gap <= (best?.gap ?? 0)) continue
        if (parts.every((peers) => domains.spreadOf(withPeerReplaced(peers, from, to)) >= domains.spreadOf(peers)))
          best = { from, to, gap }
      }
    }
    return best && { from: best.from, to: best.to }
  }

  /** Updates the loads as if the move were done. */
  apply({ from, to }: Move, bytes: number, pins = 1): void {
    const [source, target] = [this.#loadOf(from), this.#loadOf(to)]
    this.#loads.set(from, { pins: source.pins - pins, bytes: source.bytes - bytes })
    this.#loads.set(to, { pins: target.pins + pins, bytes: target.bytes + bytes })
  }

  #loadOf(peer: PeerId): Load {
    return this.#loads.get(peer) ?? NO_LOAD
  }

  #excess(peer: PeerId): number {
    return this.#loadOf(peer).bytes - (this.#goals.get(peer) ?? 0)
  }
}

export const withPeerReplaced = (peers: readonly PeerId[], from: PeerId, to: PeerId): readonly PeerId[] =>
  peers.map((peer) => (peer === from ? to : peer))
