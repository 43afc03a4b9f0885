import type { PeerId, PeerSet, Startable } from '@cluster/interface'
import { type IntervalKey, LIVE_SETTINGS, type LiveSettings, type PartSettings } from '@cluster/peer-kit'
import type { Capacity, ControlledTracker } from '@cluster/replica'
import type { Loop, Workers } from '@cluster/runtime'
import type { PinService } from '../claims/index.ts'
import type { Holdings } from '../holdings/service.ts'
import type { MonitorService } from '../membership/monitor/index.ts'
import type { PubSubMonitor } from '../membership/monitor/monitor.ts'
import { decodePing } from '../membership/peers/identity.ts'
import type { AdminStates, Connectivity } from '../membership/peers/index.ts'
import type { Placement } from '../placement/index.ts'
import type { StatusService } from '../status/index.ts'

interface Stoppable {
  stop(): unknown
}

export interface TasksDeps {
  readonly tracker: Pick<ControlledTracker, 'recoverAll'>
  readonly self: PeerId
  readonly settings: PartSettings
  readonly peerSet: Pick<PeerSet, 'isTrusted'>
  readonly capacity: Capacity
  readonly adminStates: AdminStates
  readonly monitor: Pick<PubSubMonitor, 'onMetric'>
  readonly peerNames: Startable
  readonly checker: Stoppable
  readonly blockStore: Stoppable
  readonly links: Stoppable
  readonly holdings: Holdings
  readonly connectivity: Connectivity
  readonly monitoring: MonitorService
  readonly placement: Placement
  readonly status: StatusService
  readonly pins: PinService
  readonly reclaimer: Startable
  readonly workers: Workers
}

/** The background work of a peer, and the events by which one task wakes another. */
export class Tasks implements Startable {
  readonly #deps: TasksDeps
  readonly #push: MonitorService['push']
  readonly #health: StatusService['health']
  readonly #reconciler: Placement['reconciler']
  /** The parts that listen to events or keep timers, besides their workers. */
  readonly #parts: readonly Startable[]
  /** The tasks whose interval may change. */
  readonly #timed: readonly { readonly key: IntervalKey; readonly task: Loop }[]
  hasStarted = false

  constructor(deps: TasksDeps) {
    const { settings, workers, tracker, holdings, monitoring, status, placement, pins } = deps
    this.#deps = deps
    this.#push = monitoring.push
    this.#health = status.health
    this.#reconciler = placement.reconciler
    const timed = (name: string, key: IntervalKey, run: (signal: AbortSignal) => Promise<void>) => ({
      key,
      task: workers.add({ name, intervalMs: () => settings[key], run }),
    })
    this.#timed = [
      timed('recovering pins', 'pinRecoverIntervalMs', (signal) => drain(tracker.recoverAll({ signal }))),
      timed('expiring pins', 'stateSyncIntervalMs', (signal) => pins.expire(signal)),
    ]
    this.#parts = [deps.peerNames, holdings.reporter, monitoring.announcer, deps.reclaimer]
    this.#listen()
  }

  /** A failing task does not make this reject. */
  async start(): Promise<void> {
    this.hasStarted = true
    for (const part of this.#parts) await part.start()
    await this.#deps.workers.start()
  }

  async stop(): Promise<void> {
    const { workers, capacity, checker, blockStore, links } = this.#deps
    // All stop at once, since a worker may be waiting for a part.
    const parts = [workers, ...this.#parts, capacity, checker, blockStore, links, this.#health]
    await Promise.all(parts.map((part) => part.stop()))
  }

  /** Applies new settings. A task whose interval changed runs immediately. */
  configure(next: LiveSettings): void {
    const { settings } = this.#deps
    const due = this.#timed.filter(({ key }) => next[key] !== settings[key])
    for (const key of LIVE_SETTINGS) Object.assign(settings, { [key]: next[key] })
    if (!this.#deps.workers.isRunning) return
    for (const { task } of due) task.trigger()
    // Publish metrics right away: other peers may need to know that this peer's `disable_repinning` setting or its tags
    // have changed.
    this.#push.now()
    this.#health.soon()
  }

  #listen(): void {
    const { self, monitor, peerSet, adminStates, holdings, connectivity, capacity } = this.#deps
    monitor.onMetric((metric) => capacity.members.observe(metric))
    monitor.onMetric(({ name, peer, value }) => {
      if (name !== 'ping' || peer === self || !peerSet.isTrusted(peer)) return
      const ping = decodePing(value)
      adminStates.merge(ping.upkeep)
      const report = holdings.reports.get(peer)
      const hasChanged = report?.kind === 'current' && report.isInSync !== (ping.isInSync === true)
      // The other peer may be waiting for this one to agree that a third has failed.
      const isDisputed = connectivity
        .reportOf(peer)
        ?.unreachable?.some((other) => holdings.reports.get(other)?.isReachable)
      if (report === undefined || hasChanged || isDisputed) this.#health.soon()
    })
    holdings.onUnreachable(() => this.#push.ping())
    connectivity.onRelaying(() => this.#push.ping())
    adminStates.onChange(() => {
      // Publish all metrics now. The ping carries the changed admin record, and if this peer is no longer drained,
      // other peers need its informer metrics again.
      this.#push.again()
      this.#reconciler.wake({ isUrgent: true })
      this.#health.soon()
    })
    holdings.reporter.onOutOfSync(() => {
      this.#push.retractInSync()
      this.#health.soon()
    })
  }
}

async function drain(items: AsyncIterable<unknown>): Promise<void> {
  for await (const _ of items) {
    // Nothing to do: the tracker logs the pins that it requeues.
  }
}
