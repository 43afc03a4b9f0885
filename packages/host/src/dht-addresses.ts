import { isLoopback } from '@cluster/peerstore'
import type { PeerInfo } from '@libp2p/interface'
import { removePrivateAddressesMapper } from '@libp2p/kad-dht'

/**
 * Go's DHT strips loopback addresses (docs/go/network.md#dht), so Go peers on one machine cannot find each other
 * through it. This mapper only strips them if the peer has another address.
 */
export function lanAddresses(peer: PeerInfo): PeerInfo {
  const reachable = peer.multiaddrs.filter((address) => !isLoopback(address.toString()))
  return reachable.length > 0 ? { ...peer, multiaddrs: reachable } : peer
}

export const publicAddresses = removePrivateAddressesMapper
