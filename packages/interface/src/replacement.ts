import { type CidText, isEverywhere, type Pin } from './pin.ts'
import { PinKey, wordsOf } from './pin-kinds.ts'
import { replicasIn, replicationOf } from './replication.ts'
import { type GlobalPinInfo, TrackerStatus } from './status.ts'

/** The CID that will replace this pin, or undefined if it is not being replaced. */
export function successorOf(pin: Pick<Pin, 'cid' | 'metadata'>): CidText | undefined {
  return wordsOf(pin, PinKey.replacedBy)?.[0]
}

/** Marks a pin for replacement by the CID `by`. Undefined removes the mark. */
export function withSuccessor(pin: Pin, by: CidText | undefined): Pin {
  const { [PinKey.replacedBy]: _, ...metadata } = pin.metadata
  return { ...pin, metadata: by === undefined ? metadata : { ...metadata, [PinKey.replacedBy]: `${pin.cid} ${by}` } }
}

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
