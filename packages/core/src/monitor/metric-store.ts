import type { Metric, PeerId } from '@cluster/interface'
import { type Arrivals, USUAL_TTL_MS } from './lifetime.ts'

/** Maximum metric names per peer, to bound memory. */
const NAMES_MAX = 64

export interface StoredMetric {
  readonly metric: Metric
  /** When the metric expires, in monotonic milliseconds. */
  expiresAt: number
  readonly arrivals: Arrivals
  /** Counts the metrics in the order of their arrival. 0 for a metric that is not meant for other peers. */
  readonly position: number
  alerted: boolean
}

/** The latest metric of each peer and name. */
export class MetricStore {
  readonly #byPeer = new Map<PeerId, Map<string, StoredMetric>>()

  /** Stores a metric. Returns false instead if its peer already has too many metrics with different names. */
  put(stored: Omit<StoredMetric, 'alerted'>): boolean {
    const { peer, name } = stored.metric
    const own = this.#byPeer.get(peer) ?? new Map<string, StoredMetric>()
    if (!own.has(name) && own.size >= NAMES_MAX) return false
    own.set(name, { ...stored, alerted: false })
    this.#byPeer.set(peer, own)
    return true
  }

  get(name: string, peer: PeerId): StoredMetric | undefined {
    return this.#byPeer.get(peer)?.get(name)
  }

  of(peer: PeerId): Iterable<StoredMetric> {
    return this.#byPeer.get(peer)?.values() ?? []
  }

  peers(): readonly PeerId[] {
    return [...this.#byPeer.keys()]
  }

  /** The number of metrics of all peers that are not in `peers`. */
  countWithout(peers: ReadonlySet<PeerId>): number {
    let count = 0
    for (const [peer, own] of this.#byPeer) if (!peers.has(peer)) count += own.size
    return count
  }

  names(): readonly string[] {
    return [...new Set([...this.#byPeer.values()].flatMap((own) => [...own.keys()]))].sort()
  }

  /**
   * Extends the lifetime of the metrics that expired while this process was suspended (between `from` and `to`). Other
   * peers then have time to send new metrics before they are considered down.
   */
  resume(from: number, to: number): void {
    for (const own of this.#byPeer.values())
      for (const stored of own.values())
        if (stored.expiresAt > from && stored.expiresAt <= to)
          stored.expiresAt = to + Math.max(stored.expiresAt - from, USUAL_TTL_MS)
  }

  forget(peer: PeerId): void {
    this.#byPeer.delete(peer)
  }
}
