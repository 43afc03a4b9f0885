import type { Monitor, PeerId, PeerSet } from '@cluster/interface'

export interface LivenessDeps {
  readonly self: PeerId
  readonly peerSet: Pick<PeerSet, 'storagePeers'>
  readonly monitor: Pick<Monitor, 'latest' | 'latestOf'>
}

/** Returns the live members: this peer and those with a valid ping. */
export const livePeers = ({ peerSet, monitor, self }: LivenessDeps): readonly PeerId[] => {
  const pinged = new Set(monitor.latest('ping').map(({ peer }) => peer))
  return peerSet.storagePeers().filter((peer) => peer === self || pinged.has(peer))
}
