import { lacksLeader, quorumOf } from '@cluster/health'
import { type ClusterOverview, millisOf, type PeerOverview } from '@cluster/interface'
import { count } from '../format.ts'

export const workOf = ({ peers }: ClusterOverview) => {
  const sum = (of: (work: NonNullable<PeerOverview['work']>) => number) =>
    peers.reduce((total, { work }) => total + (work === undefined ? 0 : of(work)), 0)
  const oldest = peers.flatMap(({ work }) => (work?.oldest === undefined ? [] : [millisOf(work.oldest)]))
  return {
    inProgress: sum(({ queued, pinning }) => queued + pinning),
    failed: sum(({ failed }) => failed),
    oldest: oldest.length === 0 ? undefined : Math.min(...oldest),
  }
}

/** How many voters are up, and what that means for writes. */
export function quorumText(overview: Pick<ClusterOverview, 'peers'>): string | undefined {
  const quorum = quorumOf(overview)
  if (quorum === undefined) return undefined
  const { voters, down, failureTolerance } = quorum
  const writes = lacksLeader(overview)
    ? 'There is no leader, so the cluster accepts no writes.'
    : `The quorum survives ${count(failureTolerance, 'more voter failure', 'more voter failures')}.`
  return `${voters.length - down.length} of ${count(voters.length, 'voter', 'voters')} up. ${writes}`
}

/** Whether the cluster uses crdt consensus, which has no leader. */
export const isCrdt = ({ peers }: Pick<ClusterOverview, 'peers'>): boolean => peers.some(({ status }) => status?.sync)

/** Whether a peer is unreachable during its maintenance window, which is not a problem. */
export const isOfflineForMaintenance = ({ state, error }: PeerOverview): boolean =>
  state === 'maintenance' && error !== ''
