/** The part of libp2p's address manager that lists the addresses a host announces. */
interface AddressManager<Address extends { type: string; verified: boolean }> {
  getAddressesWithMetadata(): Address[]
}

/**
 * A libp2p service that makes the host announce all of its listen addresses. Without it, libp2p 3 withholds public
 * addresses until AutoNAT confirms them, and AutoNAT contacts unknown hosts on the internet.
 */
export function announceListenAddresses<Address extends { type: string; verified: boolean }>({
  addressManager,
}: {
  addressManager: AddressManager<Address>
}): object {
  const known = addressManager.getAddressesWithMetadata.bind(addressManager)
  addressManager.getAddressesWithMetadata = () =>
    known().map((address) => (address.type === 'transport' ? { ...address, verified: true } : address))
  return {}
}

const withoutPeerId = (address: { toString(): string }): string => address.toString().replace(/\/p2p\/[^/]+$/, '')

/** Whether `addresses` contains `address`, ignoring trailing peer IDs. */
export const isAmong = (addresses: readonly { toString(): string }[], address: { toString(): string }): boolean =>
  addresses.some((one) => withoutPeerId(one) === withoutPeerId(address))

/**
 * Prevents a libp2p host from dialing its own addresses, as returned by `own`. Other peers may announce an address that
 * this host also has, such as loopback or an address shared by all containers. Dialing it would only reach this host.
 */
export const selfDialGater = (own: () => readonly { toString(): string }[]) => ({
  denyDialMultiaddr: (address: { toString(): string }): boolean => isAmong(own(), address),
})
