import {
  type AbortOptions,
  type BlockedPins,
  ClusterError,
  type PeerCheck,
  type PeerId,
  type Pin,
  type Verdict,
} from '@cluster/interface'
import { isCovered } from '../holdings/guard.ts'
import type { Survey } from '../holdings/survey.ts'
import { assertMember, type Link, quorumObstacle } from '../membership/peers/index.ts'
import type { PlacementDeps } from './deps.ts'
import { keptOnlyBy } from './kept-content.ts'
import { PinTally } from './reconciler/blocked-pins.ts'
import { assessDeparture } from './reconciler/departure.ts'
import { readRemaining } from './reconciler/departure-check.ts'
import { probeOtherVoters } from './reconciler/obstacles.ts'
import { shareWrites } from './unshared-writes.ts'

const UNREADABLE = 'another peer lists a replica, but cannot read it'
const NO_HISTORY = 'the contacted peer is still fetching the history, which says what content is kept for undo'
const DIFFERS =
  'its pinset differs from that of the contacted peer, so it may have pins that no other peer has: merge them first, as described in docs/operations/split-brain.md'
const RECHECKED_MAX = 1_000

/**
 * Checks whether it is safe to stop a peer and to wipe its disk. The latter needs the remaining replicas to be read,
 * which may take several checks, and starts the repair of damaged ones. Throws NOT_A_MEMBER, or BAD_REQUEST
 * in a cluster without a membership.
 */
export async function checkPeer(deps: PlacementDeps, peer: PeerId, options: AbortOptions = {}): Promise<PeerCheck> {
  assertListed(deps, peer)
  await deps.policy.catchUp(options)
  const unshared = await shareWrites(deps, peer, options)
  using survey = await deps.holdings.survey({ ...options, isVerified: true })
  const { needsQuorum } = deps.policy
  const indirect = needsQuorum ? await probeOtherVoters(deps, survey, peer, options) : []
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
  const last = new PinTally(lastReplicas)
  for (const pin of unreadable) {
    const cover = await deps.holdings.guard.confirm(pin, { ...options, without: peer, needsOne: true })
    if (!isCovered(cover) && !cover.isReading) last.add(pin, UNREADABLE)
  }
  const noHistory = deps.history.gap && NO_HISTORY
  const { forUndo, orphans, ...kept } = await keptOnlyBy(deps, peer, { ...options, reads: !needsOne })
  const reading = needsOne ? 0 : left + kept.reading
  // The peerset may have changed during the check, which affects the quorum. If so, start over.
  assertListed(deps, peer)
  if (needsQuorum && deps.peerSet.storagePeers().join() !== [...survey.reports.keys()].join())
    return checkPeer(deps, peer, options)
  const quorum = needsQuorum ? lossOfQuorum(deps, survey, peer, indirect) : undefined
  const differs = deps.consensus.status().differsFrom?.some((other) => other.peer === peer) ? DIFFERS : undefined
  const verdict = (pins: BlockedPins, ...others: (string | undefined)[]): Verdict => {
    const reasons = [quorum, ...others].filter((reason) => reason !== undefined)
    return { isSafe: reasons.length === 0, reasons, pins }
  }
  const short = lacking.result
  return {
    peer,
    stop: verdict(
      last.result,
      counted(last.result.count, (pins) => `${pins} would be unavailable: no other peer has a confirmed replica`),
    ),
    wipe: verdict(
      {
        count: short.count + forUndo.count + orphans.count,
        examples: [...short.examples, ...forUndo.examples, ...orphans.examples],
      },
      counted(
        short.count,
        (pins) => `${pins} would be left with fewer confirmed replicas than the minimum: drain the peer first`,
      ),
      counted(
        forUndo.count,
        (pins) =>
          `no other peer can read the content of ${pins} that can still be restored: wait until the grace period ends, or \`undo\` the operation and drain the peer. \`history --purge\` gives the content up`,
      ),
      counted(
        orphans.count,
        (pins) =>
          `no other peer can read the content of ${pins} that may have been lost from the pinset: \`pin import\` the peer's orphans.txt and drain the peer, or remove the orphans`,
      ),
      // The data of a peer that is down cannot be seen, which must not keep the operator from replacing it.
      survey.reports.get(peer)?.confirms ? kept.doubt : undefined,
      counted(
        reading,
        (pins) => `the other replicas of ${pins} have not been read yet: \`peers check --wipe\` waits for that`,
      ),
      unshared,
      noHistory,
      differs,
    ),
    ...(reading > 0 && { reading }),
  }
}

/** Without a membership, only the peers that are online are listed. */
function assertListed(deps: PlacementDeps, peer: PeerId): void {
  if (deps.policy.membershipOf(peer) === 'unknown' && !deps.peerSet.storagePeers().includes(peer))
    throw new ClusterError('BAD_REQUEST', {
      why: `${peer} is offline, or is not a peer of this cluster. In crdt mode, only a peer that is online can be checked`,
    })
  assertMember(deps, peer)
}

function lossOfQuorum(
  { consensus, peerSet, connectivity }: PlacementDeps,
  { reports }: Survey,
  peer: PeerId,
  indirect: readonly Link[],
): string | undefined {
  const voters = peerSet.voters()
  // Raft's view also has the voters that answer, but run another cluster.
  const { down = [] } = consensus.status().quorum ?? {}
  const obstacle = quorumObstacle(
    {
      voters,
      isUp: (voter) => !down.includes(voter) && reports.get(voter)?.isReachable === true,
      reaches: (from, to) =>
        !connectivity.reportOf(from)?.unreachable?.includes(to) && !connectivity.losesLink(peer, [from, to], indirect),
    },
    peer,
    reports.size > voters.length ? 'voters' : 'peers',
  )
  return obstacle && `the cluster would have no quorum: ${obstacle}`
}

const counted = (count: number, reason: (pins: string) => string): string | undefined =>
  count === 0 ? undefined : reason(`${count} ${count === 1 ? 'pin' : 'pins'}`)
