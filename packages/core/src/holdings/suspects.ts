import {
  type AbortOptions,
  type CidText,
  isEverywhere,
  type PeerId,
  type Pin,
  PinType,
  rulesOf,
  type StateChange,
  type StateReader,
} from '@cluster/interface'
import { type FailureDomains, isPlacedByUser } from './domains.ts'

/** The healthy members. */
export interface HealthyPeers {
  /** Members that confirm their replicas and are not departing. */
  readonly peers: ReadonlySet<PeerId>
  /** Every member confirms its replicas. */
  readonly doAllConfirm: boolean
  readonly domains: FailureDomains
}

/** The root of sharded content has no replicas of its own, and a site or a blocked path is complete in the pinset. */
export const needsReplicas = (pin: Pin): boolean => pin.type !== PinType.meta && !rulesOf(pin).isInline

/** Maximum number of CIDs to track. Beyond it, scanning the pinset is cheaper than storing and looking up each CID. */
export const listedMaxOf = ({ count }: Pick<StateReader, 'count'>): number => Math.max(10_000, count / 10)

/**
 * Whether a pin may need reallocating even if no peer reports a problem with it: it has too few or too many
 * allocations, is misplaced, or is allocated to an unhealthy peer.
 */
export function isSuspect(pin: Pin, { peers, doAllConfirm, domains }: HealthyPeers): boolean {
  const { allocations, replicationFactorMin: min, replicationFactorMax: max } = pin
  if (!needsReplicas(pin)) return false
  if (isEverywhere(pin)) return !doAllConfirm || min > peers.size
  if (allocations.length < Math.max(min, Math.min(max, domains.poolSize)) || (max > 0 && allocations.length > max))
    return true
  return !allocations.every((peer) => peers.has(peer)) || (domains.areConcentrated(allocations) && !isPlacedByUser(pin))
}

/**
 * An index of the pins that may need reallocating (see `isSuspect`). It is updated incrementally, and rebuilt only when
 * a peer becomes unhealthy, or when pins could be placed better than before.
 */
export class Suspects {
  readonly #state: StateReader
  #index: { healthy: HealthyPeers; cids: Set<CidText> } | undefined
  /** The highest maximum factor that was seen. If there were that many peers, no pin is waiting for another. */
  #highestMax = 0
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
      else if (this.#isSuspect(change.pin, index.healthy)) this.#add(index.cids, change.pin.cid)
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
    if (this.#index !== undefined && !this.#mayHaveMore(healthy, this.#index.healthy)) this.#index.healthy = healthy
    else await this.#rebuild(healthy, options)
    return this.#index && [...this.#index.cids]
  }

  async #rebuild(healthy: HealthyPeers, options: AbortOptions): Promise<void> {
    const index = { healthy, cids: new Set<CidText>() }
    this.#index = index
    try {
      for await (const pins of this.#state.list(options)) {
        for (const pin of pins) if (this.#isSuspect(pin, healthy)) this.#add(index.cids, pin.cid)
        if (this.#index !== index) return
      }
    } catch (err) {
      this.#index = undefined
      throw err
    }
  }

  #isSuspect(pin: Pin, healthy: HealthyPeers): boolean {
    this.#highestMax = Math.max(this.#highestMax, pin.replicationFactorMax)
    return isSuspect(pin, healthy)
  }

  #mayHaveMore(now: HealthyPeers, before: HealthyPeers): boolean {
    if (now.domains.key !== before.domains.key || (before.doAllConfirm && !now.doAllConfirm)) return true
    if (before.domains.poolSize < Math.min(now.domains.poolSize, this.#highestMax)) return true
    return !before.peers.isSubsetOf(now.peers)
  }

  #add(cids: Set<CidText>, cid: CidText): void {
    cids.add(cid)
    if (cids.size > listedMaxOf(this.#state)) this.#index = undefined
  }
}
