import { isEverywhere, type PeerId, type Pin } from '@cluster/interface'

/** What a member has stored right now, and may still store. Undefined if it has not said. */
export interface PeerRoom {
  readonly peer: PeerId
  readonly usedBytes: number | undefined
  readonly roomBytes: number | undefined
}

export interface Estimate {
  /** The size of all replicas, now and with the maximum factors. */
  readonly bytes: number
  readonly plannedBytes: number
  /** What has to be copied to reach the minimum factors, and how much of that the peers can take. */
  readonly neededBytes: number
  readonly availableBytes: number
}

/** Estimates the space that pins take with other replication factors. */
export class Footprint {
  readonly #peers: readonly PeerRoom[]
  /** For each peer: the bytes that it holds, and those that it lacks of the pins that need more replicas. */
  readonly #shares: { held: number; lacking: number; largest: number }[]
  #planned = 0
  #needed = 0

  constructor(peers: readonly PeerRoom[]) {
    this.#peers = peers
    this.#shares = peers.map(() => ({ held: 0, lacking: 0, largest: 0 }))
  }

  add(pin: Pin, size: number, { min, max }: { readonly min: number; readonly max: number }): void {
    const count = this.#peers.length
    const replicas = (factor: number) => (factor < 0 ? count : Math.min(factor, count))
    // The root of sharded content has no allocations, and its shards are spread over all peers.
    const isSpread = isEverywhere(pin) || pin.allocations.length === 0
    const parts = this.#peers.map(({ peer }) =>
      isSpread ? replicas(pin.replicationFactorMax) / count : Number(pin.allocations.includes(peer)),
    )
    const missing = Math.max(0, replicas(min) - Math.round(parts.reduce((sum, part) => sum + part, 0)))
    this.#planned += size * replicas(max)
    this.#needed += size * missing
    for (const [i, share] of this.#shares.entries()) {
      const part = parts[i] ?? 0
      share.held += size * part
      share.largest = Math.max(share.largest, size * part)
      if (missing > 0) share.lacking += size * (1 - part)
    }
  }

  estimate(): Estimate {
    const peers = this.#peers.map((peer, i) => ({ ...peer, held: 0, lacking: 0, largest: 0, ...this.#shares[i] }))
    const sum = (of: (peer: (typeof peers)[number]) => number, some = peers) =>
      some.reduce((all, peer) => all + of(peer), 0)
    // Versions share most of their blocks, so the sizes of pins can add up to far more than the peers have stored.
    // A peer that has less than its largest pin is still fetching, and says nothing about that.
    const settled = peers.filter(({ usedBytes, largest }) => usedBytes !== undefined && usedBytes >= largest)
    const measured = sum(({ held }) => held, settled)
    const scale = measured === 0 ? 1 : sum(({ usedBytes = 0, held }) => Math.min(usedBytes, held), settled) / measured
    return {
      bytes: Math.round(scale * sum(({ held }) => held)),
      plannedBytes: Math.round(scale * this.#planned),
      neededBytes: Math.round(scale * this.#needed),
      // A peer takes only one replica of a pin, however much room it has.
      availableBytes: Math.round(sum(({ roomBytes = Infinity, lacking }) => Math.min(roomBytes, scale * lacking))),
    }
  }
}
