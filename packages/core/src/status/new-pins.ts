/** Tells work in progress from faults (docs/internals/replication.md#pins-in-progress). */

import { type CidText, type Clock, isAllocatedTo, type Pin } from '@cluster/interface'
import type { ObservedPin, ReplicaState } from '../holdings/observed.ts'

/** How long a new pin may wait for a peer that shows neither a download nor a fault. */
export const YOUNG_MS = 300_000
/** A report may predate a pin that is younger than this, and then does not list its replica as missing. */
const REPORT_LAG_MS = 10_000
/** Further pins are not treated as new. */
const TRACKED_MAX = 50_000

/**
 * The pins that have entered the pinset while this peer was running, and are waiting for their first replicas. A pin's
 * timestamp would not do: it comes from another clock, and an edit or the repair of a lost pin renews it.
 */
export class NewPins {
  readonly #clock: Clock
  /** In monotonic milliseconds, oldest first. */
  readonly #enteredAt = new Map<CidText, number>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Call this when a CID enters the pinset, or leaves it (without `pin`). */
  changed(cid: CidText, pin: Pin | undefined): void {
    this.#enteredAt.delete(cid)
    if (pin !== undefined && this.#enteredAt.size < TRACKED_MAX) this.#enteredAt.set(cid, this.#clock.monotonic())
  }

  /** When a pin stops being young, in monotonic milliseconds. Undefined if it is not new. */
  youngUntil(cid: CidText): number | undefined {
    const at = this.#enteredAt.get(cid)
    return at === undefined ? undefined : at + YOUNG_MS
  }

  /** Forgets the pins that are not `waiting` by the reports that were requested at `askedAt`. */
  keepOnly(waiting: ReadonlySet<CidText>, askedAt: number): void {
    for (const [cid, at] of this.#enteredAt) {
      if (at > askedAt - REPORT_LAG_MS) return
      if (!waiting.has(cid)) this.#enteredAt.delete(cid)
    }
  }
}

/**
 * Tests a new pin. It is `expected` to get the replicas that are on their way, and its `faults` are the conditions that those
 * will not end. A stall is a fault, but leaves the pin waiting, since a download often starts with one.
 */
export function progressOf<Condition>(
  observed: ObservedPin,
  conditionsOf: (observed: ObservedPin) => readonly Condition[],
  isYoung: boolean,
): { readonly expected: ObservedPin; readonly faults: readonly Condition[]; readonly isWaiting: boolean } {
  const conditions = conditionsOf(observed)
  const after = (...finishing: ReplicaState[]): ObservedPin => {
    const replicas = new Map(observed.replicas)
    for (const [peer, state] of replicas)
      if (finishing.includes(state) && isAllocatedTo(observed.pin, peer)) replicas.set(peer, 'pinned')
    return { ...observed, replicas }
  }
  const leftIn = (later: ObservedPin) => conditionsOf(later).filter((each) => conditions.includes(each))
  const expected = isYoung ? after('unchecked', 'fetching') : after('fetching')
  return {
    expected,
    faults: leftIn(expected),
    isWaiting: leftIn(after('unchecked', 'fetching', 'stalled')).length < conditions.length,
  }
}
