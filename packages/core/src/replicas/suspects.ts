import {
  type AbortOptions,
  type CidText,
  isEverywhere,
  type PeerId,
  type Pin,
  PinType,
  type StateChange,
  type StateReader,
} from '@cluster/interface'

/** The healthy members. */
export interface HealthyPeers {
  /** Members that confirm their replicas and are not departing. */
  readonly peers: ReadonlySet<PeerId>
  /** Every member confirms its replicas. */
  readonly doAllConfirm: boolean
}

/** Maximum number of CIDs to track. Beyond it, scanning the pinset is cheaper than storing and looking up each CID. */
export const listedMaxOf = ({ count }: Pick<StateReader, 'count'>): number => Math.max(10_000, count / 10)

/**
 * Whether a pin may need reallocating even if no peer reports a problem with it: it has too few or too many
 * allocations, or is allocated to an unhealthy peer.
 */
export function isSuspect(pin: Pin, { peers, doAllConfirm }: HealthyPeers): boolean {
  const { allocations, replicationFactorMin: min, replicationFactorMax: max } = pin
  if (pin.type === PinType.meta) return false
  if (isEverywhere(pin)) return !doAllConfirm || min > peers.size
  return allocations.length < min || (max > 0 && allocations.length > max) || !allocations.every((p) => peers.has(p))
}

/**
 * An index of the pins that may need reallocating (see `isSuspect`). It is updated incrementally, and rebuilt only when
 * a peer becomes unhealthy.
 */
export class Suspects {
  readonly #state: StateReader
  #index: { healthy: HealthyPeers; cids: Set<CidText> } | undefined
  #last: Promise<unknown> = Promise.resolve()

  constructor(state: StateReader) {
    this.#state = state
  }

  apply(changes: readonly StateChange[]): void {
    for (const change of changes) {
      const index = this.#index
      if (index === undefined) return
      if (change.type === 'replaced') this.#index = undefined
      else if (change.type === 'unpin') index.cids.delete(change.cid)
      // Add a rewritten pin to the index if needed, but never remove it here: the pin's new peers have not reported on
      // it yet. If the pin has become healthy, `review` removes it later.
      else if (isSuspect(change.pin, index.healthy)) this.#add(index.cids, change.pin.cid)
    }
  }

  /** Returns a superset of the pins that may need reallocating, or undefined if there are too many to enumerate. */
  list(healthy: HealthyPeers, options: AbortOptions): Promise<readonly CidText[] | undefined> {
    const listing = this.#last.then(() => this.#list(healthy, options))
    // The error goes to this caller only. The next call just waits for this one to settle.
    this.#last = listing.catch(() => undefined)
    return listing
  }

  /**
   * Removes a pin from the index if it no longer needs reallocating, for example because its peer has recovered. Call
   * this with each pin that was just read.
   */
  review(cid: CidText, pin: Pin | undefined): void {
    const index = this.#index
    if (index !== undefined && (pin === undefined || !isSuspect(pin, index.healthy))) index.cids.delete(cid)
  }

  async #list(healthy: HealthyPeers, options: AbortOptions): Promise<readonly CidText[] | undefined> {
    if (this.#index !== undefined && !isWorse(healthy, this.#index.healthy)) this.#index.healthy = healthy
    else await this.#rebuild(healthy, options)
    return this.#index && [...this.#index.cids]
  }

  async #rebuild(healthy: HealthyPeers, options: AbortOptions): Promise<void> {
    const index = { healthy, cids: new Set<CidText>() }
    this.#index = index
    try {
      for await (const pins of this.#state.list(options)) {
        for (const pin of pins) if (isSuspect(pin, healthy)) this.#add(index.cids, pin.cid)
        if (this.#index !== index) return
      }
    } catch (err) {
      this.#index = undefined
      throw err
    }
  }

  #add(cids: Set<CidText>, cid: CidText): void {
    cids.add(cid)
    if (cids.size > listedMaxOf(this.#state)) this.#index = undefined
  }
}

const isWorse = (now: HealthyPeers, before: HealthyPeers): boolean =>
  (before.doAllConfirm && !now.doAllConfirm) || [...before.peers].some((peer) => !now.peers.has(peer))
