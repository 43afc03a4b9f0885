import type { Pin } from './pin.ts'
import { PinKey } from './pin-kinds.ts'
import { ownPinOf } from './requested-pin.ts'

/** Marks a pin as taken over from a Go cluster, whose unnamed IPFS pins of this CID become this cluster's. */
export const asAdopted = (pin: Pin): Pin => ({ ...pin, metadata: { ...pin.metadata, [PinKey.adopted]: pin.cid } })

/** Whether the administrator's own pin has the mark of `asAdopted`. An account cannot set it. */
export const isAdopted = (pin: Pin): boolean => pin.metadata[PinKey.adopted] === pin.cid && ownPinOf(pin) !== undefined
