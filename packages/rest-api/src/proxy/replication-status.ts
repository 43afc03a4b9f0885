import {
  type GlobalPinInfo,
  isEverywhere,
  type Pin,
  replicasIn,
  replicationOf,
  TrackerStatus,
} from '@cluster/interface'

/**
 * Reports whether a pin that was just written is replicated. If the required number of replicas can no longer be
 * reached, or the pin has been removed again, `fault` explains why.
 */
export function replicationStatusOf(pin: Pin, info: GlobalPinInfo): { isHeld: boolean; fault?: string } {
  const peerMap = new Map(info.peerMap)
  for (const [peer, each] of peerMap)
    if (each.status === TrackerStatus.unpinned)
      peerMap.set(peer, { ...each, status: TrackerStatus.pinError, error: 'unpinned' })
  // The peer's own verdict is not enough, since it may be about an older pin of the same CID.
  const shown = replicationOf(isEverywhere(pin) ? -1 : pin.replicationFactorMin, replicasIn({ peerMap }, pin.timestamp))
  const { status, fault } = shown.status === 'pinned' ? (info.replication ?? shown) : shown
  return { isHeld: status === 'pinned', ...(fault !== undefined && { fault }) }
}
