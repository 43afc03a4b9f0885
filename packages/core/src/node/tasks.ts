import type { Startable } from '@cluster/interface'
import { Loop } from '@cluster/runtime'
import type { ClusterDeps } from '../cluster/deps.ts'
import { AUDIT_INTERVAL_MS, Auditor } from '../content/auditor.ts'
import { HistoryMaintenance } from '../history/maintenance.ts'
import { MetricsPush } from '../monitor/metrics-push.ts'
import { decodePing } from '../peers/identity.ts'
import { skippedTasksOf } from '../peers/liveness.ts'
import { unpinExpired } from '../pins/expiry/expiry.ts'
import { Reconciler } from '../placement/reconciler/reconciler.ts'
import { type IntervalKey, LIVE_SETTINGS, type LiveSettings } from '../settings/cluster.ts'
import { HealthMonitor } from '../status/health.ts'

/** The background work of a peer. */
export class Tasks implements Startable {
  readonly push: MetricsPush
  readonly health: HealthMonitor
  readonly reconciler: Reconciler
  readonly #deps: ClusterDeps
  readonly #all: readonly Startable[]
  /** The tasks whose interval may change. */
  readonly #timed: readonly { readonly key: IntervalKey; readonly task: Loop }[]
  #isRunning = false

  constructor(deps: ClusterDeps) {
    this.#deps = deps
    const { settings, clock, logger, tracker, replicas } = deps
    this.push = new MetricsPush({
      ...deps,
      pingIntervalMs: settings.monitorPingIntervalMs,
      leavesToOthers: () => skippedTasksOf(settings),
      isInSync: () => replicas.reporter.isInSync,
    })
    this.reconciler = new Reconciler(deps)
    this.health = new HealthMonitor(deps, () => this.reconciler.wake({ isUrgent: false }))
    const loop = (name: string, intervalMs: number | (() => number), run: (signal: AbortSignal) => Promise<void>) =>
      new Loop({ name, intervalMs, clock, logger, run: async (signal) => void (await run(signal)) })
    const timed = (name: string, key: IntervalKey, run: (signal: AbortSignal) => Promise<void>) => ({
      key,
      task: loop(name, () => settings[key], run),
    })
    const auditor = new Auditor(deps)
    this.#timed = [
      timed('recover', 'pinRecoverIntervalMs', (signal) => drain(tracker.recoverAll({ signal }))),
      timed('expiry', 'stateSyncIntervalMs', (signal) => unpinExpired(deps, signal, deps.steadyClock)),
    ]
    this.#all = [
      replicas.reporter,
      this.push,
      deps.capacity,
      ...this.#timed.map(({ task }) => task),
      loop('verify', AUDIT_INTERVAL_MS, (signal) => auditor.run(signal)),
      new HistoryMaintenance(deps),
      this.reconciler,
      this.health,
    ]
    this.#listen()
  }

  async start(): Promise<void> {
    this.#isRunning = true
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
    this.push.now()
    this.health.soon()
  }

  #listen(): void {
    const { self, monitor, consensus, adminStates, replicas, capacity } = this.#deps
    monitor.onMetric((metric) => capacity.members.observe(metric))
    monitor.onMetric(({ name, peer, value }) => {
      if (name !== 'ping' || peer === self || !consensus.peers().includes(peer)) return
      const ping = decodePing(value)
      adminStates.merge(ping.upkeep)
      const report = replicas.reports.get(peer)
      const hasChanged = report?.kind === 'current' && report.isInSync !== (ping.isInSync === true)
      if (report === undefined || hasChanged) this.health.soon()
    })
    adminStates.onChange(() => {
      // Publish all metrics now. The ping carries the changed admin record, and if this peer is no longer drained,
      // other peers need its informer metrics again.
      this.push.again()
      if (this.#isRunning) this.reconciler.wake({ isUrgent: true })
      this.health.soon()
    })
    replicas.reporter.onOutOfSync(() => {
      this.push.retractInSync()
      this.health.soon()
    })
  }
}

async function drain(items: AsyncIterable<unknown>): Promise<void> {
  for await (const _ of items) {
    // Nothing to do: the tracker logs the pins that it requeues.
  }
}
