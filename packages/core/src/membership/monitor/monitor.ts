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
} from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import type { AgedMetric, MetricTable } from '@cluster/peer-kit/rpc'
import type { Loop, Workers } from '@cluster/runtime'
import { lru } from '@cluster/runtime/lru'
import { lifetimeOf, USUAL_TTL_MS } from './lifetime.ts'
import { bytesOf, type MetricStore } from './metric-store.ts'
import type { PubSub } from './pubsub.ts'
import { type PingTimes, type SkewedRun, skewOf } from './skew.ts'

const METRICS_TOPIC = 'monitor.metrics'
const MESSAGE_MAX = 64 * 1024
/** Maximum number of metrics to keep from non-members. Their metrics are kept because they may be about to join. */
const NON_MEMBER_METRICS_MAX = 1_000
/**
 * Without a membership, the memory for the metrics of untrusted peers: enough for a few thousand of them. Trusted peers
 * have as much again, so that no stranger can displace them.
 */
const OPEN_BYTES_MAX = 16 << 20
const OPEN_NAME_MAX = 256
/** Without a membership, how long a trusted peer is remembered after its metrics have expired. */
const ABSENT_FOR_MS = 3_600_000
/** Go peers before 0.13.3 prefix their messages with these bytes (docs/internals/go/network.md#metrics). */
const OLD_PREFIX = Uint8Array.from([9, ...new TextEncoder().encode('/msgpack\n')])
/** Minimum interval between two warnings about the same peer. */
const WARN_INTERVAL_MS = 3_600_000

/**
 * For this fraction of the TTL, a metric is not replaced by one that expires earlier. Later it is, since the sender's
 * clock may have been set back. The next renewal then still arrives in time.
 */
const REORDER_WINDOW = 1 / 4

const METRICS_EXPIRED = 'the metrics of a peer have expired: it gets no new pins'

/** The wire format of metrics. `decode` throws if the bytes are not a metric. */
export interface MetricCodec {
  encode(metric: Metric): Uint8Array
  decode(data: Uint8Array): Metric
}

export interface MonitorDeps {
  self: PeerId
  members: () => readonly PeerId[]
  store: MetricStore
  pubsub: PubSub
  codec: MetricCodec
  checkIntervalMs: number
  /** The TTLs of this peer's metrics, by name. */
  ttlMs: ReadonlyMap<string, number>
  workers: Workers
  clock: Clock
  logger: Logger
  /** Expired metrics of a disconnected peer are logged only at debug level, since the disconnect itself is logged. */
  isConnected?: (peer: PeerId) => boolean
  /** Whether a peer is expected to be offline. Its alerts are suppressed for that time. */
  isExcused?: (peer: PeerId) => boolean
  /** Whether an operator has declared that a peer is gone for good. */
  isRetired?: (peer: PeerId) => boolean
  policy: Pick<ConsensusPolicy, 'membershipOf' | 'distrusts'>
}

/** Publishes metrics and keeps the latest ones of all peers. Raises an alert when a member's metric expires. */
export class PubSubMonitor implements Monitor {
  readonly #deps: MonitorDeps
  readonly #store: MetricStore
  readonly #metricListeners = new Set<(metric: Metric) => void>()
  readonly #changeListeners = new Set<(position: number) => void>()
  readonly #alertListeners = new Set<(alert: Alert) => void>()
  readonly #warned = lru<number>(1_000)
  /** The peers whose expired metrics have been logged, and when. */
  readonly #expiredSince = new Map<PeerId, number>()
  #position = 1
  readonly #checks: Loop
  #checkedAt = 0

