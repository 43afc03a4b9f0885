import type {
  AbortOptions,
  Alert,
  CidText,
  Clock,
  GlobalPinInfo,
  Logger,
  Monitor,
  PeerId,
  PeerSet,
  Pin,
  PinListOptions,
  ReplicaHealth,
  Timer,
} from '@cluster/interface'
import type { PartSettings } from '@cluster/peer-kit'
import { DUTY_CYCLE, DutyCycle } from '@cluster/peer-kit'
import type { History } from '@cluster/replica'
import { alertOf, type Loop, Stopwatch, type Workers } from '@cluster/runtime'
import { cidToBytes } from '@cluster/runtime/forms'
import type { Report } from '../holdings/report.ts'
import type { Holdings, SurveyOptions } from '../holdings/service.ts'
import { type AdminStates, decodePing, pingLifetimeMs, WHOLE_CLUSTER } from '../membership/peers/index.ts'
import { EditedPins } from './edited-pins.ts'
import { type FaultAlertsDeps, faultAlerts } from './fault-alerts.ts'
import { NewPins } from './new-pins.ts'
import { type Condition, type Counted, conditionsOf, type Tally, tallyOf } from './tally.ts'
import type { UnfetchedDeps } from './unfetched.ts'

export interface HealthDeps extends FaultAlertsDeps, UnfetchedDeps {
  readonly self: PeerId
  readonly settings: PartSettings
  readonly peerSet: Pick<PeerSet, 'storagePeers'>
  readonly adminStates: AdminStates
  readonly holdings: Holdings
  readonly history: Pick<History, 'onEntersOrLeaves' | 'onPin'>
  readonly monitor: Pick<Monitor, 'latest'> & FaultAlertsDeps['monitor']
  readonly workers: Workers
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * The CPU time to send and read a report of a thousand queued pins, of which a bulk change leaves many. It is estimated,
 * because the duration of a survey includes waits for members that are down.
 */
const MS_PER_THOUSAND_QUEUED = 10
/**
 * Minimum delay between two counts of the replicas. The delay grows with the cluster size, since every peer queries
 * every other.
 */
const INTERVAL_MIN_MS = 1_000
const INTERVAL_PER_MEMBER_MS = 150

/** Counts under-replicated and unavailable pins. Status, alerts, metrics and the dashboard all read these counts. */
export class HealthMonitor {
  readonly #deps: HealthDeps
  readonly #loop: Loop
  readonly #newPins: NewPins
  readonly #editedPins: EditedPins
  readonly #counting = new DutyCycle()
  readonly #onExceptions: () => void
  #latest: Tally | undefined
  #alerts: readonly Alert[] = []
  #intervalMs = 0
  /** The next scheduled count starts no earlier than this time, in monotonic milliseconds. */
  #idleUntil = 0
  #soon: Timer | undefined
  #wasDistrusted = false

  /**
   * `onExceptions` is called after each count that found work for the reconciler, such as pins that may be
   * under-replicated or on the wrong peers.
   */
  constructor(deps: HealthDeps, onExceptions: () => void) {
    const { clock, workers, settings, holdings, history } = deps
    this.#deps = deps
    this.#newPins = new NewPins(clock)
    this.#editedPins = new EditedPins(holdings, clock)
    this.#onExceptions = onExceptions
    const run = (signal: AbortSignal) => this.#run(signal)
    this.#loop = workers.add({ name: 'counting replicas', intervalMs: settings.monitorPingIntervalMs, run })
    holdings.onChange(() => this.soon())
    history.onEntersOrLeaves((cid, pin) => {
      // Before its start, a peer replays old writes.
      if (workers.isRunning) this.#newPins.changed(cid, pin)
    })
    history.onPin((pin, before) => this.#editedPins.written(pin, before))
  }

  stop(): void {
    this.#soon?.cancel()
  }

  /** The latest numbers of unhealthy pins. Undefined until the first count has finished. */
  get counts(): ReplicaHealth | undefined {
    return this.#latest?.counts
  }

  /** The members whose replicas `counts` includes, and those that were absent. */
  get counted(): Counted {
    return this.#latest ?? { confirming: [], absent: [] }
  }

  get alerts(): readonly Alert[] {
    return this.#alerts
  }

  /** Schedules a recount of the replicas, as early as the limit on time spent counting (`DUTY_CYCLE`) allows. */
  soon(): void {
    const { clock, workers } = this.#deps
    if (this.#soon !== undefined || !workers.isRunning) return
    this.#intervalMs = 0
    // The delay gives a new pin time to replicate before it is counted.
    this.#soon = clock.schedule(Math.max(this.#shortestMs, this.#idleUntil - clock.monotonic()), () => {
      this.#soon = undefined
      this.#loop.trigger()
    })
  }

