import type { PeerId } from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import type { AdminStates, Connectivity } from '../membership/peers/index.ts'
import type { Report } from './report.ts'

export interface OutageDeps {
  readonly policy: ConsensusPolicy
  readonly adminStates: Pick<AdminStates, 'has' | 'isExcused'>
  readonly connectivity: Pick<Connectivity, 'isReachedByOthers'>
  readonly monitor: { absent(): readonly PeerId[] }
}

/**
 * Whether a member is down by the word of a second peer: either it says itself that it cannot confirm its replicas, or
 * no other peer reaches it either.
 */
export const isDown = ({ connectivity }: OutageDeps, { peer, confirms, isReachable, isRefused }: Report): boolean =>
  !confirms && !isRefused && (isReachable || !connectivity.isReachedByOthers(peer))

/** The peers that are down, out of `total`. */
export interface MassFailure {
  readonly down: readonly PeerId[]
  readonly total: number
}

/**
 * Returns the peers that are down if they are at least half of the cluster, and more than one. Such a failure usually
 * has one cause that will pass, and replacing the peers would fill up the rest. Peers that an operator has dealt with do
 * not count.
 */
export function massFailureOf(deps: OutageDeps, reports: ReadonlyMap<PeerId, Report>): MassFailure | undefined {
  const { adminStates, policy, monitor } = deps
  const trusted = [...reports.values()].filter(({ isUntrusted }) => !isUntrusted)
  const absent = (policy.sync.offlinePeers?.() ?? monitor.absent()).filter((peer) => !reports.has(peer))
  const down = trusted
    .flatMap((report) => (report.sharesWith === undefined && isDown(deps, report) ? [report.peer] : []))
    .concat(absent)
    .filter((peer) => !adminStates.has('evict', peer) && !adminStates.isExcused(peer))
  const total = trusted.length + absent.length
  // Without a leader, a move rewrites the whole pin, and so could undo what users change on the other side of a partition.
  const isMass = (down.length > 1 && 2 * down.length >= total) || policy.sync.isInMinority
  return isMass ? { down, total } : undefined
}
