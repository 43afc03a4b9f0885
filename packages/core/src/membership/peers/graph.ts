import type { AbortOptions, ConnectGraph, PeerId } from '@cluster/interface'
import type { PeerLinks } from '@cluster/peer-kit/rpc'
import { linksOf } from '@cluster/peer-kit/rpc'
import { callAll, PEER_TIMEOUT_MS, within } from '@cluster/runtime'
import type { Link } from './connectivity.ts'
import type { PeersDeps } from './deps.ts'

/**
 * How long to wait for a peer's links. It is twice the usual timeout, because a Go peer itself calls all other peers,
 * and may wait a full timeout for one that hangs.
 */
const TIMEOUT_MS = 2 * PEER_TIMEOUT_MS
/** How long a peer waits for another peer, or for IPFS, while it lists its links. */
const CHECK_TIMEOUT_MS = 5_000

/** The connections between the peers, as each member sees them (docs/internals/go/cluster.md#connections). */
export async function connectGraph(deps: PeersDeps, options: AbortOptions = {}): Promise<ConnectGraph> {
  const { self, peerSet, remote, clock } = deps
  const members = peerSet.storagePeers()
  const links = new Map<PeerId, PeerLinks>()
  /** The peers that listed their open connections, without calling the other ends. */
  const unchecked: PeerId[] = []
  const request = (peer: PeerId, silent: readonly PeerId[], to: AbortOptions) =>
    peer === self ? ownLinks(deps, silent, to) : remote.links(peer, silent, to)
  const call = async (peer: PeerId, to: AbortOptions) => {
    const { isChecked, ...listed } =
      peer === self ? { ...(await ownLinks(deps, [], to)), isChecked: false } : await linksOf(deps, peer, to)
    links.set(peer, listed)
    if (!isChecked) unchecked.push(peer)
  }
  await Array.fromAsync(callAll(members, call, { clock, limitMs: TIMEOUT_MS, ...options }))
  // A frozen peer keeps its connections open. So a connection to a peer that has not replied counts only if a call
  // over it succeeds.
  const silent = members.filter((peer) => !links.has(peer))
  const doubtful = unchecked.filter((peer) => links.get(peer)?.peers.some((other) => silent.includes(other)))
  for await (const reply of callAll(doubtful, (peer, to) => request(peer, silent, to), { clock, ...options })) {
    if ('value' in reply) links.set(reply.peer, reply.value)
    else links.delete(reply.peer)
  }
  const withIpfs = [...links].flatMap(([peer, { ipfs }]) => (ipfs === undefined ? [] : { peer, ...ipfs }))
  return {
    clusterId: self,
    idToPeername: new Map([...links].map(([peer, { peername }]) => [peer, peername])),
    ipfsLinks: new Map(withIpfs.map(({ id, swarm }) => [id, swarm])),
    clusterLinks: new Map(members.map((peer) => [peer, links.get(peer)?.peers ?? []])),
    clusterTrustLinks: new Map(members.map((peer) => [peer, peerSet.isTrusted(peer)])),
    clusterToIpfs: new Map(withIpfs.map(({ peer, id }) => [peer, id])),
  }
}

/** The links of this peer. It calls only the members that it has no connection to, and those in `silent`. */
export async function ownLinks(deps: PeersDeps, silent: readonly PeerId[], options: AbortOptions): Promise<PeerLinks> {
  const { self, peerSet, identity, isConnected, ipfs, remote, clock } = deps
  const others = peerSet.storagePeers().filter((peer) => peer !== self)
  const doubtful = others.filter((peer) => silent.includes(peer) || !isConnected(peer))
  const [replies, node, swarm] = await Promise.all([
    Array.fromAsync(callAll(doubtful, remote.version, { clock, limitMs: CHECK_TIMEOUT_MS, ...options })),
    identity.ipfsIdentity(),
    within(clock, CHECK_TIMEOUT_MS, options, (to) => ipfs.swarmPeers(to)).catch(() => []),
  ])
  const failed = new Set(replies.flatMap((reply) => ('error' in reply ? reply.peer : [])))
  const { relayed = [], unconfirmed = [] } = deps.host.relaying?.() ?? {}
  return {
    peername: identity.current.peername,
    relayed: [...relayed, ...unconfirmed],
    peers: others.filter((peer) => !failed.has(peer)),
    ipfs: node.id === undefined || node.error !== '' ? undefined : { id: node.id, swarm },
  }
}

/**
 * Makes `peers` dial each other, and returns the links that failed or that needed a relay. Pings do not show these until
 * some time after a join or restart. Nothing is learned about a peer that does not reply, such as a Go peer.
 */
export async function indirectLinks(
  deps: PeersDeps,
  peers: readonly PeerId[],
  options: AbortOptions,
): Promise<readonly Link[]> {
  const { self, remote, clock } = deps
  if (peers.length < 2) return []
  const call = (peer: PeerId, to: AbortOptions) => (peer === self ? ownLinks(deps, [], to) : remote.links(peer, [], to))
  const direct = new Map<PeerId, readonly PeerId[]>()
  for await (const reply of callAll(peers, call, { clock, ...options }))
    if ('value' in reply)
      direct.set(
        reply.peer,
        reply.value.peers.filter((peer) => !reply.value.relayed?.includes(peer)),
      )
  const lacks = (from: PeerId, to: PeerId) => direct.get(from)?.includes(to) === false
  return peers.flatMap((one) =>
    peers.filter((other) => one < other && lacks(one, other) && lacks(other, one)).map((other): Link => [one, other]),
  )
}
