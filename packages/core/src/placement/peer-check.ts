import {
  type AbortOptions,
  type BlockedPins,
  ClusterError,
  type PeerId,
  type PeersCheck,
  type Pin,
  type Verdict,
} from '@cluster/interface'
import { isCovered } from '../holdings/guard.ts'
import type { Survey } from '../holdings/survey.ts'
import { assertMember, type Link, quorumObstacle } from '../membership/peers/index.ts'
import type { PlacementDeps } from './deps.ts'
import { keptOnlyBy } from './kept-content.ts'
import { PinTally } from './reconciler/blocked-pins.ts'
import { isOnDisk, whyLastReplica, whyUncovered } from './reconciler/departure.ts'
import { readRemaining } from './reconciler/departure-check.ts'
import { probeOtherVoters } from './reconciler/obstacles.ts'
import { UnreportedContent } from './reconciler/unreported.ts'
import { shareWrites } from './unshared-writes.ts'

const UNREADABLE = 'another peer lists a replica, but cannot read it'
const NO_HISTORY = 'the contacted peer is still fetching the history, which says what content is kept for undo'
const DIFFERS =
  'its pinset differs from that of the contacted peer, so it may have pins that no other peer has: merge them first, as described in docs/operations/split-brain.md'
const RECHECKED_MAX = 1_000

/**
 * Checks whether it is safe to stop these peers at the same time, and to wipe their disks. The latter needs the remaining replicas to be read,
 * which may take several checks, and starts the repair of damaged ones. Throws NOT_A_MEMBER, or BAD_REQUEST
 * in a cluster without a membership.
 */
export async function checkPeers(
  deps: PlacementDeps,
  asked: readonly PeerId[],
  options: AbortOptions = {},
): Promise<PeersCheck> {
  const [without, ...dropping] = new Set(asked)
  if (without === undefined) throw new ClusterError('BAD_REQUEST', { why: 'name at least one peer to check' })
  const peers = [without, ...dropping] as const
  for (const peer of peers) assertListed(deps, peer)
  await deps.policy.catchUp(options)
  const unshared: (string | undefined)[] = []
  // This peer is last, because it has to pass on the writes that it has just fetched from the others.
  for (const peer of peers.toSorted((a, b) => Number(a === deps.self) - Number(b === deps.self)))
    unshared.push(await shareWrites(deps, peer, options, peers))
  using survey = await deps.holdings.survey({ ...options, isVerified: true })
  const { needsQuorum } = deps.policy
  const indirect = needsQuorum ? await probeOtherVoters(deps, survey, peers, options) : []
  const { lastReplicas, uncovered } = await pinsAtRisk(deps, survey, peers, options)
  const lacking = new PinTally(uncovered)
  const unreadable: Pin[] = []
  // If too few replicas are even listed, reading cannot make a wipe safe. A stop needs only one readable replica.
  const needsOne = uncovered.count > 0
  const onFailed = (pin: Pin) => {
    if (!needsOne) lacking.add(pin, UNREADABLE)
    if (unreadable.length < RECHECKED_MAX) unreadable.push(pin)
  }
  const { left } = await readRemaining(deps, survey, { ...options, without, dropping, needsOne, onFailed })
  const last = new PinTally(lastReplicas)
  for (const pin of unreadable) {
    const cover = await deps.holdings.guard.confirm(pin, { ...options, without, dropping, needsOne: true })
    if (!isCovered(cover) && !cover.isReading) last.add(pin, UNREADABLE)
  }
  const noHistory = deps.history.gap && NO_HISTORY
  const { forUndo, orphans, ...kept } = await keptOnlyBy(deps, peers, { ...options, reads: !needsOne })
  const reading = needsOne ? 0 : left + kept.reading
  // The peerset may have changed during the check, which affects the quorum. If so, start over.
  for (const peer of peers) assertListed(deps, peer)
  if (needsQuorum && deps.peerSet.storagePeers().join() !== [...survey.reports.keys()].join())
    return checkPeers(deps, peers, options)
  const quorum = needsQuorum ? lossOfQuorum(deps, survey, peers, indirect) : undefined
  const { differsFrom = [] } = deps.consensus.status()
  const ofEach = (reasonOf: (peer: PeerId) => string | undefined) =>
    peers.flatMap((peer) => {
      const reason = reasonOf(peer)
      return reason === undefined ? [] : peers.length > 1 ? `${peer}: ${reason}` : reason
    })
  const noun = peers.length > 1 ? 'peers' : 'peer'
  const verdict = (pins: BlockedPins, ...others: (string | undefined)[]): Verdict => {
    const reasons = [quorum, ...others].filter((reason) => reason !== undefined)
    return { isSafe: reasons.length === 0, reasons, pins }
  }
  const short = lacking.result
  return {
    peers,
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
        (pins) => `${pins} would be left with fewer confirmed replicas than the minimum: drain the ${noun} first`,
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
      ...ofEach((peer) => (survey.reports.get(peer)?.confirms ? kept.doubts.get(peer) : undefined)),
      counted(
        reading,
        (pins) => `the other replicas of ${pins} have not been read yet: \`peers check --wipe\` waits for that`,
      ),
      ...unshared,
      noHistory,
      ...ofEach((peer) => (differsFrom.some((other) => other.peer === peer) ? DIFFERS : undefined)),
    ),
    ...(reading > 0 && { reading }),
  }
}

/** The pins that `peers` may hold, and of which the other peers list too few replicas, or none. */
async function pinsAtRisk(deps: PlacementDeps, survey: Survey, peers: readonly PeerId[], options: AbortOptions) {
  const { guard } = deps.holdings
  const [uncovered, last] = [new PinTally(), new PinTally()]
  const unreported = peers.map(
    (peer) => new UnreportedContent(deps, survey.reports.get(peer), Number.POSITIVE_INFINITY, peers),
  )
  for await (let chunk of survey.all()) {
    for (const content of unreported) chunk = await content.mark(chunk, options)
    for (const observed of chunk.filter((each) => peers.some((peer) => isOnDisk(guard, each, peer)))) {
      const whyLast = whyLastReplica(deps, observed, peers)
      if (whyLast !== undefined) last.add(observed.pin, whyLast)
      const cover = guard.observed(observed, { dropping: peers })
      if (!isCovered(cover)) uncovered.add(observed.pin, whyUncovered(cover))
    }
  }
  return { uncovered: uncovered.result, lastReplicas: last.result }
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
  peers: readonly PeerId[],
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
        !connectivity.reportOf(from)?.unreachable?.includes(to) && !connectivity.losesLink(peers, [from, to], indirect),
    },
    peers,
    reports.size > voters.length ? 'voters' : 'peers',
  )
  return obstacle && `the cluster would have no quorum: ${obstacle}`
}

const counted = (count: number, reason: (pins: string) => string): string | undefined =>
  count === 0 ? undefined : reason(`${count} ${count === 1 ? 'pin' : 'pins'}`)
