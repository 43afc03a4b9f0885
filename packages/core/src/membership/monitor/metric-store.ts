import type { Clock, Metric, PeerId } from '@cluster/interface'
import { type Arrivals, USUAL_TTL_MS } from './lifetime.ts'
import type { SkewedRun } from './skew.ts'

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
  readonly skewed?: SkewedRun | undefined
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
  /** The result of `present` by metric name, and the monotonic time until which it is valid. */
  readonly #present = new Map<string, { readonly peers: readonly PeerId[]; until: number }>()
  readonly #self: PeerId
  readonly #clock: Clock

  constructor(self: PeerId, clock: Clock) {
    this.#self = self
    this.#clock = clock
  }

  /** Stores a metric. Returns false instead if its peer already has too many metrics with different names. */
  put(stored: Omit<StoredMetric, 'alerted'>): boolean {
    const { peer, name, valid } = stored.metric
    const present = this.#present.get(name)
    if (present !== undefined)
      present.until = this.isValid(name, peer) === valid ? Math.min(present.until, stored.expiresAt) : 0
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

  /** Whether a peer has a valid metric of this name that has not expired. */
  isValid(name: string, peer: PeerId): boolean {
    const stored = this.get(name, peer)
    return stored?.metric.valid === true && stored.expiresAt > this.#clock.monotonic()
  }

  /** The valid metrics that `peers` have of this name, sorted by peer. */
  latest(name: string, peers: readonly PeerId[]): readonly Metric[] {
    const now = this.#clock.monotonic()
    const good: Metric[] = []
    for (const peer of peers.toSorted()) {
      const stored = this.get(name, peer)
      if (stored?.metric.valid && stored.expiresAt > now) good.push(stored.metric)
    }
    return good
  }

  /** The other peers that have a valid metric of this name, sorted. It is the same array until the list changes. */
  present(name: string): readonly PeerId[] {
    const last = this.#present.get(name)
    if (last !== undefined && this.#clock.monotonic() < last.until) return last.peers
    const now = this.peers()
      .filter((peer) => peer !== this.#self && this.isValid(name, peer))
      .sort()
    const peers = last?.peers.join() === now.join() ? last.peers : now
    this.#present.set(name, { peers, until: Math.min(...now.map((peer) => this.get(name, peer)?.expiresAt ?? 0)) })
    return peers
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
    for (const present of this.#present.values()) present.until = 0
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
