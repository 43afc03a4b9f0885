const withoutPeerId = (address: { toString(): string }): string => address.toString().replace(/\/p2p\/[^/]+$/, '')

/** Whether `addresses` contains `address`, ignoring trailing peer IDs. */
export const isAmong = (addresses: readonly { toString(): string }[], address: { toString(): string }): boolean =>
  addresses.some((one) => withoutPeerId(one) === withoutPeerId(address))
