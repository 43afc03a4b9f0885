import type { PeerId } from '@cluster/interface'
import { isLeaderless } from '../../common/consensus.ts'
import type { Report } from '../../replicas/report.ts'
import { RECONCILER_ROLES, type ReconcilerRole } from '../../rpc/replica-report.ts'
import type { ClusterSettings } from '../../settings/cluster.ts'
import type { MoveDeps } from '../deps.ts'

export const roleOf = ({ followerMode, disableRepinning }: ClusterSettings): ReconcilerRole =>
  followerMode ? 'none' : disableRepinning ? 'planned' : 'all'

/**
 * Returns the coordinator, the one peer that reallocates pins. It is the reachable member whose settings allow the most
 * reallocation; ties are broken by peer ID. It is harmless if peers briefly disagree about the coordinator, because a
 * move is written only if the pin's allocations have not changed since it was planned.
 */
export function coordinatorOf(reports: ReadonlyMap<PeerId, Report>): PeerId | undefined {
  const rank = ({ role, peer }: Report) => `${RECONCILER_ROLES.indexOf(role)} ${peer}`
  const willing = [...reports.values()].filter(({ isReachable, role }) => isReachable && role !== 'none')
  return willing.sort((a, b) => (rank(a) < rank(b) ? -1 : 1))[0]?.peer
}

/** The peers that move pins: the coordinator and, without a leader, all others that have the same role. */
export function moversOf(deps: MoveDeps, reports: ReadonlyMap<PeerId, Report>): readonly PeerId[] {
  const coordinator = coordinatorOf(reports)
  if (coordinator === undefined) return []
  if (!isLeaderless(deps)) return [coordinator]
  const role = reports.get(coordinator)?.role
  return [...reports.values()].flatMap((report) => (report.isReachable && report.role === role ? report.peer : []))
}
