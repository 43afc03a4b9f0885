import type { Metric, PeerId } from '@cluster/interface'
import { type Arrivals, USUAL_TTL_MS } from './lifetime.ts'

/** Maximum metric names per peer, to bound memory. */
const NAMES_MAX = 64

/** The memory that a stored metric takes besides its strings. */
const BASE_BYTES = 512

export const bytesOf = ({ name, value }: Metric): number => BASE_BYTES + 2 * (name.length + value.length)

export interface StoredMetric {
  readonly metric: Metric
  /** When the metric expires, in monotonic milliseconds. */
  expiresAt: number
  readonly arrivals: Arrivals
  /** When this peer got the metric. For a relayed one, that is later than `arrivals` says. */
  readonly storedAt: number
  /** Counts the metrics in the order of their arrival. 0 for a metric that is not meant for other peers. */
  readonly position: number
  readonly isTrusted: boolean
  alerted: boolean
}

/** The latest metric of each peer and name. */
export class MetricStore {
  readonly #byPeer = new Map<PeerId, Map<string, StoredMetric>>()
  readonly #bytes = { trusted: 0, untrusted: 0 }

  /** Stores a metric. Returns false instead if its peer already has too many metrics with different names. */
  put(stored: Omit<StoredMetric, 'alerted'>): boolean {
    const { peer, name } = stored.metric
    const own = this.#byPeer.get(peer) ?? new Map<string, StoredMetric>()
    if (!own.has(name) && own.size >= NAMES_MAX) return false
    this.#count(own.get(name), -1)
    this.#count(stored, 1)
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

  /** The memory that the metrics of all trusted, or all untrusted, peers take. */
  bytes(isTrusted: boolean): number {
    return this.#bytes[isTrusted ? 'trusted' : 'untrusted']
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
    for (const stored of this.of(peer)) this.#count(stored, -1)
    this.#byPeer.delete(peer)
  }

  #count(stored: Pick<StoredMetric, 'metric' | 'isTrusted'> | undefined, sign: 1 | -1): void {
    if (stored !== undefined) this.#bytes[stored.isTrusted ? 'trusted' : 'untrusted'] += sign * bytesOf(stored.metric)
  }
}
