import type { AbortOptions, BlockedPins, PeerCheck, PeerId, Verdict } from '@cluster/interface'
import { catchUp, isLeaderless } from '../common/consensus.ts'
import { assertMember } from '../peers/index.ts'
import type { PlacementDeps } from './deps.ts'
import { assessDeparture } from './reconciler/departure.ts'
import { quorumObstacle } from './reconciler/obstacles.ts'

/** Checks whether it is safe to stop a peer and to wipe its disk. Has no side effects. Throws NOT_A_MEMBER. */
export async function checkPeer(deps: PlacementDeps, peer: PeerId, options: AbortOptions = {}): Promise<PeerCheck> {
  assertMember(deps, peer)
  await catchUp(deps, options)
  using survey = await deps.replicas.survey({ ...options, isVerified: true })
  const { lastReplicas, uncovered } = await assessDeparture(deps, survey, peer, { ...options, readsAll: true })
  // The peerset may have changed during the check, which affects the quorum. If so, start over.
  assertMember(deps, peer)
  const hasQuorum = !isLeaderless(deps)
  if (hasQuorum && deps.peerSet.storagePeers().join() !== [...survey.reports.keys()].join())
    return checkPeer(deps, peer, options)
  const quorum = hasQuorum ? quorumObstacle(deps.peerSet.voters(), survey, peer) : undefined
  const verdict = (pins: BlockedPins, what: string): Verdict => {
    const counted = pins.count === 0 ? undefined : `${pins.count} ${pins.count === 1 ? 'pin' : 'pins'} ${what}`
    const reasons = [quorum, counted].filter((reason) => reason !== undefined)
    return { isSafe: reasons.length === 0, reasons, pins }
  }
  return {
    peer,
    stop: verdict(lastReplicas, 'would be unavailable: no other peer has a confirmed replica'),
    wipe: verdict(uncovered, 'would be left with fewer confirmed replicas than the minimum: drain the peer first'),
  }
}
