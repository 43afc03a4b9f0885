import type { Clock, Logger, PeerId, PeerSet, Startable } from '@cluster/interface'
import { type IntervalKey, LIVE_SETTINGS, type LiveSettings, type PartSettings } from '@cluster/peer-kit'
import type { Capacity, ControlledTracker } from '@cluster/replica'
import { Loop } from '@cluster/runtime'
import type { AccountService } from '../accounts/index.ts'
import type { PinService } from '../claims/index.ts'
import type { ReplicaObserver } from '../holdings/observer.ts'
import type { MonitorService } from '../membership/monitor/index.ts'
import type { PubSubMonitor } from '../membership/monitor/monitor.ts'
import { decodePing } from '../membership/peers/identity.ts'
import type { AdminStates, Connectivity } from '../membership/peers/index.ts'
import type { Placement } from '../placement/index.ts'
import type { StatusService } from '../status/index.ts'

export interface TasksDeps {
  readonly tracker: Pick<ControlledTracker, 'recoverAll'>
  readonly self: PeerId
  readonly settings: PartSettings
  readonly peerSet: Pick<PeerSet, 'isTrusted'>
  readonly capacity: Capacity
  readonly adminStates: AdminStates
  readonly monitor: Pick<PubSubMonitor, 'onMetric'>
  readonly peerNames: Startable
  readonly checker: Startable
  readonly replicas: ReplicaObserver
  readonly connectivity: Connectivity
  readonly monitoring: MonitorService
  readonly historyMaintenance: Startable
  readonly placement: Placement
  readonly status: StatusService
  readonly pins: PinService
  readonly accounts: AccountService
  readonly reclaimer: Startable
  readonly clock: Clock
  readonly logger: Logger
}

/** The background work of a peer, and the events by which one task wakes another. */
export class Tasks implements Startable {
  readonly #deps: TasksDeps
  readonly #push: MonitorService['push']
  readonly #health: StatusService['health']
  readonly #reconciler: Placement['reconciler']
  readonly #all: readonly Startable[]
  /** The tasks whose interval may change. */
  readonly #timed: readonly { readonly key: IntervalKey; readonly task: Loop }[]
  #isRunning = false
  hasStarted = false

  constructor(deps: TasksDeps) {
    const { settings, clock, logger, tracker, replicas, monitoring, status, placement, pins, accounts } = deps
    this.#deps = deps
    this.#push = monitoring.push
    this.#health = status.health
    this.#reconciler = placement.reconciler
    const timed = (name: string, key: IntervalKey, run: (signal: AbortSignal) => Promise<void>) => ({
      key,
      task: new Loop({
        name,
        intervalMs: () => settings[key],
        clock,
        logger,
        run: async (signal) => void (await run(signal)),
      }),
    })
    this.#timed = [
      timed('recover', 'pinRecoverIntervalMs', (signal) => drain(tracker.recoverAll({ signal }))),
      timed('expiry', 'stateSyncIntervalMs', (signal) => pins.expire(signal)),
    ]
    this.#all = [
      deps.peerNames,
      replicas.reporter,
      this.#push,
      monitoring.relay,
      monitoring.announcer,
      deps.reclaimer,
      deps.capacity,
      ...this.#timed.map(({ task }) => task),
      deps.checker,
      deps.historyMaintenance,
      ...accounts.tasks,
      this.#reconciler,
      this.#health,
    ]
    this.#listen()
  }

  /** A failing task does not make this reject. */
  async start(): Promise<void> {
    this.#isRunning = true
    this.hasStarted = true
    for (const task of this.#all) await task.start()
  }

  async stop(): Promise<void> {
    this.#isRunning = false
    await Promise.all(this.#all.map((task) => task.stop()))
  }

  /** Applies new settings. A task whose interval changed runs immediately. */
  configure(next: LiveSettings): void {
    const { settings } = this.#deps
    const due = this.#timed.filter(({ key }) => next[key] !== settings[key])
    for (const key of LIVE_SETTINGS) Object.assign(settings, { [key]: next[key] })
    if (!this.#isRunning) return
    for (const { task } of due) task.trigger()
    // Publish metrics right away: other peers may need to know that this peer's `disable_repinning` setting or its tags
    // have changed.
    this.#push.now()
    this.#health.soon()
  }

  #listen(): void {
    const { self, monitor, peerSet, adminStates, replicas, connectivity, capacity } = this.#deps
    monitor.onMetric((metric) => capacity.members.observe(metric))
    monitor.onMetric(({ name, peer, value }) => {
      if (name !== 'ping' || peer === self || !peerSet.isTrusted(peer)) return
      const ping = decodePing(value)
      adminStates.merge(ping.upkeep)
      const report = replicas.reports.get(peer)
      const hasChanged = report?.kind === 'current' && report.isInSync !== (ping.isInSync === true)
      // The other peer may be waiting for this one to agree that a third has failed.
      const isDisputed = connectivity
        .reportOf(peer)
        ?.unreachable?.some((other) => replicas.reports.get(other)?.isReachable)
      if (report === undefined || hasChanged || isDisputed) this.#health.soon()
    })
    replicas.onUnreachable(() => this.#push.ping())
    connectivity.onRelaying(() => this.#push.ping())
    adminStates.onChange(() => {
      // Publish all metrics now. The ping carries the changed admin record, and if this peer is no longer drained,
      // other peers need its informer metrics again.
      this.#push.again()
      if (this.#isRunning) this.#reconciler.wake({ isUrgent: true })
      this.#health.soon()
    })
    replicas.reporter.onOutOfSync(() => {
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
