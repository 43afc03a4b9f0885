import { type CidText, isAllocatedTo, type PeerId, type StateChange, type StateReader } from '@cluster/interface'
import type { CidSet } from '@cluster/pinset'
import { needsReplicas } from './suspects.ts'

/** Asking about one pin costs about as much as listing this many. */
const LISTED_PER_CALL = 100
const ASKED_MIN = 256

interface Lag {
  readonly cids: Set<CidText>
  /** Set while the peer lists its pins. */
  listing?: Promise<void> | undefined
}

/**
 * The pins whose last write each Go peer may have missed. Such a peer does not tell how far behind it is, so its silence
 * about a pin proves nothing until it has shown once that it knows that write (docs/internals/replication.md#how-replicas-are-observed).
 */
export class GoLag {
  readonly #state: StateReader
  readonly #peers = new Map<PeerId, Lag>()

  constructor(state: StateReader) {
    this.#state = state
  }

  /** The most pins about which a peer is asked one by one. */
  get askedMax(): number {
    return Math.max(ASKED_MIN, this.#state.count / LISTED_PER_CALL)
  }

  /**
   * The caller deletes the pins that the peer turns out to know. At first, and if they are too many to ask about, this
   * calls `listKnown`. All callers share that listing, so it goes on if one of them stops waiting.
   */
  async of(peer: PeerId, listKnown: () => Promise<CidSet>): Promise<Set<CidText>> {
    let lag = this.#peers.get(peer)
    if (lag === undefined || this.#isTooLong(lag)) {
      lag = { cids: new Set() }
      this.#peers.set(peer, lag)
      lag.listing = this.#list(peer, lag, listKnown)
    }
    await lag.listing
    return lag.cids
  }

  forget(peer: PeerId): void {
    this.#peers.delete(peer)
  }

  apply(changes: readonly StateChange[]): void {
    for (const [peer, lag] of this.#peers) {
      const { cids } = lag
      for (const change of changes) {
        if (change.type === 'replaced') this.forget(peer)
        else if (change.type === 'unpin') cids.delete(change.cid)
        else if (needsReplicas(change.pin) && isAllocatedTo(change.pin, peer)) cids.add(change.pin.cid)
        else cids.delete(change.pin.cid)
      }
      if (this.#isTooLong(lag)) this.forget(peer)
    }
  }

  #isTooLong({ cids, listing }: Lag): boolean {
    return listing === undefined && cids.size > this.askedMax
  }

  async #list(peer: PeerId, lag: Lag, listKnown: () => Promise<CidSet>): Promise<void> {
    try {
      const known = await listKnown()
      for await (const pins of this.#state.list())
        for (const pin of pins)
          if (needsReplicas(pin) && isAllocatedTo(pin, peer) && !known.has(pin.cid)) lag.cids.add(pin.cid)
      lag.listing = undefined
    } catch (err) {
      if (this.#peers.get(peer) === lag) this.forget(peer)
      throw err
    }
  }
}
