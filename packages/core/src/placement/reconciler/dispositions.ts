import { millisOf, type PeerId, type Pin } from '@cluster/interface'
import { isDown, massFailureOf } from '../../holdings/outage.ts'
import type { Report } from '../../holdings/report.ts'
import { peerStateOf, pingLifetimeMs } from '../../membership/peers/index.ts'
import type { MoveDeps } from '../deps.ts'
import type { Disposition } from './plan.ts'

/** Timestamps of pins are stored in whole seconds, and are taken a moment before the commit. */
const TIMESTAMP_SLACK_MS = 2_000

/** Whether this peer has run for long enough to have a ping of every peer that is online. */
export const hasHeardAll = ({ holdings, settings }: MoveDeps): boolean =>
  holdings.observedMs >= pingLifetimeMs(settings.monitorPingIntervalMs)

/** Decides, for one survey, which peers have failed (docs/internals/replication.md#failure-detection). */
export class Dispositions {
  readonly isMassFailure: boolean
  readonly #deps: MoveDeps
  readonly #reports: ReadonlyMap<PeerId, Report>
  readonly #evictsAll: boolean
  readonly #decided = new Map<PeerId, Disposition>()
  readonly #awaited = new Set<PeerId>()
  /** For each overdue peer that is only cut off from the leader, since when it has learned of no pins. */
  readonly #cutOffAt = new Map<PeerId, number>()

  /** With `evictsAll`, every lost peer has failed, regardless of `repin_grace_period` and `disable_repinning`. */
  constructor(deps: MoveDeps, reports: ReadonlyMap<PeerId, Report>, evictsAll: boolean) {
    this.#deps = deps
    this.#reports = reports
    this.#evictsAll = evictsAll
    this.isMassFailure = massFailureOf(deps, reports) !== undefined
    for (const { peer, isReachable } of reports.values()) {
      const cutOffAt = isReachable ? undefined : deps.connectivity.reportOf(peer)?.cutOffAt
      if (cutOffAt !== undefined && this.#isOverdue(deps.holdings.downtimeOf(peer))) this.#cutOffAt.set(peer, cutOffAt)
    }
  }

  /** Changes whenever the disposition of a member does. */
  get fingerprint(): string {
    const away = this.#deps.adminStates.peers('maintenance').filter((peer) => this.#isAway(peer))
    return `${[...this.#reports.keys()].map((peer) => this.#of(peer))} ${[...this.#cutOffAt]} ${away}`
  }

  /** The non-members that keep their allocations for `repin_grace_period`, in case they join. */
  get awaited(): readonly PeerId[] {
    return [...this.#awaited].sort()
  }

  /**
   * A peer that is down for maintenance keeps what it has, but has failed for its other pins. So has one that is cut off
   * from the leader, for the pins that it never learned of.
   */
  of(peer: PeerId, pin: Pin): Disposition {
    const disposition = this.#of(peer)
    if (disposition === 'maintenance')
      return this.#isAway(peer) && !this.#deps.holdings.isExcused(peer, pin) ? 'failed' : disposition
    const { timestamp = 0n } = pin
    const cutOffAt = this.#cutOffAt.get(peer)
    const hasMissed = cutOffAt !== undefined && millisOf(timestamp) >= cutOffAt - TIMESTAMP_SLACK_MS
    return hasMissed && isActive(disposition) ? 'failed' : disposition
  }

  /**
   * Whether `recover` replaces the peer. While repairs are held, that includes a peer whose IPFS is down. A broken link
   * counts only if it leads to the leader.
   */
  isLost(peer: PeerId): boolean {
    const { connectivity } = this.#deps
    const report = this.#reports.get(peer)
    if (report?.isReachable) return this.isMassFailure && isDown(this.#deps, report)
    return !connectivity.isUpBehindBrokenLink(peer) || connectivity.isCutOff(peer)
  }

  #of(peer: PeerId): Disposition {
    const disposition = this.#decided.get(peer) ?? this.#decide(peer)
    this.#decided.set(peer, disposition)
    return disposition
  }

  #decide(peer: PeerId): Disposition {
    const { holdings, peerSet, policy } = this.#deps
    const report = this.#reports.get(peer)
    // A member without a report has joined since the survey.
    if (report === undefined && peerSet.storagePeers().includes(peer)) return 'active'
    if (report === undefined && policy.membershipOf(peer) === 'non-member') return this.#decideNonMember(peer)
    const state = peerStateOf(this.#deps, peer)
    if (!isActive(state) || report?.confirms || report?.isRefused) return state
    if (report === undefined) return this.#decideOffline(peer)
    if (this.#isEvicted(peer)) return 'failed'
    return isDown(this.#deps, report) && this.#isOverdue(holdings.downtimeOf(peer)) ? 'failed' : state
  }

  #decideNonMember(peer: PeerId): Disposition {
    const { settings, holdings } = this.#deps
    if (this.#isEvicted(peer)) return 'removed'
    if (settings.disableRepinning) return 'active'
    if ((holdings.absenceOf(peer) ?? Number.POSITIVE_INFINITY) >= settings.repinGraceMs) return 'removed'
    this.#awaited.add(peer)
    return 'active'
  }

  /** Without a membership, a peer without a ping has failed at worst: it is never known to be gone for good. */
  #decideOffline(peer: PeerId): Disposition {
    const { settings, holdings } = this.#deps
    const isEvicted = this.#isEvicted(peer)
    if (!isEvicted && settings.disableRepinning) return 'active'
    // Every peer passes on the pings that it gets, so no peer that this one reaches has heard from `peer` either.
    if ((isEvicted || this.#isOverdue(holdings.absenceOf(peer))) && hasHeardAll(this.#deps)) return 'failed'
    this.#awaited.add(peer)
    return 'active'
  }

  /** Whether a peer in maintenance is down. It gets no grace period, since it is not expected back soon. */
  #isAway(peer: PeerId): boolean {
    const report = this.#reports.get(peer)
    if (report?.confirms) return false
    const isOffline = report === undefined ? hasHeardAll(this.#deps) : isDown(this.#deps, report)
    return this.#isEvicted(peer) || (isOffline && this.#isOverdue(Number.POSITIVE_INFINITY))
  }

  #isEvicted(peer: PeerId): boolean {
    return this.#deps.adminStates.has('evict', peer) || (this.#evictsAll && this.isLost(peer))
  }

  #isOverdue(downtimeMs = 0): boolean {
    const { disableRepinning, repinGraceMs } = this.#deps.settings
    return !disableRepinning && !this.isMassFailure && downtimeMs >= repinGraceMs
  }
}

const isActive = (disposition: Disposition): boolean => disposition === 'active' || disposition === 'full'
