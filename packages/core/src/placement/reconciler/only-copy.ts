/** The rule that a removal leaves no pin with a single copy, unless its owner or the operator wants that. */

import { type BlockedPins, ClusterError, type PeerId } from '@cluster/interface'
import { cannotStore } from '@cluster/peer-kit'
import { wantsSeveralReplicas } from '../../holdings/guard.ts'
import { confirmedOf, isConfirmed, type ObservedPin } from '../../holdings/observed.ts'
import type { Survey } from '../../holdings/survey.ts'
import type { MoveDeps } from '../deps.ts'
import { PinTally } from './blocked-pins.ts'

export const ONE_COPY_FIX = 'To accept a single copy, repeat the removal with `--allow-one-copy`.'

/** Finds the pins that should have several copies, but that only one peer could keep without the `leaving` peers. */
export class OnlyCopies {
  readonly #deps: MoveDeps
  readonly #leaving: readonly PeerId[]
  /** A peer that is down, drained or leaving too cannot be relied on for a copy. */
  readonly #staying: readonly { readonly peer: PeerId; readonly isFull: boolean }[]
  readonly #found = new PinTally()

  constructor(deps: MoveDeps, { reports }: Survey, leaving: readonly PeerId[]) {
    const { guard } = deps.holdings
    this.#deps = deps
    this.#leaving = leaving
    this.#staying = guard
      .staying()
      .filter((peer) => reports.get(peer)?.confirms && leaving.every((other) => guard.standsIn(peer, other)))
      .map((peer) => ({ peer, isFull: deps.capacity.isFull(peer) }))
  }

  get result(): BlockedPins {
    return this.#found.result
  }

  /** The peers that stay, and have the pin or could take it. Those of one IPFS node count once. */
  keepersOf({ replicas }: ObservedPin): readonly PeerId[] {
    const able = this.#staying.flatMap(({ peer, isFull }) => {
      const state = replicas.get(peer)
      return isConfirmed(state) || !(isFull || cannotStore(state)) ? peer : []
    })
    return this.#deps.holdings.guard.separate(able, { dropping: this.#leaving })
  }

  /** `isHeld` says that a leaving peer may have the pin. Content that no peer has yet has no copy to lose. */
  examine(observed: ObservedPin, isHeld: boolean): void {
    if (!wantsSeveralReplicas(observed.pin) || !(isHeld || confirmedOf(observed) > 0)) return
    const [keeper, second] = this.keepersOf(observed)
    if (second === undefined)
      this.#found.add(observed.pin, keeper === undefined ? 'no other peer can keep it' : `only ${keeper} can keep it`)
  }
}

interface Assessed {
  readonly onlyCopies: BlockedPins
}

export const onlyCopyError = (peer: PeerId, { onlyCopies: { count, examples } }: Assessed): ClusterError =>
  new ClusterError('ONLY_COPY', { peer, pins: count, cids: examples.map(({ cid }) => cid) })

export function assertNoOnlyCopy(peer: PeerId, assessed: Assessed): void {
  if (assessed.onlyCopies.count > 0) throw onlyCopyError(peer, assessed)
}
