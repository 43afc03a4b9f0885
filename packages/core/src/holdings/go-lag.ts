import {
  type AbortOptions,
  type CidText,
  isAllocatedTo,
  type PeerId,
  type StateChange,
  type StateReader,
} from '@cluster/interface'
import { needsReplicas } from './suspects.ts'

/** Asking about one pin costs about as much as listing this many. */
const LISTED_PER_CALL = 100
const ASKED_MIN = 256

/**
 * The pins that each Go peer may not have learned of. Such a peer does not tell how far behind it is, so its silence
 * about a pin proves nothing until it has shown once that it knows the pin (docs/internals/replication.md#how-replicas-are-observed).
 */
export class GoLag {
  readonly #state: StateReader
  readonly #peers = new Map<PeerId, { readonly cids: Set<CidText>; isWhole: boolean }>()

  constructor(state: StateReader) {
    this.#state = state
  }

  /** The caller deletes the pins that the peer turns out to know. Undefined if the peer has to list its pins. */
  of(peer: PeerId): Set<CidText> | undefined {
    const lag = this.#peers.get(peer)
    return lag?.isWhole && lag.cids.size <= this.#max ? lag.cids : undefined
  }

  /** Starts anew from the pins that the peer `knows`. */
  async reset(peer: PeerId, knows: (cid: CidText) => boolean, options: AbortOptions): Promise<Set<CidText>> {
    const lag = { cids: new Set<CidText>(), isWhole: false }
    this.#peers.set(peer, lag)
    for await (const pins of this.#state.list(options))
      for (const pin of pins)
        if (needsReplicas(pin) && isAllocatedTo(pin, peer) && !knows(pin.cid)) lag.cids.add(pin.cid)
    lag.isWhole = true
    return lag.cids
  }

  apply(changes: readonly StateChange[]): void {
    for (const [peer, { cids }] of this.#peers) {
      for (const change of changes) {
        if (change.type === 'replaced') this.#peers.delete(peer)
        else if (change.type === 'unpin') cids.delete(change.cid)
        else if (needsReplicas(change.pin) && isAllocatedTo(change.pin, peer)) cids.add(change.pin.cid)
        else cids.delete(change.pin.cid)
      }
      if (cids.size > this.#max) this.#peers.delete(peer)
    }
  }

  get #max(): number {
    return Math.max(ASKED_MIN, this.#state.count / LISTED_PER_CALL)
  }
}
