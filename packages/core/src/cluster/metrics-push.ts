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
import type { Capacity } from '../capacity/capacity.ts'
import type { AdminStates } from './admin-states.ts'
import { encodePing, type OwnIdentity } from './identity.ts'
import { Loop } from './loop.ts'

export interface MetricsPushDeps {
  self: PeerId
  identity: OwnIdentity
  informers: readonly Informer[]
  monitor: Monitor
  pingIntervalMs: number
  /** Work for the whole cluster in which this peer does not take part. */
  leavesToOthers: () => readonly string[]
  /** Whether the last replica report of this peer was empty. */
  isInSync: () => boolean
  adminStates: AdminStates
  capacity: Pick<Capacity, 'own'>
  clock: Clock
  logger: Logger
}

/** When several peers ask for metrics, they are published once in this time. */
const REQUEST_PAUSE_MS = 1_000

/**
 * Publishes the metrics of this peer: a ping at each interval, and what the informers measure after half of its time to
 * live. The ping does not wait for IPFS. It has the last known id of IPFS, which is refreshed at the same time.
 */
export class MetricsPush implements Startable {
  readonly #clock: Clock
  readonly #refresh: Loop
  readonly #pushes: readonly Loop[]
  readonly #ping: Loop
  #toldInSync = false
  #requestedAt = Number.NEGATIVE_INFINITY

  constructor(deps: MetricsPushDeps) {
    const { identity, informers, pingIntervalMs, monitor, clock, logger } = deps
    this.#clock = clock
    const loop = (name: string, intervalMs: number, run: (signal: AbortSignal) => Promise<number | undefined>) =>
      new Loop({ name, intervalMs, clock, logger, run })
    const ping = loop('ping', pingIntervalMs, async () => {
      this.#toldInSync = deps.isInSync()
      await monitor.publish(pingMetric(deps))
      return undefined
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
    for (const loop of [this.#refresh, ...this.#pushes]) await loop.start()
  }

  async stop(): Promise<void> {
    await Promise.all([this.#refresh, ...this.#pushes].map((loop) => loop.stop()))
  }

  /** Publishes all metrics now, for a peer that lacks them. */
  now(): void {
    const now = this.#clock.monotonic()
    if (now - this.#requestedAt < REQUEST_PAUSE_MS) return
    this.#requestedAt = now
    this.again()
  }

  /** Pings now if the last ping said that this peer is in sync, since the others rely on that. */
  retractInSync(): void {
    if (this.#toldInSync) this.#ping.trigger()
  }

  /** Publishes all metrics again, because their values have changed. */
  again(): void {
    for (const loop of this.#pushes) loop.trigger()
  }
}

/** How long a ping counts. There are two pings in this time. */
export const pingLifetimeMs = (intervalMs: number): number => 2 * intervalMs

const pingMetric = ({
  self,
  identity,
  leavesToOthers,
  isInSync,
  adminStates,
  capacity,
  clock,
  pingIntervalMs,
}: MetricsPushDeps): Metric => ({
  name: 'ping',
  peer: self,
  value: encodePing(identity.current, {
    leavesToOthers: leavesToOthers(),
    upkeep: adminStates.notes,
    isInSync: isInSync(),
    space: capacity.own.report(),
  }),
  expire: nanosOf(clock.now() + pingLifetimeMs(pingIntervalMs)),
  valid: true,
  weight: 0n,
  partitionable: false,
  receivedAt: 0n,
})

/**
 * Publishes the valid metrics. If that fails, it is tried again after a quarter of their time to live. While this peer is
 * drained, it keeps them for itself: Go peers give no pins to a peer without metrics.
 */
async function inform(
  informer: Informer,
  { self, adminStates, monitor, logger }: MetricsPushDeps,
  signal: AbortSignal,
): Promise<number | undefined> {
  const metrics = await informer.metrics({ signal })
  try {
    const isDrained = adminStates.peers('drain').includes(self)
    for (const metric of metrics)
      if (metric.valid) await (isDrained ? monitor.receive(metric) : monitor.publish(metric))
    return undefined
  } catch (err) {
    logger.warn('cannot publish metrics', { names: informer.names, err })
    return informer.ttlMs / 4
  }
}
