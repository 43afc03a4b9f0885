import { type Alert, type Clock, ClusterError, type Metric, type Monitor, type PeerId } from '@cluster/interface'
import { AlertLog } from '@cluster/peer-kit'
import { alertOf } from '@cluster/runtime'
import { heldNote, type SpaceReport, spaceReportOf } from './space-report.ts'

/** Beyond this many reports, those of peers that are offline are dropped. */
const REPORTS_MAX = 256

/** Tracks the free disk space of all members, based on their metrics. */
export class MemberSpace {
  readonly #latest: Monitor['latest']
  readonly #isLive: (peer: PeerId) => boolean
  readonly #clock: Clock
  readonly #reports = new Map<PeerId, SpaceReport>()
  /** The alerts that end with their cause, by name and peer. */
  readonly #conditions = new Map<string, Alert>()
  readonly #alerts = new AlertLog()

  constructor(latest: Monitor['latest'], isLive: (peer: PeerId) => boolean, clock: Clock) {
    this.#latest = latest
    this.#isLive = isLive
    this.#clock = clock
  }

  observe(metric: Metric): void {
    const { name, peer } = metric
    // Ignore pings from non-members, since anyone with the cluster secret can publish metrics. `#isLive` is true only
    // for members.
    if (name !== 'ping' || !this.#isLive(peer)) return
    const report = spaceReportOf(metric)
    const before = this.#reports.get(peer)
    const seen = before?.no_space ?? []
    // Without a membership, any number of peers can come and go.
    if (before === undefined && this.#reports.size >= REPORTS_MAX)
      for (const other of this.#reports.keys()) if (!this.#isLive(other)) this.#reports.delete(other)
    this.#reports.set(peer, report)
    const readOnly =
      report.read_only === undefined ? undefined : new ClusterError('IPFS_READ_ONLY', { why: report.read_only })
    this.#setCondition('ipfs_read_only', peer, readOnly && `${readOnly.message}. To fix: ${readOnly.fix}`)
    this.#setCondition('state_disk_low', peer, report.state_shortage)
    if (report.is_full && report.read_only === undefined && report.held && !(before?.is_full && before.held))
      this.#alerts.add(alertOf({ name: 'no_space', peer, value: `the peer is full${heldNote(report)}` }, this.#clock))
    for (const { at, text } of report.no_space ?? []) {
      if (seen.some((old) => old.at === at && old.text === text)) continue
      this.#alerts.add(alertOf({ name: 'no_space', peer, value: text }, this.#clock))
    }
  }

  get alerts(): readonly Alert[] {
    for (const [key, { peer }] of this.#conditions) if (!this.#isLive(peer)) this.#conditions.delete(key)
    return [...this.#conditions.values(), ...this.#alerts.latest]
  }

  #setCondition(name: string, peer: PeerId, value: string | undefined): void {
    const key = `${name} ${peer}`
    if (value === undefined) this.#conditions.delete(key)
    else if (!this.#conditions.has(key)) this.#conditions.set(key, alertOf({ name, peer, value }, this.#clock))
  }

  isFull(peer: PeerId): boolean {
    return this.#reports.get(peer)?.is_full === true && this.#isLive(peer)
  }

  /** Why a member for which `isFull` holds gets no new pins. */
  whyFull(peer: PeerId): string {
    const isReadOnly = this.#reports.get(peer)?.read_only !== undefined
    return isReadOnly ? 'its IPFS repository cannot be written' : `it is full${this.heldNote(peer)}`
  }

  /** Undefined for a Go peer, and until a ping has followed the peer's first measurement. */
  reserveOf(peer: PeerId): number | undefined {
    return this.#reports.get(peer)?.reserve
  }

  heldNote(peer: PeerId): string {
    return heldNote(this.#reports.get(peer))
  }

  /**
   * Returns the bytes that each member has available for pins: its free space minus the space it keeps in reserve.
   * Omits members without a `freespace` metric.
   */
  rooms(): ReadonlyMap<PeerId, number> {
    return new Map(
      this.#latest('freespace').map(({ peer, weight }) => [
        peer,
        Math.max(Number(weight) - (this.reserveOf(peer) ?? 0), 0),
      ]),
    )
  }
}
