import type { Clock, Logger, Metric, PeerId, PeerSet } from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import type { RemotePeers } from '@cluster/peer-kit/rpc'
import { type Loop, pause, type Workers, within } from '@cluster/runtime'
import { decodePing } from '../peers/index.ts'
import { USUAL_TTL_MS } from './lifetime.ts'
import type { PubSubMonitor } from './monitor.ts'

/**
 * The times of the relay, as fractions of the shortest TTL. A metric is renewed when half of its TTL is left. Within
 * that half, a peer must either get the renewal from the hub, or give up on the hub and ask for gossip.
 */
const WAIT = 1 / 6
const TIMEOUT = 1 / 6
const RETRY = 1 / 30
const GIVE_UP = 1 / 4
/** How long a report waits for the peer's other metrics, which are measured at about the same time. */
const BUNDLE_MS = 20

export interface RelayDeps {
  readonly self: PeerId
  readonly peerSet: Pick<PeerSet, 'storagePeers'>
  readonly policy: Pick<ConsensusPolicy, 'membershipOf' | 'gossipPeersMax'>
  /** The peer that relays the metrics of all members, if there is one. */
  readonly hub: () => PeerId | undefined
  readonly monitor: PubSubMonitor
  readonly remote: Pick<RemotePeers, 'reportMetrics' | 'watchMetrics'>
  readonly isConnected: (peer: PeerId) => boolean
  readonly workers: Workers
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * Exchanges metrics with the other members through one hub, with a constant number of messages per peer
 * (docs/internals/architecture.md#metrics). Falls back on gossip, whose messages grow with the square of the members, while this
 * peer or any other cannot use the hub.
 */
export class MetricRelay {
  readonly #deps: RelayDeps
  readonly #watch: Loop
  readonly #report: Loop
  #onChange = () => {}
  /** The hub that has answered last, and the position in its table up to which this peer has read. */
  #read: { readonly hub: PeerId; readonly position: number } | undefined
  /** The hub that this peer has reported to last, and the position in its own table up to which it has done so. */
  #reported: { readonly hub: PeerId; readonly position: number } | undefined
  #readAt = Number.NEGATIVE_INFINITY
  #isCutOff = false
  /** The peers whose latest ping says that they do not use the hub. Go peers never do. */
  readonly #gossipers = new Set<PeerId>()
  /** Undefined until the first read. */
  #mode: string | undefined

  constructor(deps: RelayDeps) {
    const { self, monitor, workers } = deps
    this.#deps = deps
    const intervalMs = () => WAIT * this.#ttlMs
    this.#watch = workers.add({ name: 'reading metrics', intervalMs, run: (signal) => this.#readTable(signal) })
    this.#report = workers.add({ name: 'reporting metrics', intervalMs, run: (signal) => this.#sendOwn(signal) })
    monitor.onMetric(({ name, peer, value }) => {
      if (name !== 'ping' || peer === self || deps.policy.membershipOf(peer) !== 'member') return
      if (decodePing(value).isRelayed) this.#gossipers.delete(peer)
      else this.#gossipers.add(peer)
      this.#noteMode()
      // The cluster may just have become large, and then the newest member reports only to the hub.
      if (this.#read === undefined && peer === this.#usableHub()) this.#watch.trigger()
    })
  }

  /** Calls the listener when all metrics must be published again: the ping has changed, or gossip now needs them. */
  onChange(listener: () => void): void {
    this.#onChange = listener
  }

  /** Whether this peer gets the metrics of the others from the hub. Its pings say so. */
  get isRelayed(): boolean {
    return this.#isLarge && !this.#isCutOff
  }

  /**
   * Whether to publish valid metrics again for a peer that asks. In a large cluster, that peer normally has them from
   * the hub. Without a leader it cannot pin anyway, and all peers keep asking each other whether they were removed.
   */
  get repeatsOnRequest(): boolean {
    return !this.#isLarge || (this.#mustGossip && this.#deps.hub() !== undefined)
  }

  async publish(metric: Metric): Promise<void> {
    const { monitor } = this.#deps
    if (this.#mustGossip) return monitor.publish(metric)
    monitor.share(metric)
    this.#report.trigger()
  }

  /** A longer TTL postpones only the fallback on gossip. Polls stay frequent, since they also bring changed pings. */
  get #ttlMs(): number {
    return Math.min(USUAL_TTL_MS, this.#deps.monitor.shortestTtlMs)
  }

  get #isLarge(): boolean {
    return this.#deps.peerSet.storagePeers().length > this.#deps.policy.gossipPeersMax
  }

  get #mustGossip(): boolean {
    const { peerSet, monitor, isConnected } = this.#deps
    if (!this.isRelayed) return true
    for (const peer of this.#gossipers) {
      if (!peerSet.storagePeers().includes(peer)) this.#gossipers.delete(peer)
      else if (monitor.isValid('ping', peer) || isConnected(peer)) return true
    }
    return false
  }

  #currentMode(): string {
    return this.#mustGossip ? (this.isRelayed ? 'gossip for others' : 'gossip') : 'hub'
  }

  #noteMode(): void {
    const before = this.#mode
    if (before === undefined) return
    this.#mode = this.#currentMode()
    if (this.#mode === before) return
    this.#deps.logger.debug('metrics are exchanged in another way', { by: this.#mode, before })
    // When the others merely stop needing gossip, they already have this peer's metrics and ping.
    if (before !== 'gossip for others' || this.#mode !== 'hub') this.#onChange()
  }

  /** The hub, unless its ping says that it does not relay. */
  #usableHub(): PeerId | undefined {
    const hub = this.#isLarge ? this.#deps.hub() : undefined
    return hub === undefined || this.#gossipers.has(hub) ? undefined : hub
  }

  /** Returns the delay until the next read. */
  async #readTable(signal: AbortSignal): Promise<number | undefined> {
    const { self, monitor, clock } = this.#deps
    this.#mode ??= this.#currentMode()
    const ttlMs = this.#ttlMs
    const hub = this.#usableHub()
    const isDone = !this.#isLarge || hub === self || (hub !== undefined && (await this.#readFrom(hub, signal)))
    if (signal.aborted) return undefined
    if (isDone) this.#readAt = clock.monotonic()
    this.#isCutOff = clock.monotonic() - this.#readAt >= GIVE_UP * monitor.shortestTtlMs
    this.#noteMode()
    if (!isDone) return RETRY * ttlMs
    return hub === undefined || hub === self ? undefined : 0
  }

