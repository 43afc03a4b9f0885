import {
  type Alert,
  type Clock,
  errorText,
  formatGoDuration,
  type Logger,
  type Metric,
  type Monitor,
  nanosOf,
  type PeerId,
  type Timer,
} from '@cluster/interface'
import { lifetimeOf, USUAL_TTL_MS } from './lifetime.ts'
import { MetricStore } from './metric-store.ts'
import type { PubSub } from './pubsub.ts'

export const METRICS_TOPIC = 'monitor.metrics'
const MESSAGE_MAX = 64 * 1024
/** So many metrics are kept of peers that are no members. They may be about to join. */
const STRANGE_MAX = 1_000
/** Go peers before 0.13.3 send these bytes first (docs/go/network.md#metrics). */
const OLD_PREFIX = Uint8Array.from([9, ...new TextEncoder().encode('/msgpack\n')])
/** Milliseconds between two warnings about the same peer. */
const WARN_PAUSE_MS = 3_600_000

const SILENT = 'a peer has published no metrics lately: it gets no new pins'

/** Metrics as peers send them. `decode` throws if the bytes are not a metric. */
export interface MetricCodec {
  encode(metric: Metric): Uint8Array
  decode(data: Uint8Array): Metric
}

export interface MonitorDeps {
  self: PeerId
  members: () => readonly PeerId[]
  pubsub: PubSub
  codec: MetricCodec
  checkIntervalMs: number
  /** The times to live of the metrics of this peer, by name. */
  ttlMs: ReadonlyMap<string, number>
  clock: Clock
  logger: Logger
  /** The silence of a disconnected peer is not logged here: the part that keeps the connections logs it. */
  isConnected?: (peer: PeerId) => boolean
  /** Whether a peer may be silent, so that there is no alert as long as this lasts. */
  isExcused?: (peer: PeerId) => boolean
}

/** Publishes metrics, and keeps the latest ones of all peers. Gives an alert when a metric of a member has expired. */
export class PubSubMonitor implements Monitor {
  readonly #deps: MonitorDeps
  readonly #store = new MetricStore()
  readonly #metricListeners = new Set<(metric: Metric) => void>()
  readonly #alertListeners = new Set<(alert: Alert) => void>()
  readonly #warned = new Map<string, number>()
  /** Since when each peer is silent whose silence was logged. */
  readonly #silent = new Map<PeerId, number>()
  #timer: Timer | undefined

  constructor(deps: MonitorDeps) {
    this.#deps = deps
  }

  async start(): Promise<void> {
    this.#deps.pubsub.subscribe(METRICS_TOPIC, (data, from) => this.#message(data, from))
    this.#schedule()
  }

  async stop(): Promise<void> {
    this.#timer?.cancel()
  }

