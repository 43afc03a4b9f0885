import type { PeerId, PeerShare } from '@cluster/interface'

/** No pins are moved for an imbalance below this fraction of a peer's target pin count. */
const TOLERANCE = 0.05

export interface BalanceFacts {
  /** The pin count of each peer that takes part in rebalancing. */
  readonly pins: ReadonlyMap<PeerId, number>
  /** The total space (used and free) of each peer that takes part in rebalancing, in any unit. */
  readonly space: ReadonlyMap<PeerId, number>
  /**
   * For each grouping metric (such as a region tag), the group that each peer is in. A move must not reduce the number
   * of groups that a pin's replicas span.
   */
  readonly groups: readonly ReadonlyMap<PeerId, string>[]
}

export interface Move {
  readonly from: PeerId
  readonly to: PeerId
}

/** Decides which pins to move, so that each peer's pin count is proportional to its share of the total space. */
export class Balance {
  readonly #facts: BalanceFacts
  readonly #pins: Map<PeerId, number>
  readonly #goals: ReadonlyMap<PeerId, number>

  constructor(facts: BalanceFacts) {
    this.#facts = facts
    this.#pins = new Map(facts.pins)
    const sum = (numbers: Iterable<number>) => [...numbers].reduce((a, b) => a + b, 0)
    const perSpace = sum(facts.pins.values()) / sum(facts.space.values())
    this.#goals = new Map([...facts.pins.keys()].map((peer) => [peer, (facts.space.get(peer) ?? 0) * perSpace]))
  }

  /** The pin count of each peer, initially and after the moves planned so far. */
  get shares(): readonly PeerShare[] {
    return [...this.#pins].map(([peer, planned]) => ({ peer, pins: this.#facts.pins.get(peer) ?? 0, planned }))
  }

  /**
   * Returns the best move for a pin with these allocations, and updates the pin counts as if the move were done.
   * Returns undefined if no move improves the balance.
   */
  move(allocations: readonly PeerId[]): Move | undefined {
    const move = this.best(allocations)
    if (move === undefined) return undefined
    this.#pins.set(move.from, this.#count(move.from) - 1)
    this.#pins.set(move.to, this.#count(move.to) + 1)
    return move
  }

  /** Like `move`, but leaves the pin counts unchanged. */
  best(allocations: readonly PeerId[]): Move | undefined {
    const sources = allocations.filter((peer) => this.#pins.has(peer))
    const targets = [...this.#pins.keys()].filter((peer) => !allocations.includes(peer))
    let best: (Move & { gain: number }) | undefined
    for (const from of sources) {
      for (const to of targets) {
        const gain = this.#excess(from) - this.#excess(to)
        // Skip a move that barely improves the balance. If two peers differed by only one pin, that pin would otherwise
        // move back and forth between them forever.
        if (gain <= 1 + TOLERANCE * (this.#goals.get(to) ?? 0) || gain <= (best?.gain ?? 0)) continue
        if (this.#keepsGroups(allocations, from, to)) best = { from, to, gain }
      }
    }
    return best && { from: best.from, to: best.to }
  }

  #count(peer: PeerId): number {
    return this.#pins.get(peer) ?? 0
  }

  #excess(peer: PeerId): number {
    return this.#count(peer) - (this.#goals.get(peer) ?? 0)
  }

  #keepsGroups(allocations: readonly PeerId[], from: PeerId, to: PeerId): boolean {
    const after = withPeerReplaced(allocations, from, to)
    return this.#facts.groups.every((groups) => {
      const count = (peers: readonly PeerId[]) => new Set(peers.map((peer) => groups.get(peer))).size
      return count(after) >= count(allocations)
    })
  }
}

export const withPeerReplaced = (peers: readonly PeerId[], from: PeerId, to: PeerId): readonly PeerId[] =>
  peers.map((peer) => (peer === from ? to : peer))
