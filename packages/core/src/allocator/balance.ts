import type { PeerId, PeerShare } from '@cluster/interface'

/** Content is not copied for an imbalance of less than this fraction of the pins that a peer should have. */
const TOLERANCE = 0.05

export interface BalanceFacts {
  /** The peers that may give and get pins, with their pins. */
  readonly pins: ReadonlyMap<PeerId, number>
  /** The space of each of these peers, used or not, in any unit. */
  readonly space: ReadonlyMap<PeerId, number>
  /** For each metric, the group of each peer. A move must not spread the copies of a pin over fewer groups. */
  readonly groups: readonly ReadonlyMap<PeerId, string>[]
}

export interface Move {
  readonly from: PeerId
  readonly to: PeerId
}

/** Decides which pins go to another peer, so that each has as many as fits its share of all space. */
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

  /** The number of pins of each peer, at the beginning and after the moves so far. */
  get shares(): readonly PeerShare[] {
    return [...this.#pins].map(([peer, planned]) => ({ peer, pins: this.#facts.pins.get(peer) ?? 0, planned }))
  }

  /** The best move of a pin with these allocations, which then counts as done. Undefined if no move helps. */
  move(allocations: readonly PeerId[]): Move | undefined {
    const move = this.best(allocations)
    if (move === undefined) return undefined
    this.#pins.set(move.from, this.#count(move.from) - 1)
    this.#pins.set(move.to, this.#count(move.to) + 1)
    return move
  }

  /** What `move` would return, without counting it. */
  best(allocations: readonly PeerId[]): Move | undefined {
    const givers = allocations.filter((peer) => this.#pins.has(peer))
    const takers = [...this.#pins.keys()].filter((peer) => !allocations.includes(peer))
    let best: (Move & { gain: number }) | undefined
    for (const from of givers) {
      for (const to of takers) {
        const gain = this.#excess(from) - this.#excess(to)
        // A difference of one pin is not evened out: the pin would only move back and forth.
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
    const after = withOther(allocations, from, to)
    return this.#facts.groups.every((groups) => {
      const count = (peers: readonly PeerId[]) => new Set(peers.map((peer) => groups.get(peer))).size
      return count(after) >= count(allocations)
    })
  }
}

export const withOther = (peers: readonly PeerId[], from: PeerId, to: PeerId): readonly PeerId[] =>
  peers.map((peer) => (peer === from ? to : peer))
