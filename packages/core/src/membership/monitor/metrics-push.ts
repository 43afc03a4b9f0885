import { type Clock, type Informer, type Metric, type Monitor, nanosOf, type PeerId } from '@cluster/interface'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { Capacity } from '@cluster/replica'
import type { Loop, Workers } from '@cluster/runtime'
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
  workers: Workers
  clock: Clock
}

/** Other peers can ask this peer to publish its metrics. This peer does so at most once per this interval. */
const REQUEST_INTERVAL_MIN_MS = 1_000
/** The default ping interval. A longer one applies only after the start. */
const STARTING_MS = 15_000

/**
 * Publishes this peer's metrics: a ping every interval, and each informer's metrics at half their TTL. The ping never
 * waits for IPFS. It carries the last known IPFS ID, which is refreshed in parallel.
 */
export class MetricsPush {
  readonly #clock: Clock
  readonly #pushes: readonly Loop[]
  readonly #ping: Loop
  #claimedInSync = false
  #requestedAt = Number.NEGATIVE_INFINITY

  constructor(deps: MetricsPushDeps) {
    const { identity, informers, pingIntervalMs, relay, workers, clock } = deps
    this.#clock = clock
    const refresh = async (signal: AbortSignal) => {
      const before = identity.current.ipfsId
      await identity.refresh(signal)
      if (identity.current.ipfsId !== before) this.ping()
    }
    const ping = async () => {
      this.#claimedInSync = deps.isInSync()
      await relay.publish(pingMetric(deps))
      // A starting peer cannot claim `in_sync` yet, and until it does, every count of replicas queries it.
      const isStarting = !this.#claimedInSync && workers.uptimeMs < STARTING_MS
      return isStarting ? Math.min(pingIntervalMs, STARTING_MS) : undefined
    }
    workers.add({ name: 'refreshing the IPFS ID', intervalMs: pingIntervalMs, run: refresh })
    this.#ping = workers.add({ name: 'publishing the ping', intervalMs: pingIntervalMs, run: ping })
    const informing = informers.map((informer) =>
      workers.add({
        name: `publishing the metrics ${informer.names.join()}`,
        intervalMs: informer.ttlMs / 2,
        retryMs: () => informer.ttlMs / 4,
        run: (signal) => inform(informer, deps, signal),
      }),
    )
    this.#pushes = [this.#ping, ...informing]
    deps.capacity.own.onNews(() => this.again())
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
    this.#ping.trigger()
  }

  /**
   * Publishes all metrics again, because their values have changed. Does nothing before the workers start: a joining peer
   * is asked for its ID before it knows the members, and its ping would make all of them gossip.
   */
  again(): void {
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
 * Publishes an informer's valid metrics. A drained peer only records its metrics locally. Go peers then allocate no pins
 * to it, because they skip peers that publish no metrics.
 */
async function inform(informer: Informer, deps: MetricsPushDeps, signal: AbortSignal): Promise<void> {
  const { self, adminStates, monitor, relay } = deps
  const metrics = await informer.metrics({ signal })
  const isDrained = adminStates.peers('drain').includes(self)
  for (const metric of metrics) if (metric.valid) await (isDrained ? monitor.receive(metric) : relay.publish(metric))
}
