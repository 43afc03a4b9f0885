import { isAllocatedTo, millisOf, type PeerId, type Pin } from '@cluster/interface'
import { CidSet } from '@cluster/pinset'
import type { Report } from './report.ts'

interface Confirmation {
  /** When the survey started, in Unix milliseconds. */
  readonly at: number
  readonly report: Report
  /** The pins that the member held, and that have got a later timestamp since. */
  edited?: CidSet
  /** The pins that have been allocated to the member since, but look older, as after a restore or a move. */
  gained?: CidSet
}

/** The replicas that each member had when it last confirmed them to this peer. */
export class LastConfirmed {
  readonly #confirmations = new Map<PeerId, Confirmation>()

  /** Call this with the reports of each survey, which started at `at`. `offline` are the peers without a report that may return. */
  record(reports: ReadonlyMap<PeerId, Report>, at: number, offline: readonly PeerId[]): void {
    for (const peer of this.#confirmations.keys())
      if (!reports.has(peer) && !offline.includes(peer)) this.#confirmations.delete(peer)
    for (const [peer, report] of reports)
      if (report.confirms && !report.isBehind) this.#confirmations.set(peer, { at, report })
  }

  /** Call this when a pin is written, with the pin that it overwrites. */
  written(pin: Pin, before: Pin | undefined): void {
    for (const [peer, last] of this.#confirmations) {
      if (!isAllocatedTo(pin, peer)) continue
      const isHeld = before !== undefined && wasHeld(last, before)
      if (isHeld === isCovered(last, pin)) continue
      const exceptions = isHeld ? 'edited' : 'gained'
      last[exceptions] ??= new CidSet()
      last[exceptions].add(pin.cid)
    }
  }

  /**
   * Whether a member held a pin. If it has confirmed nothing since this peer started, it is presumed to hold its pins from
   * before `presumedAt`.
   */
  held(peer: PeerId, pin: Pin, presumedAt = Number.NEGATIVE_INFINITY): boolean {
    const last = this.#confirmations.get(peer)
    return last === undefined ? predates(pin, presumedAt) : wasHeld(last, pin)
  }
}

const wasHeld = (last: Confirmation, pin: Pin): boolean => isCovered(last, pin) && last.report.stateOf(pin) === 'pinned'

/** A report lists only deviations, so it says nothing about a pin that has been allocated to its peer since. */
const isCovered = ({ at, edited, gained }: Confirmation, pin: Pin): boolean =>
  (predates(pin, at) || edited?.has(pin.cid) === true) && !gained?.has(pin.cid)

/** Peers store whole seconds, so the timestamp is rounded up. */
const predates = ({ timestamp = 0n }: Pin, ms: number): boolean => millisOf(timestamp) + 999 < ms
