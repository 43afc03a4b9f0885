import type { Startable } from '@cluster/interface'
import { HistoryMaintenance } from '../history/maintenance.ts'
import { Reconciler } from '../reconciler/reconciler.ts'
import { HealthMonitor } from '../replicas/health.ts'
import { AUDIT_INTERVAL_MS, Auditor } from './auditor.ts'
import { type IntervalKey, LIVE_SETTINGS, type LiveSettings } from './config.ts'
import { unpinExpired } from './expiry.ts'
import { decodePing } from './identity.ts'
import { tasksLeft } from './liveness.ts'
import { Loop } from './loop.ts'
import { MetricsPush } from './metrics-push.ts'
import type { ClusterParts } from './parts.ts'

/** The background work of a peer. */
export class Tasks implements Startable {
  readonly push: MetricsPush
  readonly health: HealthMonitor
  readonly reconciler: Reconciler
  readonly #parts: ClusterParts
  readonly #all: readonly Startable[]
  /** The tasks whose interval may change. */
  readonly #timed: readonly { readonly key: IntervalKey; readonly task: Loop }[]
  #isRunning = false

  constructor(parts: ClusterParts) {
    this.#parts = parts
    const { settings, clock, logger, tracker, replicas } = parts
    this.push = new MetricsPush({
      ...parts,
      pingIntervalMs: settings.monitorPingIntervalMs,
      leavesToOthers: () => tasksLeft(settings),
      isInSync: () => replicas.reporter.isInSync,
    })
    this.reconciler = new Reconciler(parts)
    this.health = new HealthMonitor(parts, () => this.reconciler.wake({ isUrgent: false }))
    const loop = (name: string, intervalMs: number | (() => number), run: (signal: AbortSignal) => Promise<void>) =>
      new Loop({ name, intervalMs, clock, logger, run: async (signal) => void (await run(signal)) })
    const timed = (name: string, key: IntervalKey, run: (signal: AbortSignal) => Promise<void>) => ({
      key,
      task: loop(name, () => settings[key], run),
    })
    const auditor = new Auditor(parts)
    this.#timed = [
      timed('recover', 'pinRecoverIntervalMs', (signal) => drain(tracker.recoverAll({ signal }))),
      timed('expiry', 'stateSyncIntervalMs', (signal) => unpinExpired(parts, signal, parts.steadyClock)),
    ]
    this.#all = [
      replicas.reporter,
      this.push,
      parts.capacity,
      parts.comparison,
      ...this.#timed.map(({ task }) => task),
      loop('verify', AUDIT_INTERVAL_MS, (signal) => auditor.run(signal)),
      new HistoryMaintenance(parts),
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

  /** A task whose interval has changed runs now. */
  configure(next: LiveSettings): void {
    const { settings } = this.#parts
    const due = this.#timed.filter(({ key }) => next[key] !== settings[key])
    for (const key of LIVE_SETTINGS) Object.assign(settings, { [key]: next[key] })
    if (!this.#isRunning) return
    for (const { task } of due) task.trigger()
    // The others may have to know that this peer repins, or where it belongs.
    this.push.now()
    this.health.soon()
  }

  #listen(): void {
    const { self, monitor, consensus, upkeep, replicas, capacity } = this.#parts
    monitor.onMetric((metric) => capacity.members.observe(metric))
    monitor.onMetric(({ name, peer, value }) => {
      if (name !== 'ping' || peer === self || !consensus.peers().includes(peer)) return
      const ping = decodePing(value)
      upkeep.hear(ping.upkeep)
      const report = replicas.reports.get(peer)
      const isNews = report?.kind === 'current' && report.isInSync !== (ping.isInSync === true)
      if (report === undefined || isNews) this.health.soon()
    })
    upkeep.onNews(() => {
      // The others hear of it at once, and of the metrics of a peer that is not drained any more.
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
    // The tracker logs what it has queued again.
  }
}
