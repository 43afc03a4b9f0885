import type { AbortOptions, PeerId } from '@cluster/interface'
import { Planner } from '../reconciler/planner.ts'
import { FOR_GOOD } from './admin-states.ts'
import type { ClusterDeps } from './deps.ts'
import { catchUp } from './pin.ts'
import { looks } from './watch.ts'

/** With more pins than can be reallocated in this time, the reconciler goes on after the command has ended. */
const WAIT_MS = 30_000

/**
 * Evicts the peers that are unreachable or no members any more: the reconciler replaces them without a grace period, and
 * even with `disable_repinning`. Resolves when every pin that can get another peer has one.
 */
export async function evictLostPeers(deps: ClusterDeps, options: AbortOptions): Promise<void> {
  const { replicas, adminStates } = deps
  const until = deps.clock.monotonic() + WAIT_MS
  for await (const _ of looks(deps, options)) {
    using survey = await replicas.survey(options)
    const planner = new Planner(deps, survey, { evictsAll: true })
    const isLost = (peer: PeerId) => !survey.reports.get(peer)?.isReachable && !adminStates.has('maintenance', peer)
    const lost = new Set<PeerId>()
    for await (const chunk of survey.exceptions()) {
      const look = async (observed: (typeof chunk)[number]) => {
        const peers = observed.pin.allocations.filter(isLost)
        if (peers.every((peer) => lost.has(peer)) || !(await planner.final(observed, options)).move?.added.length)
          return
        for (const peer of peers) lost.add(peer)
      }
      await Promise.all(chunk.map(look))
    }
    if (lost.size === 0) return
    // Without a leader no move is written, and this would wait in silence.
    await catchUp(deps, options)
    for (const peer of lost) if (!adminStates.has('evict', peer)) await adminStates.say('evict', peer, FOR_GOOD)
    if (deps.clock.monotonic() >= until) return
  }
}
