import type { PeerId } from '@cluster/interface'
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

/** Why the cluster would have no quorum without a member; undefined if it would. */
export function quorumObstacle(
  survey: Survey,
  peer: PeerId,
  { isRemoved }: { isRemoved: boolean },
): string | undefined {
  const others = [...survey.reports.values()].filter((report) => report.peer !== peer)
  const unreachable = others.filter(({ isReachable }) => !isReachable).map((report) => report.peer)
  const left = others.length - unreachable.length
  const voters = isRemoved ? others.length : survey.reports.size
  if (2 * left > voters) return undefined
  const who = unreachable.length === 0 ? '' : `; unreachable: ${unreachable.join(', ')}`
  return `the cluster would have no quorum: ${left} of ${voters} peers would be up${who}`
}
