import { type AbortOptions, ClusterError, type PeerId, type PeerRemoval } from '@cluster/interface'
import { NEVER_EXPIRES } from '../peers/index.ts'
import type { PlacementDeps } from './deps.ts'
import { assessDeparture } from './reconciler/departure.ts'
import { assertNoLastReplica } from './reconciler/departure-check.ts'

/**
 * Without a membership: tells all peers that an absent trusted peer is gone for good. They stop dialing it and waiting
 * for it, and move its pins. Throws NO_MEMBERSHIP if it is online, LAST_REPLICA, NOT_SYNCED.
 */
export async function retire(
  deps: PlacementDeps,
  peer: PeerId,
  { isForced = false, ...options }: { readonly isForced?: boolean } & AbortOptions,
): Promise<PeerRemoval> {
  const { peerSet, policy, adminStates, replicas } = deps
  const done = { isRemoved: true, moved: 0, pending: 0, short: 0, why: '' }
  if (peerSet.storagePeers().includes(peer) || deps.isConnected(peer)) throw new ClusterError('NO_MEMBERSHIP', {})
  if (!policy.sync.offlinePeers?.().includes(peer)) return { ...done, wasMember: false }
  if (!isForced) await deps.policy.catchUp(options)
  using survey = await replicas.survey(options)
  const departure = await assessDeparture(deps, survey, peer, options)
  if (!isForced) await assertNoLastReplica(deps, peer, departure, options)
  await adminStates.set('evict', peer, NEVER_EXPIRES, { isRetired: true })
  const moving = Math.max(0, departure.allocated - departure.short.count)
  const short = { short: departure.short.count, why: departure.short.examples[0]?.why ?? '' }
  return {
    ...done,
    moved: moving,
    pending: moving,
    ...short,
    ...(isForced && { lastReplicas: departure.lastReplicas }),
  }
}
