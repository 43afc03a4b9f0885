import type { Pin } from './pin.ts'
import { ownPinOf } from './requested-pin.ts'

/** Its value is the pin's CID, because `pin update` copies metadata to another CID. */
const ADOPTED = 'pin-adopted'

/** Marks a pin as taken over from a Go cluster, whose unnamed IPFS pins of this CID become this cluster's. */
export const asAdopted = (pin: Pin): Pin => ({ ...pin, metadata: { ...pin.metadata, [ADOPTED]: pin.cid } })

/** Whether the administrator's own pin has the mark of `asAdopted`. An account cannot set it. */
export const isAdopted = (pin: Pin): boolean => pin.metadata[ADOPTED] === pin.cid && ownPinOf(pin) !== undefined
