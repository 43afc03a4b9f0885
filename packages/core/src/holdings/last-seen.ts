import { type CidText, type Clock, isAllocatedTo, millisOf, type PeerId, type Pin } from '@cluster/interface'
import { CidSet } from '@cluster/pinset'
import { RELAY_MS } from '../membership/peers/index.ts'
import { mayHold, type ObservedPin } from './observed.ts'
import type { Report } from './report.ts'

interface Sighting {
  /** In Unix milliseconds. */
  readonly at: number
  /** Undefined if the member has been down since this peer started. */
  readonly report: Report | undefined
}

interface Outage {
  /** In Unix milliseconds. */
  readonly since: number
  readonly created: CidSet
  /** The member may still have a pin that was removed and created again. */
  readonly removed: CidSet
  /** Whether the member has been down ever since this peer saw it join. */
  readonly isSinceJoining: boolean
}

/**
 * Tells which pins a member that is down cannot have. Without that, it might have the last replica of
 * every pin that nobody can fetch, or that is being fetched right now.
 */
export class LastSeen {
  readonly #clock: Clock
  readonly #lastPingAt: (peer: PeerId) => number | undefined
  readonly #sightings = new Map<PeerId, Sighting>()
  readonly #outages = new Map<PeerId, Outage>()
  /** The members at the first call of `begin`. Any other member has joined while this peer was running. */
  #earlier: ReadonlySet<PeerId> | undefined

  constructor(clock: Clock, lastPingAt: (peer: PeerId) => number | undefined) {
    this.#lastPingAt = lastPingAt
    this.#clock = clock
  }

  /** Call this before a member is added, which may be before the first survey. */
  begin(members: Iterable<PeerId>): void {
    this.#earlier ??= new Set(members)
  }

  /** Call this with the reports of each survey. */
  record(reports: ReadonlyMap<PeerId, Report>): void {
    const at = this.#clock.now()
    this.begin(reports.keys())
    for (const peer of this.#sightings.keys()) if (!reports.has(peer)) this.#sightings.delete(peer)
    for (const peer of this.#outages.keys()) if (reports.get(peer)?.isReachable !== false) this.#outages.delete(peer)
    for (const [peer, report] of reports) {
      const isSinceJoining = this.#earlier?.has(peer) === false && !this.#sightings.has(peer)
      if (report.isReachable || !this.#sightings.has(peer))
        this.#sightings.set(peer, { at, report: report.isComplete ? report : undefined })
      if (!report.isReachable && !this.#outages.has(peer))
        this.#outages.set(peer, { since: at, created: new CidSet(), removed: new CidSet(), isSinceJoining })
    }
  }

  /** Call this when a CID enters the pinset, or leaves it (without `pin`). */
  changed(cid: CidText, pin: Pin | undefined): void {
    for (const [peer, { created, removed }] of this.#outages) {
      if (pin === undefined) removed.add(cid)
      // A peer that is catching up also applies old writes.
      else if (!removed.has(cid) && writtenAt(pin) > (this.#sightings.get(peer)?.at ?? 0)) created.add(cid)
    }
  }

  /** Replaces `unknown` with `absent` for the members that are down and cannot have the pin. */
  corrected(observed: ObservedPin): ObservedPin {
    const lacking = [...this.#outages.keys()].filter(
      (peer) => observed.replicas.get(peer) === 'unknown' && this.#lacks(peer, observed.pin),
    )
    if (lacking.length === 0) return observed
    return {
      ...observed,
      replicas: new Map([...observed.replicas, ...lacking.map((peer) => [peer, 'absent'] as const)]),
    }
  }

  #lacks(peer: PeerId, pin: Pin): boolean {
    const outage = this.#outages.get(peer)
    const pingAt = this.#lastPingAt(peer)
    // Behind a broken link, the peer has gone on pinning.
    if (outage === undefined || (pingAt ?? 0) > outage.since + RELAY_MS) return false
    // A peer pins nothing before its first ping.
    const isNewToPeer = outage.created.has(pin.cid) || (outage.isSinceJoining && pingAt === undefined)
    // A peer that was chosen for a new pin has published metrics, so only this peer may be cut off from it.
    if (isNewToPeer) return !pin.allocations.includes(peer)
    const { at = 0, report } = this.#sightings.get(peer) ?? {}
    const deviation = report?.deviationOf(pin.cid)
    // A download that was making progress may have finished since.
    if (deviation !== undefined) return deviation !== 'fetching' && !mayHold(deviation)
    return report?.kind === 'current' && !isAllocatedTo(pin, peer) && writtenAt(pin) < at
  }
}

/** Rounded up, because peers store whole seconds. NaN compares as neither before nor after any time. */
const writtenAt = ({ timestamp }: Pin): number => (timestamp === undefined ? Number.NaN : millisOf(timestamp) + 999)
