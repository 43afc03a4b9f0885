import { type AbortOptions, type Clock, ClusterError, type PeerId, type PeerSet, type Timer } from '@cluster/interface'
import type { AgedMetric, MetricTable, MetricWatch } from '@cluster/peer-kit/rpc'
import { unlessAborted } from '@cluster/runtime'
import type { PubSubMonitor } from './monitor.ts'

/**
 * Every member is told of a change, so changes are sent at most once per this time and member. That limits the hub to
 * 100 replies per second, however often the metrics change.
 */
const INTERVAL_PER_MEMBER_MS = 10
const WAIT_MAX_MS = 60_000

export interface HubDeps {
  readonly self: PeerId
  readonly peerSet: Pick<PeerSet, 'storagePeers'>
  readonly hub: () => PeerId | undefined
  readonly monitor: PubSubMonitor
  readonly clock: Clock
}

/** Collects the metrics of all members, and answers their long polls (docs/internals/architecture.md#metrics). */
export class MetricHub {
  readonly #deps: HubDeps
  readonly #waiting = new Set<() => void>()
  /** The position in the table of the latest change that members should not have to wait for. */
  #changedAt = 0
  #wokenAt = Number.NEGATIVE_INFINITY
  #waking: Timer | undefined

  constructor(deps: HubDeps) {
    this.#deps = deps
    deps.monitor.onChange((position) => {
      this.#changedAt = position
      this.#wakeSoon()
    })
  }

  report(from: PeerId, metrics: readonly AgedMetric[]): void {
    const foreign = metrics.find(({ metric }) => metric.peer !== from)
    if (foreign !== undefined)
      throw new ClusterError('BAD_REQUEST', { why: `peer ${from} reported a metric of peer ${foreign.metric.peer}` })
    for (const aged of metrics) this.#deps.monitor.receiveRelayed(aged)
  }

  /** Returns the metrics after a position in the table. Unless that is 0, first waits for a change or for `waitMs`. */
  async watch({ after, waitMs }: MetricWatch, { signal }: AbortOptions): Promise<MetricTable> {
    const { self, hub, monitor, peerSet, clock } = this.#deps
    // A table that the members do not report to would let their metrics expire.
    if (hub() !== self) throw new ClusterError('BAD_REQUEST', { why: `peer ${self} does not relay metrics` })
    if (after > 0) {
      const { promise, resolve } = Promise.withResolvers<void>()
      const wake = () => resolve()
      const timer = clock.schedule(Math.min(waitMs, WAIT_MAX_MS), wake)
      this.#waiting.add(wake)
      if (this.#changedAt > after) this.#wakeSoon()
      await unlessAborted(promise, signal).finally(() => {
        timer.cancel()
        this.#waiting.delete(wake)
      })
    }
    return monitor.sharedAfter(after, peerSet.storagePeers())
  }

  #wakeSoon(): void {
    const { clock, peerSet } = this.#deps
    if (this.#waking !== undefined || this.#waiting.size === 0) return
    const dueAt = this.#wokenAt + INTERVAL_PER_MEMBER_MS * peerSet.storagePeers().length
    this.#waking = clock.schedule(Math.max(0, dueAt - clock.monotonic()), () => {
      this.#waking = undefined
      this.#wokenAt = clock.monotonic()
      for (const wake of this.#waiting) wake()
    })
  }
}
