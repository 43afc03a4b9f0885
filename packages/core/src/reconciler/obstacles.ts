import type { ClusterError, Consensus, PeerId } from '@cluster/interface'
import { quorumRefusal } from '@cluster/raft'
import { confirmedOf, type ObservedPin, type ReplicaState } from '../replicas/observed.ts'
import type { Survey } from '../replicas/survey.ts'

const OBSTACLES: Partial<Record<ReplicaState, string>> = {
  'no-space': 'has no space for it',
  stalled: 'finds no source for it',
  failed: 'has failed to pin it',
  damaged: 'has a damaged replica',
}

/** Why fewer than `needed` of these peers can be expected to confirm a replica; undefined if enough are on their way. */
export function obstacleOf(
  survey: Survey,
  observed: ObservedPin,
  peers: readonly PeerId[],
  needed: number,
): string | undefined {
  const obstacles = peers.flatMap((peer) => {
    const report = survey.reports.get(peer)
    if (report?.confirms === false) return [`${peer} confirms no replicas: ${report.error}`]
    const obstacle = OBSTACLES[observed.replicas.get(peer) ?? 'unknown']
    return obstacle === undefined ? [] : [`${peer} ${obstacle}`]
  })
  if (obstacles.length === 0 || peers.length - obstacles.length >= needed) return undefined
  return [...(confirmedOf(observed) === 0 ? ['no peer has a confirmed replica'] : []), ...obstacles].join('; ')
}

/**
 * The refusal that the removal of a member would get, judged by a survey. The leader decides (`RaftNode.removeMember`);
 * this keeps a hopeless removal from moving any pins, and stands in for leaders that do not check, such as Go's.
 */
export function removalRefusal(consensus: Consensus, { reports }: Survey, peer: PeerId): ClusterError | undefined {
  const voters = consensus.voters?.() ?? consensus.peers()
  // A voter that the survey lacks has only just joined.
  return quorumRefusal(voters, peer, (id) => reports.get(id)?.isReachable !== false)
}

/** Why the cluster would have no quorum while a member is down; undefined if it would. */
export function quorumObstacle(survey: Survey, peer: PeerId): string | undefined {
  const others = [...survey.reports.values()].filter((report) => report.peer !== peer)
  const unreachable = others.filter(({ isReachable }) => !isReachable).map((report) => report.peer)
  const left = others.length - unreachable.length
  const voters = survey.reports.size
  if (2 * left > voters) return undefined
  const who = unreachable.length === 0 ? '' : `; unreachable: ${unreachable.join(', ')}`
  return `the cluster would have no quorum: ${left} of ${voters} peers would be up${who}`
}
