import type { AbortOptions, Informer, Logger, Metric } from '@cluster/interface'
import { isIpfsUnreachable } from '@cluster/peer-kit'
import { isFull, type Space, type SpaceDeps, spaceOf } from '@cluster/replica'
import type { DiskConfig } from './config.ts'
import { type InformerDeps, metricOf } from './metric.ts'

/**
 * The maximum weight of a metric, which is a signed 64-bit integer. Without this cap, the free space of an unlimited
 * repository would overflow the weight.
 */
const WEIGHT_MAX = 2n ** 63n - 1n

export interface DiskInformerDeps extends InformerDeps, SpaceDeps {
  /** Called with each measurement of the free space. */
  onSpace?: (space: Space) => void
  /** Whether the IPFS repository cannot be written. The metric is then invalid, as on a full peer. */
  isReadOnly?: () => boolean
  logger: Logger
}

/**
 * Reports the free (or used) space of IPFS. A peer whose free space has dropped to `reserve_bytes` publishes no valid
 * metric, and so gets no new pins.
 */
export class DiskInformer implements Informer {
  readonly names: readonly string[]
  readonly ttlMs: number
  readonly #deps: DiskInformerDeps
  readonly #reserveBytes: number | undefined
  #failed = false
  #full = false

  constructor(config: DiskConfig, deps: DiskInformerDeps) {
    this.names = [config.metric_type]
    this.ttlMs = config.metric_ttl
    this.#reserveBytes = config.reserve_bytes
    this.#deps = deps
  }

  async metrics(options: AbortOptions = {}): Promise<readonly Metric[]> {
    const [name = ''] = this.names
    const measured = await this.#measure(name, options)
    return [metricOf(this.#deps, name, this.ttlMs, this.#deps.isReadOnly?.() ? undefined : measured)]
  }

  async #measure(name: string, options: AbortOptions): Promise<{ value: string; weight: bigint } | undefined> {
    const { ipfs, onSpace, logger } = this.#deps
    try {
      if (name === 'reposize') {
        const { repoSize } = await ipfs.repoStat(options)
        this.#failed = false
        return { value: String(repoSize), weight: -repoSize }
      }
      const space = await spaceOf(this.#deps, this.#reserveBytes, options)
      const { free } = space
      this.#failed = false
      onSpace?.(space)
      const wasFull = this.#full
      this.#full = isFull(space)
      if (!this.#full) return { value: String(free), weight: free < WEIGHT_MAX ? free : WEIGHT_MAX }
      if (!wasFull)
        logger.warn(
          'reported freespace is 0: this peer is full and gets no more pins. Free disk space, or raise the storage limit of IPFS',
          { ...space },
        )
    } catch (err) {
      if (this.#failed || options.signal?.aborted || isIpfsUnreachable(err)) return undefined
      this.#failed = true
      logger.warn('cannot measure the free space of IPFS', { err })
    }
    return undefined
  }
}
