import type { Informer, Metric, PinTracker } from '@cluster/interface'
import type { PinQueueConfig } from './config.ts'
import { type InformerDeps, metricOf } from './metric.ts'

/** Reports the length of this peer's pin queue. Shorter is better. */
export class PinQueueInformer implements Informer {
  readonly names = ['pinqueue']
  readonly ttlMs: number
  readonly #bucket: number
  readonly #deps: InformerDeps & { tracker: Pick<PinTracker, 'pinQueueSize'> }

  constructor(config: PinQueueConfig, deps: InformerDeps & { tracker: Pick<PinTracker, 'pinQueueSize'> }) {
    this.ttlMs = config.metric_ttl
    this.#bucket = Math.max(1, config.weight_bucket_size)
    this.#deps = deps
  }

  async metrics(): Promise<readonly Metric[]> {
    const size = this.#deps.tracker.pinQueueSize()
    const weight = -BigInt(Math.floor(size / this.#bucket))
    return [metricOf(this.#deps, 'pinqueue', this.ttlMs, { value: String(size), weight })]
  }
}
