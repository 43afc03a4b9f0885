import type { Alert, Metric, MetricHistory, PeerSet } from '@cluster/interface'
import { AlertLog } from '../common/alert-log.ts'
import { MetricHistories } from './history.ts'
import { MetricsPush, type MetricsPushDeps } from './metrics-push.ts'

export interface MonitorServiceDeps extends MetricsPushDeps {
  readonly peerSet: Pick<PeerSet, 'storagePeers'>
}

/** Publishes this peer's metrics, and answers questions about the metrics of all peers. */
export class MonitorService {
  readonly push: MetricsPush
  readonly #deps: MonitorServiceDeps
  readonly #histories = new MetricHistories()
  readonly #alerts = new AlertLog()

  constructor(deps: MonitorServiceDeps) {
    this.#deps = deps
    this.push = new MetricsPush(deps)
    deps.monitor.onMetric((metric) => this.#histories.take(metric))
    deps.monitor.onAlert((alert) => this.#alerts.add(alert))
  }

  names(): readonly string[] {
    return this.#deps.monitor.names()
  }

  latest(name: string): readonly Metric[] {
    return this.#deps.monitor.latest(name)
  }

  history(name: string): readonly MetricHistory[] {
    return this.#histories.of(name, this.#deps.peerSet.storagePeers())
  }

  /** The latest alerts about expired metrics, newest first. */
  alerts(): readonly Alert[] {
    return this.#alerts.latest
  }
}
