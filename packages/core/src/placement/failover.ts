import { type AbortOptions, isClusterError, type PeerId, type Pin } from '@cluster/interface'
import { hasEmbeddedNode } from '../peers/index.ts'
import { candidatesFor } from './allocation.ts'
import type { MoveDeps } from './deps.ts'
import { writeAllocations } from './reconciler/runner.ts'

/**
 * Allocates peers with embedded nodes in place of those whose Kubo rejects a pin. Kubo validates more than the links of
 * a block, so another Kubo would only download the content and reject it too. Returns false if there is no candidate.
 */
export async function failOver(
  deps: MoveDeps,
  pin: Pin,
  rejecting: readonly PeerId[],
  options: AbortOptions,
): Promise<boolean> {
  const { peerSet, monitor, capacity, inFlight } = deps
  const members = peerSet.storagePeers()
  const unsuitable = members.filter((peer) => pin.allocations.includes(peer) || !hasEmbeddedNode(monitor, peer))
  const staying = pin.allocations.filter((peer) => !rejecting.includes(peer))
  const count = pin.replicationFactorMax - staying.length
  if (count <= 0 || unsuitable.length === members.length) return false
  const excluded = new Map(unsuitable.map((peer) => [peer, 'it is allocated already, or has no embedded node']))
  const size = await capacity.sizes.peek(pin, options)
  try {
    const added = candidatesFor(deps, pin, { count, excluded, size })
    inFlight.add(added, size)
    // The reconciler removes surplus peers from the end, once the others have their replicas.
    await writeAllocations(deps, pin, { allocations: [...staying, ...added, ...rejecting] }, options)
    return true
  } catch (err) {
    if (isClusterError(err, 'NOT_ENOUGH_PEERS')) return false
    throw err
  }
}
