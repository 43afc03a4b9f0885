import type { AbortOptions, BlockedPins, PeerCheck, PeerId, Pin, Verdict } from '@cluster/interface'
import { catchUp, isLeaderless } from '../common/consensus.ts'
import { assertMember } from '../peers/index.ts'
import { isCovered } from '../replicas/guard.ts'
import type { PlacementDeps } from './deps.ts'
import { PinTally } from './reconciler/blocked-pins.ts'
import { assessDeparture } from './reconciler/departure.ts'
import { readRemaining } from './reconciler/departure-check.ts'
import { quorumObstacle } from './reconciler/obstacles.ts'

const UNREADABLE = 'another peer lists a replica, but cannot read it'
const RECHECKED_MAX = 1_000

/**
 * Checks whether it is safe to stop a peer and to wipe its disk. The latter needs the remaining replicas to be read,
 * which may take several checks, and starts the repair of damaged ones. Throws NOT_A_MEMBER.
 */
export async function checkPeer(deps: PlacementDeps, peer: PeerId, options: AbortOptions = {}): Promise<PeerCheck> {
  assertMember(deps, peer)
  await catchUp(deps, options)
  using survey = await deps.replicas.survey({ ...options, isVerified: true })
  const { lastReplicas, uncovered } = await assessDeparture(deps, survey, peer, { ...options, readsAll: true })
  const lacking = new PinTally(uncovered)
  const unreadable: Pin[] = []
  // If too few replicas are even listed, reading cannot make a wipe safe. A stop needs only one readable replica.
  const needsOne = uncovered.count > 0
  const onFailed = (pin: Pin) => {
    if (!needsOne) lacking.add(pin, UNREADABLE)
    if (unreadable.length < RECHECKED_MAX) unreadable.push(pin)
  }
  const { left } = await readRemaining(deps, survey, { ...options, without: peer, needsOne, onFailed })
  const reading = needsOne ? 0 : left
  const last = new PinTally(lastReplicas)
  for (const pin of unreadable) {
    const cover = await deps.replicas.guard.confirm(pin, { ...options, without: peer, needsOne: true })
    if (!isCovered(cover) && !cover.isReading) last.add(pin, UNREADABLE)
  }
  // The peerset may have changed during the check, which affects the quorum. If so, start over.
  assertMember(deps, peer)
  const hasQuorum = !isLeaderless(deps)
  if (hasQuorum && deps.peerSet.storagePeers().join() !== [...survey.reports.keys()].join())
    return checkPeer(deps, peer, options)
  const quorum = hasQuorum ? quorumObstacle(deps.peerSet.voters(), survey, peer) : undefined
  const verdict = (pins: BlockedPins, what: string, unfinished?: string): Verdict => {
    const counted = pins.count === 0 ? undefined : `${pins.count} ${pins.count === 1 ? 'pin' : 'pins'} ${what}`
    const reasons = [quorum, counted, unfinished].filter((reason) => reason !== undefined)
    return { isSafe: reasons.length === 0, reasons, pins }
  }
  return {
    peer,
    stop: verdict(last.result, 'would be unavailable: no other peer has a confirmed replica'),
    wipe: verdict(
      lacking.result,
      'would be left with fewer confirmed replicas than the minimum: drain the peer first',
      reading === 0
        ? undefined
        : `the other replicas of ${reading} ${reading === 1 ? 'pin' : 'pins'} have not been read yet: \`peers check --wipe\` waits for that`,
    ),
    ...(reading > 0 && { reading }),
  }
}
