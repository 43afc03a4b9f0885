import {
  type CidText,
  type ConnectGraph,
  type PeerId,
  type PeerInfo,
  type PeerPinStatus,
  type PeerStatus,
  type Pin,
  type PinExplanation,
  PinType,
  TrackerStatus,
} from '@cluster/interface'

export const fakePeer = (id: PeerId, peername: string): PeerInfo => ({
  id,
  addresses: [`/ip4/127.0.0.1/tcp/9096/p2p/${id}`],
  clusterPeers: [id],
  clusterPeersAddresses: [],
  version: '1.1.6',
  commit: '',
  rpcProtocolVersion: '/ipfscluster/1.0/rpc',
  error: '',
  ipfs: { id: FAKE_IPFS_ID, addresses: [`/ip4/10.10.0.1/tcp/4001/p2p/${FAKE_IPFS_ID}`], error: '' },
  peername,
})

export const FAKE_PEER_ID = '12D3KooWLmUvRmRB9tYfHx5Xp69RPxSXpw3ThCQuLoYq8mwHXyZf'
const FAKE_IPFS_ID = '12D3KooWLzX5Qmi7uM3NncjSNkvGjZdBZe4hTvgVvHH8EBWwFcqd'

/** A fully connected graph. */
export const fakeGraph = (self: PeerInfo, members: readonly PeerInfo[]): ConnectGraph => {
  const ids = members.map(({ id }) => id)
  return {
    clusterId: self.id,
    idToPeername: new Map(members.map(({ id, peername }) => [id, peername])),
    ipfsLinks: new Map(members.flatMap(({ ipfs }) => (ipfs.id === undefined ? [] : [[ipfs.id, []]]))),
    clusterLinks: new Map(ids.map((id) => [id, ids.filter((other) => other !== id)])),
    clusterTrustLinks: new Map(ids.map((id) => [id, true])),
    clusterToIpfs: new Map(members.flatMap(({ id, ipfs }) => (ipfs.id === undefined ? [] : [[id, ipfs.id]]))),
  }
}

const SECOND = 1_000_000_000n
export const wholeSeconds = (time: bigint): bigint => (time / SECOND) * SECOND

const statusOf = (peer: PeerInfo, pin: Pin | undefined): TrackerStatus => {
  if (pin === undefined) return TrackerStatus.unpinned
  if (pin.type === PinType.meta) return TrackerStatus.sharded
  return pin.allocations.length === 0 || pin.allocations.includes(peer.id) ? TrackerStatus.pinned : TrackerStatus.remote
}

/** The status of a healthy pin on a peer. */
export const fakePeerStatus = (peer: PeerInfo, pin: Pin | undefined, now: bigint): PeerPinStatus => ({
  peername: peer.peername,
  ipfsPeerId: peer.ipfs.id,
  ipfsPeerAddresses: peer.ipfs.addresses,
  status: statusOf(peer, pin),
  timestamp: pin?.timestamp ?? now,
  error: '',
  attemptCount: 0,
  priorityPin: false,
})

/** The status of the healthy leader of a single-peer cluster. */
export const fakeReadyStatus: PeerStatus = {
  ready: true,
  role: 'leader',
  leader: FAKE_PEER_ID,
  appliedIndex: 1,
  commitIndex: 1,
  leaderContactMs: 0,
  cluster: 'c1',
}

/** The explanation of a healthy pin. */
export function fakeExplanation(
  cid: CidText,
  pin: Pin | undefined,
  statuses: readonly { peer: PeerInfo; of: PeerPinStatus }[],
): PinExplanation {
  const peers = statuses.map(({ peer, of: { peername, status, error } }) => {
    const allocated = status === TrackerStatus.pinned
    const allocation = pin === undefined ? 'it is not in the pinset' : 'it was chosen'
    const silent = { inPinset: undefined, ipfs: undefined, tracker: undefined }
    return { peer: peer.id, peername, allocated, allocation, status, error, ...silent, cause: '', fix: '' }
  })
  return { cid, pin, peers }
}
