import { CONDITIONS } from '@cluster/health'
import { type AbortOptions, ClusterError, type PeerId, type PeerSet, type Stall } from '@cluster/interface'
import { confirmedOf, type ObservedPin, type ReplicaState } from '../../holdings/observed.ts'
import type { Survey } from '../../holdings/survey.ts'
import type { Connectivity, Link } from '../../membership/peers/index.ts'
import type { PlacementDeps } from '../deps.ts'

const EXPLAIN = 'Run `ipfs-cluster-ctl pin explain` on the pin.'
const NO_SOURCE = 'Start a peer that has the content, add the content again, or unpin it.'

/** Each cause follows the ID of a peer. */
const OBSTACLES: Partial<Record<ReplicaState, Stall>> = {
  'no-space': { cause: 'has no space for it', fix: 'Give that peer more space, or add a peer.' },
  'read-only': { cause: 'cannot write to its IPFS repository', fix: CONDITIONS.ClusterIpfsReadOnly.fix },
  rejected: { cause: 'has an IPFS node that rejects it', fix: EXPLAIN },
  stalled: { cause: 'finds no source for it', fix: NO_SOURCE },
  failed: { cause: 'has failed to pin it', fix: EXPLAIN },
  failing: { cause: 'keeps failing to pin it', fix: EXPLAIN },
  damaged: { cause: 'has a damaged replica', fix: EXPLAIN },
}

/** Several obstacles as one, or undefined if there are none. */
export function allOf(obstacles: readonly (Stall | false | undefined)[]): Stall | undefined {
  const found = obstacles.filter((obstacle) => obstacle !== undefined && obstacle !== false)
  if (found.length === 0) return undefined
  return { cause: found.map(({ cause }) => cause).join('; '), fix: [...new Set(found.map(({ fix }) => fix))].join(' ') }
}

/** The obstacle that a peer is while it or its IPFS node is down. */
export function outageOf(reports: Survey['reports'], peer: PeerId): Stall | undefined {
  const report = reports.get(peer)
  if (report?.confirms) return undefined
  return {
    cause: `${peer} confirms no replicas: ${report?.error ?? 'it is offline'}`,
    fix: 'Start that peer and its IPFS node. If it is lost for good, remove it with `ipfs-cluster-ctl peers rm`.',
  }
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
): Stall | undefined {
  const hasSource = confirmedOf(observed) > 0
  const obstacles = peers.flatMap((peer) => {
    const state = observed.replicas.get(peer) ?? 'unknown'
    // On a slow link, a pin can wait long for its next block. If the source really is out of reach, the pin fails.
    const own = state === 'stalled' && hasSource ? undefined : OBSTACLES[state]
    return outageOf(survey.reports, peer) ?? (own ? { ...own, cause: `${peer} ${own.cause}` } : [])
  })
  if (obstacles.length === 0 || peers.length - obstacles.length >= needed) return undefined
  if (hasSource) return allOf(obstacles)
  // The content is probably safe on a holder that is down, so nobody should be told to unpin it.
  const outage = allOf(observed.pin.allocations.map((peer) => outageOf(survey.reports, peer)))
  if (outage !== undefined) return { ...outage, cause: `no peer has a confirmed replica; ${outage.cause}` }
  return allOf([{ cause: 'no peer has a confirmed replica', fix: NO_SOURCE }, ...obstacles])
}

/** Probes the links among the other voters, which may depend on the `stopping` peers for as long as those are up. */
export async function probeOtherVoters(
  { peerSet, peers }: Pick<PlacementDeps, 'peerSet' | 'peers'>,
  { reports }: Survey,
  stopping: readonly PeerId[],
  options: AbortOptions,
): Promise<readonly Link[]> {
  const isUp = (member: PeerId) => reports.get(member)?.isReachable === true
  const others = peerSet.voters().filter((voter) => !stopping.includes(voter) && isUp(voter))
  return stopping.some(isUp) ? peers.indirectLinks(others, options) : []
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
