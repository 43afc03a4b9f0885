import { isAmong } from '@cluster/peerstore'

/**
 * Prevents a libp2p host from dialing its own addresses, as returned by `own`. Other peers may announce an address that
 * this host also has, such as loopback or an address shared by all containers. Dialing it would only reach this host.
 */
export const selfDialGater = (own: () => readonly { toString(): string }[]) => ({
  denyDialMultiaddr: (address: { toString(): string }): boolean => isAmong(own(), address),
})