  /** Recounts now, querying all members. The result includes the pins in progress, since callers wait for it to be 0. */
  async refresh(options: AbortOptions = {}): Promise<ReplicaHealth> {
    const { counts, listed } = await this.#count(options)
    if (listed.underReplicated > 0) this.soon()
    return { ...listed, faults: counts }
  }

  /** The pins that are in a condition, including those in progress, in key order. */
  async *list(condition: Condition, { after, skip = 0, ...options }: PinListOptions): AsyncIterable<readonly Pin[]> {
    using survey = await this.#deps.holdings.survey(options.signal ? { signal: options.signal } : {})
    const start = after === undefined ? undefined : cidToBytes(after)
    let skipped = 0
    let total = 0
    for await (const chunk of survey.exceptions({ inKeyOrder: true })) {
      const wanted = chunk.filter((observed) => conditionsOf(observed, survey.domains).includes(condition))
      total += wanted.length
      yield wanted
        .map(({ pin }) => pin)
        .filter(({ cid }) => start === undefined || Buffer.compare(cidToBytes(cid), start) > 0)
        .filter(() => skipped++ >= skip)
    }
    if (total !== this.#latest?.listed[condition]) await this.refresh(options)
  }

  /** Whether the last count found the pin under-replicated. */
  wasUnderReplicated({ cid }: Pick<GlobalPinInfo, 'cid'>): boolean {
    return this.#latest !== undefined && this.#latest.listed.underReplicated > 0 && this.#latest.cids.has(cid)
  }

  get #shortestMs(): number {
    return Math.max(INTERVAL_MIN_MS, INTERVAL_PER_MEMBER_MS * this.#deps.peerSet.storagePeers().length)
  }

  /**
   * Counts the replicas, and returns the delay until the next count. The delay is the ping interval when all pins are
   * healthy, and is shorter while the results are changing.
   */
  async #run(signal: AbortSignal): Promise<number> {
    const { monitor, settings, clock } = this.#deps
    const before = this.#latest?.listed.underReplicated
    const pings = monitor
      .latest('ping')
      .filter(({ peer, value }) => peer !== this.#deps.self && decodePing(value).isInSync)
    const { listed, isSettled } = await this.#count({ signal, inSync: new Set(pings.map(({ peer }) => peer)) })
    const backedOff = listed.underReplicated === before ? 2 * this.#intervalMs : 0
    const wantedMs = isSettled ? Number.POSITIVE_INFINITY : Math.max(this.#shortestMs, backedOff)
    this.#intervalMs = Math.min(settings.monitorPingIntervalMs, wantedMs)
    return Math.max(this.#intervalMs, this.#idleUntil - clock.monotonic())
  }

  async #count(options: SurveyOptions): Promise<Pick<Tally, 'counts' | 'listed'> & { isSettled: boolean }> {
    const { holdings, adminStates, clock, settings, policy } = this.#deps
    const askedAt = clock.monotonic()
    const { onceStored } = holdings
    using count = onceStored.beginCount()
    using survey = await holdings.survey(options)
    using work = new Stopwatch(clock)
    const tally = await tallyOf(
      { ...this.#deps, newPins: this.#newPins, editedPins: this.#editedPins, onceStored, askedAt },
      survey,
      this.#latest,
    )
    count.end(policy.watchesOtherPeers ? tally.neverStored : undefined)
    this.#editedPins.keepOnly(tally.rechecking, askedAt)
    this.#newPins.keepOnly(tally.waiting, askedAt)
    const { counts, listed, exceptions } = tally
    const now = clock.monotonic()
    const reports = [...survey.reports.values()]
    const reportsMs = reports.reduce(
      (ms, { unchecked }) => ms + Math.floor(unchecked / 1_000) * MS_PER_THOUSAND_QUEUED,
      0,
    )
    this.#idleUntil =
      now + this.#counting.restAfter(work.read()) + Math.min(reportsMs / DUTY_CYCLE, settings.monitorPingIntervalMs)
    // Right after startup, do not report pins as under-replicated until all members have replied. Connections are still
    // being established, so healthy members would appear to be down.
    const isStarting = this.#deps.workers.uptimeMs < pingLifetimeMs(settings.monitorPingIntervalMs)
    const isEarly = this.#latest === undefined && isStarting && counts.underReplicated > 0
    const hasHeardAll = !policy.findsPeersByMetrics && reports.every(({ confirms }) => confirms)
    if ((!isEarly || hasHeardAll) && policy.watchesOtherPeers) this.#publish(tally, survey.reports)
    this.#logDistrust()
    const hasAdminWork =
      adminStates.has('rebalance', WHOLE_CLUSTER) || reports.some(({ peer }) => adminStates.has('evict', peer))
    if (exceptions > 0 || hasAdminWork) this.#onExceptions()
    return { counts, listed, isSettled: exceptions === 0 && !reports.some(({ isBehind }) => isBehind) }
  }

  #logDistrust(): void {
    const { holdings, logger } = this.#deps
    if (holdings.isDistrusted && !this.#wasDistrusted)
      logger.warn(
        'the other peers do not trust this one, so its writes reach nobody. Fix: write through a trusted peer, ' +
          'or add this one to consensus.crdt.trusted_peers on the others',
      )
    this.#wasDistrusted = holdings.isDistrusted
  }

  #publish(tally: Tally, reports: ReadonlyMap<PeerId, Report>): void {
    const { self, clock, logger } = this.#deps
    const { counts, example } = tally
    const { underReplicated, unavailable } = counts
    const before = this.counts?.underReplicated ?? 0
    if (this.#latest !== tally) this.#latest?.cids.clear()
    this.#latest = tally
    const raise = (name: string, peer: PeerId, value: string): Alert => {
      const alert = alertOf({ name, peer, value }, clock)
      const old = this.#alerts.find((other) => other.name === name && other.peer === peer)
      return { ...alert, triggeredAt: old?.triggeredAt ?? alert.triggeredAt }
    }
    const alertsOf = (name: string, count: number, what: string, cid: CidText | undefined): Alert[] =>
      count === 0
        ? []
        : [raise(name, self, `${count} ${count === 1 ? 'pin is' : 'pins are'} ${what}, for example ${cid}`)]
    this.#alerts = [
      ...alertsOf('pins_unavailable', unavailable, 'unavailable', example.unavailable),
      ...alertsOf('too_few_copies', underReplicated, 'under-replicated', example.underReplicated),
      ...faultAlerts(this.#deps, reports, counts).map(({ name, peer, value }) => raise(name, peer, value)),
    ]
    if (before > 0 && underReplicated === 0) logger.info('no pin is under-replicated any more')
    if (before === 0 && underReplicated > 0)
      logger.warn('pins are under-replicated', { pins: underReplicated, unavailable, example: example.underReplicated })
  }
}