  constructor(deps: MonitorDeps) {
    this.#deps = deps
    const run = async () => this.#checkOnTime()
    this.#checks = deps.workers.add({
      name: 'checking for expired metrics',
      logger: deps.logger,
      intervalMs: deps.checkIntervalMs,
      run,
    })
    this.#store = deps.store
  }

  async start(): Promise<void> {
    this.#deps.pubsub.subscribe(METRICS_TOPIC, (data, from) => this.#message(data, from))
    this.#checkedAt = this.#deps.clock.monotonic()
    this.#checks.runIn(this.#deps.checkIntervalMs)
  }

  stop(): Promise<void> {
    return this.#checks.stop()
  }

  get shortestTtlMs(): number {
    const { ttlMs } = this.#deps
    return ttlMs.size === 0 ? USUAL_TTL_MS : Math.min(...ttlMs.values())
  }

  /** A metric of this peer itself is not passed on to other peers. */
  receive(metric: Metric): void {
    this.#keep({ metric, ageMs: 0 }, { isShared: metric.peer !== this.#deps.self })
  }

  /** Stores a metric as if it had arrived when it was published, unless gossip has brought it or a later one. */
  receiveRelayed(aged: AgedMetric): void {
    const { name, peer, expire, value } = aged.metric
    const known = this.latestOf(name, peer)
    const isKnown = expire === known?.expire && value === known.value
    if (!isKnown && !this.#isOutdated(aged)) this.#keep(aged, { isShared: true })
  }

  /** The hub and gossip overtake each other, and gossip resends recent messages to peers that have missed them. */
  #isOutdated({ metric: { name, peer, expire }, ageMs }: AgedMetric): boolean {
    const { clock, ttlMs } = this.#deps
    const known = this.#store.get(name, peer)
    if (known === undefined || expire >= known.metric.expire) return false
    return clock.monotonic() - ageMs - known.storedAt < REORDER_WINDOW * (ttlMs.get(name) ?? USUAL_TTL_MS)
  }

  /** Stores a metric of this peer, for `sharedAfter`. Unlike `publish`, this does not gossip it. */
  share(metric: Metric): void {
    this.#keep({ metric, ageMs: 0 }, { isShared: true })
  }

  /** The unexpired metrics of `peers` that were stored after a position. */
  sharedAfter(after: number, peers: readonly PeerId[]): MetricTable {
    const now = this.#deps.clock.monotonic()
    const metrics: AgedMetric[] = []
    for (const peer of peers)
      for (const { metric, position, expiresAt, arrivals } of this.#store.of(peer))
        if (position > after && expiresAt > now) metrics.push({ metric, ageMs: Math.round(now - arrivals.arrivedAt) })
    return { position: this.#position, metrics }
  }

  /**
   * Calls `listener` for a metric that other peers must act on at once: one that they lack, or a changed ping or tag.
   * Measurements such as the free space change all the time, and do not count.
   */
  onChange(listener: (position: number) => void): void {
    this.#changeListeners.add(listener)
  }

  #keep({ metric, ageMs }: AgedMetric, { isShared }: { isShared: boolean }): void {
    const { clock, ttlMs, logger } = this.#deps
    const { name, peer } = metric
    if (!this.#hasRoomFor(metric)) return
    const arrivedAt = clock.monotonic() - ageMs
    const nowMs = clock.now() - ageMs
    const before = this.#store.get(name, peer)
    const expectedMs = ttlMs.get(name) ?? USUAL_TTL_MS
    const lifetime = lifetimeOf({ metric, nowMs, arrivedAt, expectedMs, before: before?.arrivals })
    const { lifetimeMs, arrivals } = lifetime
    const skewed = this.#checkClock(metric, { ...lifetime, expectedMs, gaps: arrivals.gaps }, before?.skewed)
    const received = { ...metric, receivedAt: nanosOf(nowMs) }
    const position = isShared ? ++this.#position : 0
    const isTrusted = !this.#deps.policy.distrusts(peer)
    const expiresAt = arrivedAt + lifetimeMs
    const storedAt = clock.monotonic()
    if (!this.#store.put({ metric: received, expiresAt, arrivals, skewed, storedAt, position, isTrusted })) {
      logger.debug('a peer has too many metrics', { peer, name })
      return
    }
    this.#logRecovery(metric)
    for (const listener of this.#metricListeners) listener(received)
    const isNew = before === undefined || before.position === 0 || before.expiresAt <= clock.monotonic()
    const hasChanged = (name === 'ping' || metric.partitionable) && newsIn(metric) !== newsIn(before?.metric)
    if (isShared && (isNew || hasChanged)) for (const listener of this.#changeListeners) listener(position)
  }

  /** Only pings are evidence: every peer sends them, and Go peers send their other metrics off schedule too. */
  #checkClock(
    { name, peer, value }: Metric,
    times: Omit<PingTimes, 'statedMs'>,
    before: SkewedRun | undefined,
  ): SkewedRun | undefined {
    if (name !== 'ping' || peer === this.#deps.self) return undefined
    const { skewMs, run } = skewOf({ ...times, statedMs: statedTtlOf(value) }, before)
    if (skewMs !== 0) this.#warn(`skew ${peer}`, 'the clock of a peer seems to be wrong', { peer, name, skewMs })
    return run
  }

  async publish(metric: Metric): Promise<void> {
    const { pubsub, codec, logger } = this.#deps
    if (!metric.valid) {
      logger.warn('not publishing an invalid metric', { name: metric.name })
      return
    }
    this.share(metric)
    await pubsub.publish(METRICS_TOPIC, codec.encode(metric))
  }

  latest(name: string): readonly Metric[] {
    return this.#store.latest(name, this.#deps.members())
  }

  present(name: string): readonly PeerId[] {
    return this.#store.present(name)
  }

  /** The trusted peers that have dropped out of `members` recently, and may just be offline. */
  absent(): readonly PeerId[] {
    const members = new Set(this.#deps.members())
    return this.#store.peers().filter((peer) => !members.has(peer) && this.#mayReturn(peer))
  }

  #mayReturn(peer: PeerId): boolean {
    const { policy, isRetired } = this.#deps
    return policy.membershipOf(peer) === 'unknown' && !policy.distrusts(peer) && !isRetired?.(peer)
  }

  isValid(name: string, peer: PeerId): boolean {
    return this.#store.isValid(name, peer)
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
      // A sender can put any peer ID into a metric, so accept only its metrics about itself.
      if (metric.peer !== from)
        throw new Error(`the metric is about peer ${metric.peer}, but was signed by peer ${from}`)
      if (!this.#isOutdated({ metric, ageMs: 0 })) this.receive(metric)
    } catch (err) {
      this.#warn(`message ${from}`, 'a peer published a malformed metric, or a metric of another peer', {
        from,
        why: errorText(err),
      })
    }
  }

  /**
   * Whether there is room to store this metric. The metrics of non-members are limited, because anyone with the cluster
   * secret could send metrics under any number of peer IDs.
   */
  #hasRoomFor(metric: Metric): boolean {
    const { self, members, policy } = this.#deps
    const { name, peer } = metric
    const before = this.#store.get(name, peer)
    switch (policy.membershipOf(peer)) {
      case 'member':
        return true
      case 'non-member':
        return before !== undefined || this.#store.countWithout(new Set(members())) < NON_MEMBER_METRICS_MAX
      case 'unknown': {
        const stored = this.#store.bytes(!policy.distrusts(peer))
        const bytes = stored + bytesOf(metric) - (before ? bytesOf(before.metric) : 0)
        return peer === self || (name.length <= OPEN_NAME_MAX && bytes <= Math.max(OPEN_BYTES_MAX, stored))
      }
    }
  }

  #checkOnTime(): void {
    const { clock, checkIntervalMs } = this.#deps
    const [from, now] = [this.#checkedAt, clock.monotonic()]
    this.#checkedAt = now
    // If this check is late, this process or machine was suspended and could not receive metrics. Extend the lifetime
    // of the metrics that expired during that time.
    if (now - from > 2 * checkIntervalMs) this.#store.resume(from, now)
    this.#check()
  }

  /** Raises one alert per outage, however long it lasts. Forgets peers that have left. */
  #check(): void {
    const { clock, members, isExcused, policy } = this.#deps
    const now = clock.monotonic()
    const current = new Set(members())
    for (const peer of this.#store.peers()) {
      const expired = [...this.#store.of(peer)].filter(({ expiresAt }) => expiresAt <= now)
      // Without a membership, a peer drops out of `members` by the very expiry that needs an alert.
      if (policy.membershipOf(peer) !== 'non-member') {
        const unreported = expired.filter(({ alerted }) => !alerted)
        if (unreported.length > 0 && isExcused?.(peer) !== true) this.#alert(peer, unreported)
      }
      const keptMs = this.#mayReturn(peer) ? ABSENT_FOR_MS : 0
      if (!current.has(peer) && [...this.#store.of(peer)].every(({ expiresAt }) => expiresAt + keptMs <= now)) {
        this.#store.forget(peer)
        this.#expiredSince.delete(peer)
      }
    }
  }

  #alert(peer: PeerId, expired: readonly { metric: Metric; alerted: boolean }[]): void {
    const { clock, logger, isConnected } = this.#deps
    for (const stored of expired) {
      stored.alerted = true
      const alert = { ...stored.metric, triggeredAt: nanosOf(clock.now()) }
      for (const listener of this.#alertListeners) listener(alert)
    }
    if (this.#expiredSince.has(peer)) return
    const fields = { peer, metrics: expired.map(({ metric }) => metric.name) }
    if (isConnected?.(peer) === false) {
      logger.debug(METRICS_EXPIRED, fields)
      return
    }
    this.#expiredSince.set(peer, clock.monotonic())
    logger.warn(METRICS_EXPIRED, fields)
  }

  #logRecovery({ peer }: Metric): void {
    const { clock, logger } = this.#deps
    const since = this.#expiredSince.get(peer)
    if (since === undefined || [...this.#store.of(peer)].some(({ alerted }) => alerted)) return
    this.#expiredSince.delete(peer)
    logger.info('a peer is publishing metrics again', { peer, after: formatGoDuration(clock.monotonic() - since) })
  }

  #warn(key: string, text: string, fields: Record<string, unknown>): void {
    const { clock, logger } = this.#deps
    const now = clock.monotonic()
    const last = this.#warned.get(key)
    if (last !== undefined && now - last < WARN_INTERVAL_MS) return
    this.#warned.set(key, now)
    logger.warn(text, fields)
  }
}

const withoutOldPrefix = (data: Uint8Array): Uint8Array =>
  OLD_PREFIX.every((byte, i) => data[i] === byte) ? data.subarray(OLD_PREFIX.length) : data

/** A pattern is enough to read this one field, and much cheaper than decoding every ping. */
function statedTtlOf(ping: string): number | undefined {
  const [, ms] = /[{,]"ttl_ms":(\d{1,12})[,}]/.exec(ping) ?? []
  return ms === undefined ? undefined : Number(ms)
}

/** A metric's value without the counter in pings, which changes all the time and is not worth waking all members for. */
const newsIn = (metric: Metric | undefined): string | undefined => metric?.value.replace(/"pins_completed":\d+/, '')
