import { isLoopback } from '@cluster/peerstore'
import type { PeerInfo } from '@libp2p/interface'
import { removePrivateAddressesMapper } from '@libp2p/kad-dht'

/**
 * Filters a peer's addresses for the LAN DHT: loopback addresses are dropped only if the peer has another address. Go's
 * DHT always drops them (docs/internals/go/network.md#dht), so Go peers on one machine cannot find each other through it.
 */
export function lanAddresses(peer: PeerInfo): PeerInfo {
  const reachable = peer.multiaddrs.filter((address) => !isLoopback(address.toString()))
  return reachable.length > 0 ? { ...peer, multiaddrs: reachable } : peer
}

export const publicAddresses = removePrivateAddressesMapper
