import { isClusterError, type Pin, PinType, type WriteOptions } from '@cluster/interface'
import { isPart, needsOf, withNeeds } from '@cluster/pinset'
import type { WriteDeps } from '../deps.ts'
import { planPin } from '../pin.ts'
import { changePart } from '../shards/part-changes.ts'

/**
 * Restores a pin with its original timestamp, on its original peers if they are still members. If too few peers are
 * available, the pin is restored anyway, with its replication factors unchanged. Returns whether the pin is
 * under-replicated.
 */
export async function restorePin(
  deps: WriteDeps,
  former: Pin,
  { isDryRun = false, ...options }: WriteOptions & { readonly isDryRun?: boolean },
): Promise<boolean> {
  const { state, consensus, peerSet, placement } = deps
  const { cid, pinUpdate, timestamp, replicationFactorMin: min, replicationFactorMax: max } = former
  const members = peerSet.storagePeers()
  const stored = await state.get(cid)
  // If the CID is already pinned, keep its current allocations. Clear `pinUpdate`, which would otherwise cause the
  // options of another pin to be copied.
  const preferred = stored === undefined ? former.allocations.filter((peer) => members.includes(peer)) : []
  const isPreset = min > 0 && preferred.length >= min && preferred.length <= max
  const request = {
    ...former,
    pinUpdate: undefined,
    allocations: isPreset ? preferred : [],
    userAllocations: preferred,
  }
  const { pin, gained } = await planPin(deps, request, options).catch((err: unknown) => {
    if (!isClusterError(err, 'NOT_ENOUGH_PEERS') || min <= 1) throw err
    return planPin(deps, { ...request, replicationFactorMin: 1, allocations: preferred }, options)
  })
  const restored = { ...pin, ...(min > 0 && { replicationFactorMin: min }), pinUpdate, timestamp }
  const isUnderReplicated = pin.type !== PinType.meta && pin.allocations.length < restored.replicationFactorMin
  if (isDryRun) return isUnderReplicated
  placement.reserve(gained)
  if (!isPart(pin)) await consensus.logPin(restored, options)
  else {
    const rooted = (now: Pin | undefined) => withNeeds(now ?? restored, now, { ...needsOf(now), isRooted: true })
    await changePart(deps, cid, (now) => ({ type: 'pin', pin: rooted(now) }), options)
  }
  return isUnderReplicated
}
