import { type AbortOptions, errorText, isClusterError, type PeerId } from '@cluster/interface'
import type { Survey } from '../../holdings/survey.ts'
import type { PlacementDeps } from '../deps.ts'
import { assessDeparture } from './departure.ts'
import { settles, verifiedSurvey } from './departure-check.ts'
import { removalRefusal } from './obstacles.ts'
import { onlyCopyError } from './only-copy.ts'

/** Removes a peer from the peerset, regardless of the replicas it holds. Throws QUORUM_NEEDED. */
export async function expel(deps: PlacementDeps, peer: PeerId, options: AbortOptions): Promise<void> {
  const { peerSet, addresses, adminStates, logger } = deps
  await peerSet.remove(peer, options)
  adminStates.revokeRecordsOf((other) => other === peer)
  // The peer is removed even if the peerstore cannot be written.
  await addresses.forget(peer).catch((err: unknown) => logger.error(errorText(err)))
}

/** What the other peers must hold before a leaving peer may go. A lenient removal accepts a single copy. */
export function handoverOf({ adminStates }: PlacementDeps, peer: PeerId) {
  const isLenient = adminStates.get('leave', peer)?.isLenient === true
  return { isLenient, needsTwo: !isLenient }
}

/**
 * Removes a leaving peer if that is safe, and returns whether it did. A TypeScript peer calls this to remove itself.
 * Only the leaving peer can stop new content from arriving between the last check and the removal.
 */
export async function tryLeave(deps: PlacementDeps, peer: PeerId, options: AbortOptions): Promise<boolean> {
  const { self, holdings, tracker, adminStates } = deps
  const isReady = async (surveying: Promise<Survey>, readsAll: boolean) => {
    using survey = await surveying
    if (!survey.reports.has(peer) || removalRefusal(deps, survey, peer) !== undefined) return false
    const how = { ...options, readsAll, ...handoverOf(deps, peer) }
    const departure = await assessDeparture(deps, survey, peer, how)
    if (how.needsTwo && departure.onlyCopies.count > 0) {
      // A peer of release 2.0.0 starts such a removal, and cannot tell its client why it waits.
      deps.failureLog.failed(peer, 'leave the cluster yet', onlyCopyError(peer, departure))
      return false
    }
    // A reachable peer stays in the cluster until its pins have been reallocated, so that their new peers can fetch the
    // content from it.
    if (departure.movable > 0 && survey.reports.get(peer)?.isReachable) return false
    return (await settles(deps, survey, peer, departure, how)) && adminStates.has('leave', peer)
  }
  if (!(await isReady(holdings.survey(options), false))) return false

  if (peer === self && !(await deps.uploadsFinished(options))) return false
  // When this peer is the one leaving, pause its tracker: a pin that completed here during the final check could be the
  // only replica.
  const resume = peer === self ? await tracker.pause({ untilIdle: false, ...options }) : undefined
  using _ = { [Symbol.dispose]: () => resume?.() }
  if (!(await isReady(verifiedSurvey(deps, options), true))) return false
  try {
    // When this peer removes itself, pass no abort signal. A successful removal stops this peer, which aborts the
    // signal and would turn the success into an error.
    await expel(deps, peer, peer === self ? {} : options)
    return true
  } catch (err) {
    if (!isClusterError(err, 'QUORUM_NEEDED')) throw err
    deps.failureLog.failed(peer, 'leave the cluster yet', err)
    return false
  }
}
