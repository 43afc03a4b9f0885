import type { PeerId } from '@cluster/interface'
import { RECONCILER_ROLES } from '@cluster/peer-kit/rpc'
import type { Report } from '../../holdings/report.ts'
import type { MoveDeps } from '../deps.ts'

type Deps = Pick<MoveDeps, 'self' | 'consensus' | 'policy' | 'connectivity' | 'holdings'>

/** The members that could coordinate and whose settings allow the most reallocation, sorted by ID. */
function candidatesOf({ connectivity, holdings }: Deps): readonly PeerId[] {
  const isAble = ({ peer, isReachable }: Report) => isReachable && !connectivity.isCutOff(peer)
  const able = [...holdings.reports.values()].filter(isAble)
  const best = RECONCILER_ROLES.find((role) => role !== 'none' && able.some((report) => report.role === role))
  return able.flatMap(({ peer, role }) => (role === best ? [peer] : [])).sort()
}

/**
 * Returns the coordinator that this peer, as the leader, appoints in its pings. It appoints one only if it is no
 * candidate itself, for example because it has `disable_repinning` set and another member has not.
 */
export function appointeeOf(deps: Deps): PeerId | undefined {
  if (deps.consensus.status().leader !== deps.self) return undefined
  const candidates = candidatesOf(deps)
  return candidates.includes(deps.self) ? undefined : candidates[0]
}

/**
 * Returns the coordinator, the one peer that reallocates pins: the leader, or the peer that it appoints. Without a
 * leader, or with a Go leader, it is the first candidate. Peers may then disagree about it, but not about who has
 * failed, and a move is written only if the pin's allocations are still those that it planned for.
 */
export function coordinatorOf(deps: Deps): PeerId | undefined {
  const { leader } = deps.consensus.status()
  const candidates = candidatesOf(deps)
  if (leader === deps.self && candidates.includes(leader)) return leader
  const ofLeader = leader === undefined || leader === deps.self ? undefined : deps.connectivity.reportOf(leader)
  return ofLeader === undefined ? candidates[0] : (ofLeader.coordinator ?? leader)
}

/** The peers that move pins. */
export const moversOf = (deps: Deps): readonly PeerId[] => deps.policy.movers(candidatesOf(deps), coordinatorOf(deps))
