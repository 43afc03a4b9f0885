import { isAllocatedTo, type PeerId, type Pin, PinType } from '@cluster/interface'

/** Whether the IPFS daemon of this peer has to hold the pin. Meta pins exist only in the pinset. */
export const pinnedHere = (pin: Pin, self: PeerId): boolean => pin.type !== PinType.meta && isAllocatedTo(pin, self)
