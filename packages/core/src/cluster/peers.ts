import { type AbortOptions, errorText, isClusterError, type PeerId, type PeerInfo } from '@cluster/interface'
import { within } from '@cluster/runtime'
import type { ClusterDeps } from './deps.ts'
import { askAll, PEER_LIMIT_MS } from './fan-out.ts'
import { divergedError } from './quarantine.ts'

export const RPC_PROTOCOL = '/ipfscluster/1.0/rpc'

export async function ownInfo(deps: ClusterDeps, options: AbortOptions = {}): Promise<PeerInfo> {
  const { self, version, identity, consensus, addresses, host } = deps
  const members = consensus.peers()
  const ipfs = await identity.askIpfs()
  options.signal?.throwIfAborted()
  const diverged = deps.divergence()
  return {
    id: self,
    addresses: host.addresses(),
    clusterPeers: members,
    clusterPeersAddresses: members.filter((peer) => peer !== self).flatMap((peer) => addresses.addressesOf(peer)),
    version,
    commit: '',
    rpcProtocolVersion: RPC_PROTOCOL,
    error: diverged === undefined ? '' : divergedError(diverged).message,
    ipfs,
    peername: identity.current.peername,
  }
}

/** All members, in the order of their answers. A peer that does not answer has only its id and the error. */
export async function* allPeers(deps: ClusterDeps, options: AbortOptions = {}): AsyncIterable<PeerInfo> {
  const { self, consensus, remote, clock } = deps
  const ask = (peer: PeerId, to: AbortOptions) => (peer === self ? ownInfo(deps, to) : remote.id(peer, to))
  for await (const answer of askAll(consensus.peers(), ask, { clock, ...options })) {
    yield 'value' in answer ? answer.value : silentPeer(answer.peer, answer.error, hintFor(deps, answer))
  }
}

/**
 * A hint for a peer that cannot be reached although its pings arrive. It is probably behind a port mapping with another
 * port. Or it has ended since its last ping, which is valid for half a minute.
 */
function hintFor({ monitor }: ClusterDeps, { peer, error }: { peer: PeerId; error: unknown }): string {
  const isHeard = monitor.latest('ping').some((metric) => metric.peer === peer)
  if (!isHeard || !isClusterError(error, 'PEER_UNREACHABLE')) return ''
  return '. Others hear it: if it runs, set its cluster.announce_multiaddress to where it is reached from here'
}

const silentPeer = (peer: PeerId, err: unknown, hint = ''): PeerInfo => ({
  id: peer,
  addresses: [],
  clusterPeers: [],
  clusterPeersAddresses: [],
  version: '',
  commit: '',
  rpcProtocolVersion: '',
  error: `${errorText(err)}${hint}`,
  ipfs: { id: undefined, addresses: [], error: '' },
  peername: '',
})

/**
 * Makes a peer a member, and asks it for its information. If it does not answer, it is a member all the same, so this
 * does not throw: the result has the `error`.
 */
export async function addPeer(deps: ClusterDeps, peer: PeerId, options: AbortOptions = {}): Promise<PeerInfo> {
  const { consensus, remote, self, clock } = deps
  await consensus.addPeer(peer, options)
  if (peer === self) return ownInfo(deps, options)
  try {
    const info = await within(clock, PEER_LIMIT_MS, options, (to) => remote.id(peer, to))
    // The new peer may not know the other members yet.
    const clusterPeers = info.clusterPeers.includes(self) ? info.clusterPeers : [...info.clusterPeers, self]
    return { ...info, clusterPeers }
  } catch (err) {
    options.signal?.throwIfAborted()
    return silentPeer(peer, err)
  }
}
