import { ClusterError, type Operations, type PeerDrain, type PeerId } from '@cluster/interface'
import type { Survey } from '../../holdings/survey.ts'
import { assertMember, NEVER_EXPIRES } from '../../membership/peers/index.ts'
import type { PlacementDeps } from '../deps.ts'
import { assessDeparture, type Departure } from '../reconciler/departure.ts'
import { settles, verifiedSurvey } from '../reconciler/departure-check.ts'
import { publishMoves, shareWrites } from '../unshared-writes.ts'
import { assertNotNeeded, DepartureCounter, isUndone, shortageOf } from './departure-count.ts'
import { watchJob } from './job.ts'

export type DrainOptions = NonNullable<Parameters<Operations['peerDrain']>[1]>

/**
 * Marks a peer as draining, and yields progress updates until other peers have replicas of all its pins. With
 * `isDryRun`, nothing is changed. Throws NOT_A_MEMBER, PEER_NEEDED, CANCELLED, DISK_FAILED, BAD_REQUEST.
 */
export async function* drainPeer(
  deps: PlacementDeps,
  peer: PeerId,
  { isForced = false, isDryRun = false, ...options }: DrainOptions = {},
): AsyncIterable<readonly PeerDrain[]> {
  const { adminStates, holdings } = deps
  assertMember(deps, peer)
  const assess = async (survey: Survey, { readsAll = false } = {}) => {
    // Only members are asked which replicas they have, so the drain of a former member would wrongly look complete.
    if (!survey.reports.has(peer)) throw new ClusterError('NOT_A_MEMBER', { peer })
    return await assessDeparture(deps, survey, peer, { ...options, readsAll, skipsShort: isForced })
  }
  const assessAll = async () => {
    using survey = await holdings.survey(options)
    return await assess(survey, { readsAll: true })
  }
  const isDone = async (survey: Survey, departure: Departure) =>
    departure.movable === 0 && (await settles(deps, survey, peer, departure, options))
  const first = await assessAll()
  const { everywhere } = first
  if (isDryRun) {
    yield [{ moved: 0, pending: Math.max(0, first.allocated - first.short.count), ...shortageOf(first), everywhere }]
    return
  }
  if (!isForced && !adminStates.has('drain', peer)) assertNotNeeded(peer, first)
  await adminStates.set('drain', peer, NEVER_EXPIRES)

  const counter = new DepartureCounter(deps, peer, first)
  const job = { ...options, name: `the drain of ${peer}`, isCancelled: () => isUndone(deps, 'drain', peer) }
  for await (const { progressOf } of watchJob(deps, job)) {
    await publishMoves(deps, options)
    using survey = await holdings.survey(options)
    let departure = await assess(survey)
    // Without a leader no pin can be reallocated. `catchUp` then throws, so that the drain does not hang.
    if (departure.movable > 0) await deps.policy.catchUp(options)
    yield [{ ...counter.updateOf(departure, progressOf, holdings.departureReads.left(peer)), everywhere }]
    if (!(await isDone(survey, departure))) continue
    const why = await shareWrites(deps, peer, options)
    if (why !== undefined) throw new ClusterError('BAD_REQUEST', { why })
    using verified = await verifiedSurvey(deps, options)
    departure = await assess(verified, { readsAll: true })
    if (!(await isDone(verified, departure)) || !adminStates.has('drain', peer)) continue
    yield [{ ...counter.updateOf(departure), pending: 0, everywhere }]
    return
  }
}
