import type { PeerId, PeerInfo } from '@cluster/interface'

/** Builds a peer's response to the `ID` call. */
export const infoOf = (id: PeerId, clusterPeers: readonly PeerId[] = [id]): PeerInfo => ({
  id,
  addresses: [],
  clusterPeers,
  clusterPeersAddresses: [],
  version: '1',
  commit: '',
  rpcProtocolVersion: '',
  error: '',
  ipfs: { id: undefined, addresses: [], error: '' },
  peername: '',
})
