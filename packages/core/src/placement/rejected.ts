import { type AbortOptions, isAllocatedTo, isClusterError, type PeerId } from '@cluster/interface'
import { hasEmbeddedNode } from '../peers/index.ts'
import type { ObservedPin } from '../replicas/observed.ts'
import { candidatesFor } from './allocation.ts'
import type { AllocationDeps } from './deps.ts'

/**
 * Whether IPFS rejects a pin's content, and no member is left that could accept it. Nodes of one kind reject the same
 * content. Such a pin never gets a replica, so waiting for one would block garbage collection for good.
 */
export async function isRejectedEverywhere(
  deps: AllocationDeps,
  { pin, replicas }: ObservedPin,
  options: AbortOptions,
): Promise<boolean> {
  const { peerSet, monitor, capacity } = deps
  const members = peerSet.storagePeers()
  const rejecting = members.filter((peer) => replicas.get(peer) === 'rejected')
  // Only a ping says which kind of node a member has.
  if (rejecting.length === 0 || members.some((peer) => monitor.latestOf('ping', peer) === undefined)) return false
  const kinds = new Set(rejecting.map((peer) => hasEmbeddedNode(monitor, peer)))
  const wouldReject = (peer: PeerId) => kinds.has(hasEmbeddedNode(monitor, peer))
  if (members.some((peer) => isAllocatedTo(pin, peer) && !wouldReject(peer))) return false
  const excluded = new Map(members.filter(wouldReject).map((peer) => [peer, 'its IPFS node rejects the content']))
  try {
    return candidatesFor(deps, pin, { count: 1, excluded, size: await capacity.sizes.peek(pin, options) }).length === 0
  } catch (err) {
    if (isClusterError(err, 'NOT_ENOUGH_PEERS')) return true
    throw err
  }
}