  receive(metric: Metric): void {
    const { clock, ttlMs, logger, self } = this.#deps
    const { name, peer } = metric
    if (!this.#hasRoomFor(metric)) return
    const arrivedAt = clock.monotonic()
    const { lifetimeMs, skewMs, rhythm } = lifetimeOf({
      metric,
      nowMs: clock.now(),
      arrivedAt,
      expectedMs: ttlMs.get(name) ?? USUAL_TTL_MS,
      before: this.#store.get(name, peer)?.rhythm,
    })
    if (skewMs !== 0 && peer !== self)
      this.#warn(`skew ${peer}`, 'the clock of a peer seems to be wrong', { peer, name, skewMs })
    const received = { ...metric, receivedAt: nanosOf(clock.now()) }
    if (!this.#store.put({ metric: received, lapsesAt: arrivedAt + lifetimeMs, rhythm })) {
      logger.debug('a peer has too many metrics', { peer, name })
      return
    }
    this.#heard(metric)
    for (const listener of this.#metricListeners) listener(received)
  }

  async publish(metric: Metric): Promise<void> {
    const { pubsub, codec, logger } = this.#deps
    if (!metric.valid) {
      logger.warn('a metric that is not valid is not published', { name: metric.name })
      return
    }
    this.receive(metric)
    await pubsub.publish(METRICS_TOPIC, codec.encode(metric))
  }

  latest(name: string): readonly Metric[] {
    const now = this.#deps.clock.monotonic()
    const good: Metric[] = []
    for (const peer of [...this.#deps.members()].sort()) {
      const stored = this.#store.get(name, peer)
      if (stored?.metric.valid && stored.lapsesAt > now) good.push(stored.metric)
    }
    return good
  }

  latestOf(name: string, peer: PeerId): Metric | undefined {
    return this.#store.get(name, peer)?.metric
  }

  names(): readonly string[] {
    return this.#store.names()
  }

  onMetric(listener: (metric: Metric) => void): () => void {
    this.#metricListeners.add(listener)
    return () => this.#metricListeners.delete(listener)
  }

  onAlert(listener: (alert: Alert) => void): void {
    this.#alertListeners.add(listener)
  }

  #message(data: Uint8Array, from: PeerId): void {
    try {
      if (data.length > MESSAGE_MAX) throw new Error(`${data.length} bytes`)
      const metric = this.#deps.codec.decode(withoutOldPrefix(data))
      // A peer can put any peer id into a metric. Only the metrics that a peer sends about itself count.
      if (metric.peer !== from) throw new Error(`a metric of ${metric.peer}, signed by ${from}`)
      this.receive(metric)
    } catch (err) {
      this.#warn(`message ${from}`, 'a peer published what is no metric of its own', { from, why: errorText(err) })
    }
  }

  /** Limits metrics of peers that are no members: with the secret, anybody could send them from any number of ids. */
  #hasRoomFor({ name, peer }: Metric): boolean {
    const members = new Set(this.#deps.members())
    if (members.has(peer) || this.#store.get(name, peer) !== undefined) return true
    return this.#store.countWithout(members) < STRANGE_MAX
  }

  #schedule(): void {
    const { clock, checkIntervalMs } = this.#deps
    const from = clock.monotonic()
    this.#timer = clock.schedule(checkIntervalMs, () => {
      // If this process or machine was stopped for a while, it has received no metrics meanwhile.
      const now = clock.monotonic()
      if (now - from > 2 * checkIntervalMs) this.#store.resume(from, now)
      this.#check()
      this.#schedule()
    })
  }

  /** Gives one alert for each failure, however long it lasts. Forgets peers that have left. */
  #check(): void {
    const { clock, members, isExcused } = this.#deps
    const now = clock.monotonic()
    const current = new Set(members())
    for (const peer of this.#store.peers()) {
      const lapsed = [...this.#store.of(peer)].filter(({ lapsesAt }) => lapsesAt <= now)
      if (current.has(peer)) {
        const news = lapsed.filter(({ alerted }) => !alerted)
        if (news.length > 0 && isExcused?.(peer) !== true) this.#alert(peer, news)
      } else if (lapsed.length === [...this.#store.of(peer)].length) {
        this.#store.forget(peer)
        this.#silent.delete(peer)
      }
    }
  }

  #alert(peer: PeerId, lapsed: readonly { metric: Metric; alerted: boolean }[]): void {
    const { clock, logger, isConnected } = this.#deps
    for (const stored of lapsed) {
      stored.alerted = true
      const alert = { ...stored.metric, triggeredAt: nanosOf(clock.now()) }
      for (const listener of this.#alertListeners) listener(alert)
    }
    if (this.#silent.has(peer)) return
    const fields = { peer, metrics: lapsed.map(({ metric }) => metric.name) }
    if (isConnected?.(peer) === false) {
      logger.debug(SILENT, fields)
      return
    }
    this.#silent.set(peer, clock.monotonic())
    logger.warn(SILENT, fields)
  }

  #heard({ peer }: Metric): void {
    const { clock, logger } = this.#deps
    const since = this.#silent.get(peer)
    if (since === undefined || [...this.#store.of(peer)].some(({ alerted }) => alerted)) return
    this.#silent.delete(peer)
    logger.info('a peer publishes its metrics again', { peer, after: formatGoDuration(clock.monotonic() - since) })
  }

  #warn(key: string, text: string, fields: Record<string, unknown>): void {
    const { clock, logger } = this.#deps
    const now = clock.monotonic()
    const last = this.#warned.get(key)
    if (last !== undefined && now - last < WARN_PAUSE_MS) return
    if (this.#warned.size >= 1_000) this.#warned.clear()
    this.#warned.set(key, now)
    logger.warn(text, fields)
  }
}

const withoutOldPrefix = (data: Uint8Array): Uint8Array =>
  OLD_PREFIX.every((byte, i) => data[i] === byte) ? data.subarray(OLD_PREFIX.length) : data
