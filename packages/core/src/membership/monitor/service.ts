import type { Alert, Metric, MetricHistory, PeerStatus } from '@cluster/interface'
import { AlertLog } from '@cluster/peer-kit'
import { Announcer, type AnnouncerDeps } from './announcer.ts'
import { MetricHistories } from './history.ts'
import { MetricHub } from './hub.ts'
import { MetricsPush, type MetricsPushDeps } from './metrics-push.ts'
import { MetricRelay, type RelayDeps } from './relay.ts'

export interface MonitorServiceDeps extends Omit<MetricsPushDeps & RelayDeps & AnnouncerDeps, 'relay' | 'hub'> {
  readonly consensus: { status(): Pick<PeerStatus, 'leader'> }
}

/** Publishes this peer's metrics, and answers questions about the metrics of all peers. */
export class MonitorService {
  readonly push: MetricsPush
  readonly relay: MetricRelay
  readonly hub: MetricHub
  readonly announcer: Announcer
  readonly #deps: MonitorServiceDeps
  readonly #histories = new MetricHistories()
  readonly #alerts = new AlertLog()

  constructor(deps: MonitorServiceDeps) {
    this.#deps = deps
    // The leader is the one peer that all members agree on and stay connected to.
    const hub = () => deps.consensus.status().leader
    this.hub = new MetricHub({ ...deps, hub })
    this.relay = new MetricRelay({ ...deps, hub })
    this.push = new MetricsPush({ ...deps, relay: this.relay })
    this.relay.onChange(() => this.push.again())
    this.announcer = new Announcer(deps, () => this.push.again())
    deps.monitor.onMetric((metric) => this.#histories.take(metric))
    deps.monitor.onAlert((alert) => {
      if (deps.policy.watchesOtherPeers) this.#alerts.add(alert)
    })
  }

  /** Publishes this peer's metrics immediately. */
  publishMetrics(): void {
    this.push.now()
  }

  /** Publishes the metrics for a peer that may lack them. */
  onRequest(): void {
    const { self, monitor, informers } = this.#deps
    const hasAll = informers.every(({ names }) => names.every((name) => monitor.isValid(name, self)))
    if (this.relay.repeatsOnRequest || !hasAll) this.push.now()
  }

  metricNames(): readonly string[] {
    return this.#deps.monitor.names()
  }

  metrics(name: string): readonly Metric[] {
    return this.#deps.monitor.latest(name)
  }

  metricHistory(name: string): readonly MetricHistory[] {
    return this.#histories.of(name, this.#deps.peerSet.storagePeers())
  }

  /** The latest alerts about expired metrics, newest first. */
  expiryAlerts(): readonly Alert[] {
    return this.#alerts.latest
  }
}
