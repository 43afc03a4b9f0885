import { type AbortOptions, ClusterError, type PeerId, type PeerSet } from '@cluster/interface'
import { confirmedOf, type ObservedPin, type ReplicaState } from '../../holdings/observed.ts'
import type { Survey } from '../../holdings/survey.ts'
import type { Connectivity, Link } from '../../membership/peers/index.ts'
import type { PlacementDeps } from '../deps.ts'

const OBSTACLES: Partial<Record<ReplicaState, string>> = {
  'no-space': 'has no space for it',
  'read-only': 'cannot write to its IPFS repository',
  rejected: 'has an IPFS node that rejects it',
  stalled: 'finds no source for it',
  failed: 'has failed to pin it',
  failing: 'keeps failing to pin it',
  damaged: 'has a damaged replica',
}

/**
 * Explains what prevents these peers from reaching `needed` confirmed replicas of a pin. Returns undefined if enough of
 * the peers are making progress.
 */
export function obstacleOf(
  survey: Survey,
  observed: ObservedPin,
  peers: readonly PeerId[],
  needed: number,
): string | undefined {
  const hasSource = confirmedOf(observed) > 0
  const obstacles = peers.flatMap((peer) => {
    const report = survey.reports.get(peer)
    if (report?.confirms === false) return [`${peer} confirms no replicas: ${report.error}`]
    const state = observed.replicas.get(peer) ?? 'unknown'
    // On a slow link, a pin can wait long for its next block. If the source really is out of reach, the pin fails.
    const obstacle = state === 'stalled' && hasSource ? undefined : OBSTACLES[state]
    return obstacle === undefined ? [] : [`${peer} ${obstacle}`]
  })
  if (obstacles.length === 0 || peers.length - obstacles.length >= needed) return undefined
  return [...(hasSource ? [] : ['no peer has a confirmed replica']), ...obstacles].join('; ')
}

/** Probes the links among the other voters, which may depend on `peer` for as long as it is up. */
export async function probeOtherVoters(
  { peerSet, peers }: Pick<PlacementDeps, 'peerSet' | 'peers'>,
  { reports }: Survey,
  peer: PeerId,
  options: AbortOptions,
): Promise<readonly Link[]> {
  const isUp = (member: PeerId) => reports.get(member)?.isReachable === true
  const others = peerSet.voters().filter((voter) => voter !== peer && isUp(voter))
  return isUp(peer) ? peers.indirectLinks(others, options) : []
}

/**
 * Predicts from the members' reports whether removing `peer` would be rejected for lack of a quorum. The consensus provider
 * makes the final decision. This earlier check avoids moving pins for a removal that will fail, and also protects
 * clusters whose leader does not check, such as a Go leader.
 */
export function removalRefusal(
  { peerSet, connectivity }: { peerSet: Pick<PeerSet, 'removalRefusal' | 'voters'>; connectivity: Connectivity },
  { reports }: Survey,
  peer: PeerId,
  indirect: readonly Link[] = [],
): ClusterError | undefined {
  const voters = peerSet.voters().filter((voter) => voter !== peer)
  // Without a quorum, the peer could not even join again.
  if (connectivity.isNeededRelay(peer, voters, indirect))
    return new ClusterError('QUORUM_NEEDED', { peer, voters: voters.length, unreachable: [], isRelay: true })
  // A voter has no entry in `reports` only if it has just joined, so count it as reachable.
  return peerSet.removalRefusal(peer, (id) => reports.get(id)?.isReachable !== false)
}