  async #readFrom(hub: PeerId, signal: AbortSignal): Promise<boolean> {
    const { self, monitor, remote, clock, logger } = this.#deps
    const ttlMs = this.#ttlMs
    const request = { after: this.#read?.hub === hub ? this.#read.position : 0, waitMs: Math.ceil(WAIT * ttlMs) }
    try {
      const limitMs = request.waitMs + TIMEOUT * ttlMs
      const { position, metrics } = await within(clock, limitMs, { signal }, (call) =>
        remote.watchMetrics(hub, request, call),
      )
      this.#read = { hub, position }
      for (const aged of metrics) if (aged.metric.peer !== self) monitor.receiveRelayed(aged)
      if (this.#reported?.hub !== hub) this.#report.trigger()
      return true
    } catch (err) {
      // The hub may have restarted, and then has a new, empty table.
      this.#read = undefined
      this.#reported = undefined
      if (!signal.aborted) logger.debug('cannot read metrics from the hub', { hub, err })
      return false
    }
  }

  async #sendOwn(signal: AbortSignal): Promise<number | undefined> {
    const { self, monitor, remote, clock, logger } = this.#deps
    await pause(clock, BUNDLE_MS, signal)
    const hub = this.#usableHub()
    if (hub === undefined || hub === self) return undefined
    const { position, metrics } = monitor.sharedAfter(this.#reported?.hub === hub ? this.#reported.position : 0, [self])
    if (metrics.length === 0) return undefined
    try {
      await within(clock, TIMEOUT * this.#ttlMs, { signal }, (call) => remote.reportMetrics(hub, metrics, call))
      this.#reported = { hub, position }
      return undefined
    } catch (err) {
      if (!signal.aborted) logger.debug('cannot report metrics to the hub', { hub, err })
      return RETRY * this.#ttlMs
    }
  }
}
