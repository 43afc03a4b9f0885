/** The part of libp2p's address manager that gives the addresses which a host tells others. */
interface AddressManager<Address extends { type: string; verified: boolean }> {
  getAddressesWithMetadata(): Address[]
}

/**
 * A service for a libp2p host. With it the host tells others all addresses that it listens on. Without it, libp2p 3
 * does not tell public ones before AutoNAT has confirmed them, and AutoNAT asks unknown hosts on the internet.
 */
export function logListenAddresses<Address extends { type: string; verified: boolean }>({
  addressManager,
}: {
  addressManager: AddressManager<Address>
}): object {
  const known = addressManager.getAddressesWithMetadata.bind(addressManager)
  addressManager.getAddressesWithMetadata = () =>
    known().map((address) => (address.type === 'transport' ? { ...address, verified: true } : address))
  return {}
}

const placeOf = (address: { toString(): string }): string => address.toString().replace(/\/p2p\/[^/]+$/, '')

/** Whether `addresses` has this address. Peer ids at the end are not compared. */
export const isAmong = (addresses: readonly { toString(): string }[], address: { toString(): string }): boolean =>
  addresses.some((one) => placeOf(one) === placeOf(address))

/**
 * Keeps a libp2p host from dialing its own addresses, which `own` gives. Other peers may announce an address that is
 * also one of this host, such as loopback or the address that every container has. Only this host itself would answer
 * there.
 */
export const selfDialGater = (own: () => readonly { toString(): string }[]) => ({
  denyDialMultiaddr: (address: { toString(): string }): boolean => isAmong(own(), address),
})
