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
