/** Tells the recheck of an edited pin from a loss (docs/internals/replication.md#pins-in-progress). */

import { type CidText, type Clock, isAllocatedTo, type PeerId, type Pin } from '@cluster/interface'
import type { ObservedPin, ReplicaState } from '../holdings/observed.ts'
import type { Holdings } from '../holdings/service.ts'

/** A peer also reports a replica as `unchecked` while it refetches it, so the benefit of the doubt is short. */
export const RECHECK_MS = 30_000
/** Further pins count as unconfirmed until they are rechecked. */
const TRACKED_MAX = 50_000

/** Times are monotonic milliseconds. */
interface Edit {
  readonly writtenAt: number
  /** Since when the holders have been believed without a report that confirms them. */
  readonly at: number
  readonly holders: readonly PeerId[]
  /** When the reports were requested that showed no more recheck. A count from older reports may still be running. */
  endedAt: number
}

/** The replicas that were confirmed when their pin was rewritten, which makes their peers check them again. */
export class EditedPins {
  readonly #holdings: Pick<Holdings, 'lastConfirmed' | 'reports'>
  readonly #clock: Clock
  readonly #edits = new Map<CidText, Edit>()

  constructor(holdings: Pick<Holdings, 'lastConfirmed' | 'reports'>, clock: Clock) {
    this.#holdings = holdings
    this.#clock = clock
  }

  /** Call this when a pin is written, after `LastConfirmed` has been told. */
  written(pin: Pin, before: Pin | undefined): void {
    const { reports, lastConfirmed } = this.#holdings
    const at = this.#clock.monotonic()
    const earlier = this.#edits.get(pin.cid)
    this.#edits.delete(pin.cid)
    // A deeper pin needs blocks that the peers have not confirmed.
    if (before?.maxDepth !== pin.maxDepth || this.#edits.size >= TRACKED_MAX) return
    const hasEnded = earlier !== undefined && earlier.endedAt <= at
    const wasHolder = (peer: PeerId) => earlier?.holders.includes(peer) === true
    // `lastConfirmed` goes by timestamps in whole seconds, and so may miss a confirmation just after an edit.
    const isConfirmed = (peer: PeerId) =>
      lastConfirmed.held(peer, pin) || (hasEnded && wasHolder(peer) && reports.get(peer)?.stateOf(pin) === 'pinned')
    const holders = [...reports.keys()].filter(
      (peer) => isAllocatedTo(pin, peer) && (isConfirmed(peer) || (!hasEnded && wasHolder(peer))),
    )
    // Repeated edits must not prolong the belief in a replica that no report has confirmed meanwhile.
    const since = holders.every(isConfirmed) ? at : (earlier?.at ?? at)
    if (holders.length > 0)
      this.#edits.set(pin.cid, { writtenAt: at, at: since, holders, endedAt: Number.POSITIVE_INFINITY })
  }

  /**
   * The pin with the replicas that are being rechecked as `pinned`, and until when that may be assumed. Undefined if
   * there are none in the reports, which were requested at `askedAt`.
   */
  rechecked(observed: ObservedPin, askedAt: number): { observed: ObservedPin; until: number } | undefined {
    const edit = this.#edits.get(observed.pin.cid)
    if (edit === undefined || askedAt >= Math.min(edit.endedAt, edit.at + RECHECK_MS)) return undefined
    const isHeld = (peer: PeerId, state: ReplicaState | undefined) =>
      state === 'unchecked' && edit.holders.includes(peer)
    const { replicas, sharing } = observed
    if (!edit.holders.some((peer) => isHeld(peer, sharing?.get(peer)?.state ?? replicas.get(peer)))) return undefined
    return {
      observed: {
        ...observed,
        replicas: new Map([...replicas].map(([peer, state]) => [peer, isHeld(peer, state) ? 'pinned' : state])),
        sharing:
          sharing &&
          new Map(
            [...sharing].map(([peer, each]) => [peer, isHeld(peer, each.state) ? { ...each, state: 'pinned' } : each]),
          ),
      },
      until: edit.at + RECHECK_MS,
    }
  }

  /** Ends the edits that are not `rechecking` by the reports that were requested at `askedAt`. */
  keepOnly(rechecking: ReadonlySet<CidText>, askedAt: number): void {
    for (const [cid, edit] of this.#edits) {
      if (askedAt >= edit.at + RECHECK_MS) this.#edits.delete(cid)
      else if (edit.writtenAt < askedAt && !rechecking.has(cid)) edit.endedAt = Math.min(edit.endedAt, askedAt)
    }
  }
}
