import { type PeerId, type Pin, PinType, type WriteOptions } from '@cluster/interface'
import { orWithOneReplica } from '@cluster/peer-kit'
import { isPart, needsOf, withNeeds } from '@cluster/pinset'
import type { WriteDeps } from '../deps.ts'
import { type PlanOptions, planPin } from '../pin.ts'
import { changePart } from '../shards/part-changes.ts'

/**
 * Returns a former pin with its original timestamp, on its original peers if they are still members. If too few peers
 * are available, the pin keeps its replication factors, and is under-replicated. Has no side effects.
 */
export async function planRestoredPin(
  deps: WriteDeps,
  former: Pin,
  options: PlanOptions,
): Promise<{ pin: Pin; gained: readonly PeerId[]; isUnderReplicated: boolean }> {
  const { state, peerSet } = deps
  const { cid, pinUpdate, timestamp, replicationFactorMin: min, replicationFactorMax: max } = former
  const members = peerSet.storagePeers()
  const stored = await state.get(cid)
  // If the CID is already pinned, keep its current allocations. Clear `pinUpdate`, which would otherwise cause the
  // options of another pin to be copied.
  const preferred = stored === undefined ? former.allocations.filter((peer) => members.includes(peer)) : []
  const { pin, gained } = await orWithOneReplica(min, (replicationFactorMin) => {
    const isPreset = replicationFactorMin < min || (min > 0 && preferred.length >= min && preferred.length <= max)
    const peers = { allocations: isPreset ? preferred : [], userAllocations: preferred }
    return planPin(
      deps,
      { ...former, ...peers, replicationFactorMin, pinUpdate: undefined },
      { ...options, isRestore: true },
    )
  })
  const restored = { ...pin, ...(min > 0 && { replicationFactorMin: min }), pinUpdate, timestamp }
  const isUnderReplicated = pin.type !== PinType.meta && pin.allocations.length < restored.replicationFactorMin
  return { pin: restored, gained, isUnderReplicated }
}

/** Restores one pin of sharded content: the root, a shard or a cluster DAG node. */
export async function restorePin(deps: WriteDeps, former: Pin, options: WriteOptions): Promise<void> {
  const { pin, gained } = await planRestoredPin(deps, former, options)
  deps.placement.reserve(gained)
  if (!isPart(pin)) return deps.consensus.logPin(pin, options)
  const rooted = (now: Pin | undefined) => withNeeds(now ?? pin, now, { ...needsOf(now), isRooted: true })
  await changePart(deps, pin.cid, (now) => ({ type: 'pin', pin: rooted(now) }), options)
}
