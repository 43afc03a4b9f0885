import { type AbortOptions, ClusterError, type PeerId } from '@cluster/interface'
import type { ObservedPin } from '../holdings/observed.ts'
import { NEVER_EXPIRES } from '../membership/peers/index.ts'
import type { MoveDeps } from './deps.ts'
import { throttleOf } from './reconciler/pending-copies.ts'
import { Planner } from './reconciler/planner.ts'
import { polls } from './watch.ts'

/**
 * Maximum time that `recover` waits for reallocations. The reconciler handles any remaining pins after the command has
 * returned.
 */
const WAIT_MS = 30_000

/**
 * Marks the peers that are unreachable or no longer members as evicted. The reconciler then reallocates their pins
 * without a grace period, even if `disable_repinning` is set. Resolves when no more pins can be reallocated.
 */
export async function evictLostPeers(deps: MoveDeps, options: AbortOptions): Promise<void> {
  const { holdings, adminStates } = deps
  const until = deps.clock.monotonic() + WAIT_MS
  for await (const _ of polls(deps, options)) {
    using survey = await holdings.survey(options)
    const planner = new Planner(deps, survey, { evictsAll: true })
    const lost = new Set<PeerId>()
    const check = (observed: ObservedPin) => {
      const { pin, excused } = observed
      const peers = pin.allocations.filter((peer) => planner.dispositions.isLost(peer) && !excused?.includes(peer))
      if (peers.every((peer) => lost.has(peer)) || !planner.draft(observed).move?.added.length) return
      for (const peer of peers) lost.add(peer)
    }
    for await (const chunk of survey.exceptions()) chunk.forEach(check)
    if (lost.size === 0) return
    // Reallocation needs a leader. `catchUp` throws if there is none, so that this loop fails instead of waiting
    // silently.
    await deps.policy.catchUp(options)
    for (const peer of lost) if (!adminStates.has('evict', peer)) await adminStates.set('evict', peer, NEVER_EXPIRES)
    if (throttleOf(deps).isPaused) {
      const why =
        'moves are paused, so the pins of the peers that are down stay there until `ipfs-cluster-ctl moves resume`'
      throw new ClusterError('BAD_REQUEST', { why })
    }
    if (deps.clock.monotonic() >= until) return
  }
}
