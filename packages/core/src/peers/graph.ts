import type { AbortOptions, ConnectGraph, PeerId, PeerInfo } from '@cluster/interface'
import { callAll, PEER_TIMEOUT_MS, within } from '@cluster/runtime'
import type { PeersDeps } from './deps.ts'
import { allPeers } from './peers.ts'

/**
 * Twice the usual timeout, because each queried peer itself calls all other peers, and may wait a full timeout for one
 * that hangs.
 */
const TIMEOUT_MS = 2 * PEER_TIMEOUT_MS

interface Links {
  peers: readonly PeerInfo[]
  swarm: readonly PeerId[]
}

/** The connections between the peers, as each member sees them (docs/go/cluster.md#connections). */
export async function connectGraph(deps: PeersDeps, options: AbortOptions = {}): Promise<ConnectGraph> {
  const { self, peerSet, clock } = deps
  const members = peerSet.storagePeers()
  const idToPeername = new Map<PeerId, string>()
  const ipfsLinks = new Map<PeerId, readonly PeerId[]>()
  const clusterLinks = new Map<PeerId, readonly PeerId[]>(members.map((peer) => [peer, []]))
  const clusterToIpfs = new Map<PeerId, PeerId>()
  const call = (peer: PeerId, to: AbortOptions) => linksOf(deps, peer, to)
  for await (const reply of callAll(members, call, { clock, limitMs: TIMEOUT_MS, ...options })) {
    if (!('value' in reply)) continue
    const { peer, value } = reply
    const own = value.peers.find(({ id }) => id === peer)
    const others = value.peers.filter(({ id, error }) => id !== peer && error === '')
    clusterLinks.set(
      peer,
      others.map(({ id }) => id),
    )
    idToPeername.set(peer, own?.peername ?? '')
    if (own?.ipfs.id === undefined || own.ipfs.error !== '') continue
    clusterToIpfs.set(peer, own.ipfs.id)
    ipfsLinks.set(own.ipfs.id, value.swarm)
  }
  const clusterTrustLinks = new Map(members.map((peer) => [peer, peerSet.isTrusted(peer)]))
  return { clusterId: self, idToPeername, ipfsLinks, clusterLinks, clusterTrustLinks, clusterToIpfs }
}

async function linksOf(deps: PeersDeps, peer: PeerId, options: AbortOptions): Promise<Links> {
  const { self, remote, ipfs, clock } = deps
  const swarm = within(clock, PEER_TIMEOUT_MS, options, (to) =>
    peer === self ? ipfs.swarmPeers(to) : remote.swarmPeers(peer, to),
  ).catch(() => [])
  const peers = await Array.fromAsync(peer === self ? allPeers(deps, options) : remote.peers(peer, options))
  return { peers, swarm: await swarm }
}
