import type { Pin, PinWrite } from '@cluster/interface'
import { cidToBytes } from '@cluster/runtime/forms'
import { asStored, encodePinRecord } from './pin-record.ts'

export interface PinChange {
  readonly type: 'pin' | 'unpin'
  /** An unpin uses only the CID. */
  readonly pin: Pin
  /** The ID of the request that made the change. */
  readonly operation?: string | undefined
}

/** Encodes a change for `PinStore.commit`. Throws if a CID, peer ID or multiaddress is invalid. */
export function pinWrite({ type, pin, operation }: PinChange, index: number, term = 0): PinWrite {
  const { cid } = pin
  const key = cidToBytes(cid)
  return type === 'pin'
    ? { index, term, cid, key, value: encodePinRecord(pin), pin: asStored(pin), operation }
    : { index, term, cid, key, value: undefined, pin: undefined, operation }
}
