import {
  type Clock,
  type Informer,
  type Logger,
  type Metric,
  type Monitor,
  nanosOf,
  type PeerId,
  type Startable,
} from '@cluster/interface'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { Capacity } from '@cluster/replica'
import { Loop } from '@cluster/runtime'
import type { AdminStates, LinksReport } from '../peers/index.ts'
import { encodePing, type OwnIdentity, pingLifetimeMs } from '../peers/index.ts'
import { USUAL_TTL_MS } from './lifetime.ts'
import type { MetricRelay } from './relay.ts'

export interface MetricsPushDeps {
  self: PeerId
  identity: OwnIdentity
  ipfs: Pick<IpfsPort, 'acceptsAnyDag'>
  informers: readonly Informer[]
  monitor: Pick<Monitor, 'receive'>
  relay: Pick<MetricRelay, 'publish' | 'isRelayed'>
  pingIntervalMs: number
  /** The cluster-wide tasks that this peer opts out of. */
  leavesToOthers: () => readonly string[]
  /**
   * Whether this peer's IPFS node had exactly the pins allocated to it, the last time that this peer reported which
   * replicas it has.
   */
  isInSync: () => boolean
  linksReport: () => LinksReport
  tracker: { readonly pinsCompleted: number }
  adminStates: AdminStates
  capacity: { readonly own: Pick<Capacity['own'], 'onNews' | 'report'> }
  clock: Clock
  logger: Logger
}

/** Other peers can ask this peer to publish its metrics. This peer does so at most once per this interval. */
const REQUEST_INTERVAL_MIN_MS = 1_000
/** The default ping interval. A longer one applies only after the start. */
const STARTING_MS = 15_000

/**
 * Publishes this peer's metrics: a ping every interval, and each informer's metrics at half their TTL. The ping never
 * waits for IPFS. It carries the last known IPFS ID, which is refreshed in parallel.
 */
export class MetricsPush implements Startable {
  readonly #clock: Clock
  readonly #refresh: Loop
  readonly #pushes: readonly Loop[]
  readonly #ping: Loop
  #startedAt: number | undefined
  #claimedInSync = false
  #requestedAt = Number.NEGATIVE_INFINITY

  constructor(deps: MetricsPushDeps) {
    const { identity, informers, pingIntervalMs, relay, clock, logger } = deps
    this.#clock = clock
    const loop = (name: string, intervalMs: number, run: (signal: AbortSignal) => Promise<number | undefined>) =>
      new Loop({ name, intervalMs, clock, logger, run })
    const ping = loop('ping', pingIntervalMs, async () => {
      this.#claimedInSync = deps.isInSync()
      await relay.publish(pingMetric(deps))
      // A starting peer cannot claim `in_sync` yet, and until it does, every count of replicas queries it.
      const isStarting = !this.#claimedInSync && clock.monotonic() - (this.#startedAt ?? 0) < STARTING_MS
      return isStarting ? Math.min(pingIntervalMs, STARTING_MS) : undefined
    })
    this.#refresh = loop('refresh of the IPFS id', pingIntervalMs, async (signal) => {
      const before = identity.current.ipfsId
      await identity.refresh(signal)
      if (identity.current.ipfsId !== before) ping.trigger()
      return undefined
    })
    const informing = informers.map((informer) =>
      loop(`metrics ${informer.names.join()}`, informer.ttlMs / 2, (signal) => inform(informer, deps, signal)),
    )
    this.#ping = ping
    this.#pushes = [ping, ...informing]
    deps.capacity.own.onNews(() => this.again())
  }

  async start(): Promise<void> {
    this.#startedAt = this.#clock.monotonic()
    for (const loop of [this.#refresh, ...this.#pushes]) await loop.start()
  }

  async stop(): Promise<void> {
    await Promise.all([this.#refresh, ...this.#pushes].map((loop) => loop.stop()))
  }

  /** Publishes all metrics immediately, because another peer has no current metrics from this peer. Rate-limited. */
  now(): void {
    const now = this.#clock.monotonic()
    if (now - this.#requestedAt < REQUEST_INTERVAL_MIN_MS) return
    this.#requestedAt = now
    this.again()
  }

  /**
   * Call this when the pins in this peer's IPFS node no longer match the pinset. If the last ping said that they match
   * (`in_sync`), a new ping is sent immediately, because other peers rely on that flag.
   */
  retractInSync(): void {
    if (this.#claimedInSync) this.#ping.trigger()
  }

  /** Publishes the ping again, because its value has changed. */
  ping(): void {
    if (this.#startedAt !== undefined) this.#ping.trigger()
  }

  /** Publishes all metrics again, because their values have changed. */
  again(): void {
    // A joining peer is asked for its ID before it knows the members. Its ping would make all of them gossip.
    if (this.#startedAt === undefined) return
    for (const loop of this.#pushes) loop.trigger()
  }
}

const pingMetric = ({
  self,
  identity,
  ipfs,
  leavesToOthers,
  isInSync,
  linksReport,
  tracker,
  adminStates,
  capacity,
  relay,
  clock,
  pingIntervalMs,
}: MetricsPushDeps): Metric => ({
  name: 'ping',
  peer: self,
  value: encodePing(identity.current, {
    leavesToOthers: leavesToOthers(),
    upkeep: adminStates.records,
    isInSync: isInSync(),
    isRelayed: relay.isRelayed,
    // From this, the others tell whose nodes would reject the same content.
    isEmbedded: ipfs.acceptsAnyDag(),
    pinsCompleted: tracker.pinsCompleted,
    space: capacity.own.report(),
    links: linksReport(),
    ttlMs: pingLifetimeMs(pingIntervalMs) === USUAL_TTL_MS ? undefined : Math.round(pingLifetimeMs(pingIntervalMs)),
  }),
  expire: nanosOf(clock.now() + pingLifetimeMs(pingIntervalMs)),
  valid: true,
  weight: 0n,
  partitionable: false,
  receivedAt: 0n,
})

/**
 * Publishes an informer's valid metrics. After a failure, it retries once a quarter of their TTL has passed. A drained
 * peer only records its metrics locally. Go peers then allocate no pins to it, because they skip peers that publish no
 * metrics.
 */
async function inform(
  informer: Informer,
  { self, adminStates, monitor, relay, logger }: MetricsPushDeps,
  signal: AbortSignal,
): Promise<number | undefined> {
  const metrics = await informer.metrics({ signal })
  try {
    const isDrained = adminStates.peers('drain').includes(self)
    for (const metric of metrics) if (metric.valid) await (isDrained ? monitor.receive(metric) : relay.publish(metric))
    return undefined
  } catch (err) {
    logger.warn('cannot publish metrics', { names: informer.names, err })
    return informer.ttlMs / 4
  }
}
