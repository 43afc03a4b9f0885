import { type Clock, isClusterError, type Pin, pinOf } from '@cluster/interface'
import type { ClusterSettings } from '@cluster/peer-kit'
import { Cached } from '@cluster/peer-kit'
import { within } from '@cluster/runtime'
import type { PeerNames } from '../membership/peers/index.ts'
import type { Placement } from '../placement/index.ts'

export interface AllocationCheckDeps {
  readonly settings: Pick<ClusterSettings, 'replicationFactorMin'>
  readonly placement: Pick<Placement, 'allocate' | 'allocateNow'>
  readonly peerNames: Pick<PeerNames, 'nameOf'>
  readonly clock: Clock
}

/** How often the check may ask peers for missing metrics, and how long it waits for them. */
const ASK_INTERVAL_MS = 60_000
const WAIT_MS = 1_000
const NAMED_MAX = 5

/** Tries the allocation of a new pin, without making one. */
export class AllocationCheck {
  readonly #deps: AllocationCheckDeps
  readonly #askForMetrics: Cached<unknown>

  constructor(deps: AllocationCheckDeps) {
    this.#deps = deps
    // Only the request for metrics matters here: `#errorNow` repeats the allocation, and reports its failure.
    const ask = () => deps.placement.allocate(this.#pin, [], {}).catch(() => undefined)
    this.#askForMetrics = new Cached(deps.clock, ASK_INTERVAL_MS, ask)
  }

  /** Why the allocation fails, or undefined if it succeeds. */
  async error(): Promise<string | undefined> {
    if (this.#errorNow() === undefined) return undefined
    // Metrics are missing right after a start, when a real pin would ask for them too.
    await within(this.#deps.clock, WAIT_MS, {}, () => this.#askForMetrics.get()).catch(() => undefined)
    return this.#errorNow()
  }

  /** A pin with factor -1 needs no allocation, so with that default the smallest other factor is tried. */
  get #pin(): Pin {
    const factor = Math.max(1, this.#deps.settings.replicationFactorMin)
    return { ...pinOf(''), replicationFactorMin: factor, replicationFactorMax: factor }
  }

  #errorNow(): string | undefined {
    const { placement, peerNames } = this.#deps
    try {
      placement.allocateNow(this.#pin)
      return undefined
    } catch (err) {
      if (!isClusterError(err, 'NOT_ENOUGH_PEERS')) throw err
      const { needed, available, refused } = err.data
      const reasons = refused.slice(0, NAMED_MAX).map(({ peer, why }) => `${peerNames.nameOf(peer) || peer}: ${why}`)
      const eligible = `${available} ${available === 1 ? 'peer is' : 'peers are'} eligible`
      const text = `No pin can be allocated with a replication factor of ${needed} or more: ${eligible}`
      return reasons.length === 0 ? text : `${text} (${reasons.join('; ')})`
    }
  }
}
