import {
  type AbortOptions,
  ClusterError,
  divergedError,
  errorText,
  isClusterError,
  millisOf,
  type PeerId,
  type PeerInfo,
  type PeerSet,
} from '@cluster/interface'
import { callAll, PEER_TIMEOUT_MS, within } from '@cluster/runtime'
import type { PeersDeps } from './deps.ts'

export const RPC_PROTOCOL = '/ipfscluster/1.0/rpc'

export async function ownInfo(deps: PeersDeps, options: AbortOptions = {}): Promise<PeerInfo> {
  const { self, version, identity, peerSet, addresses, host } = deps
  const members = peerSet.storagePeers()
  const ipfs = await identity.ipfsIdentity()
  options.signal?.throwIfAborted()
  const diverged = deps.consensus.divergence()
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

/** Yields all members in the order they reply. For an unreachable peer, only the ID, name and error are set. */
export async function* allPeers(deps: PeersDeps, options: AbortOptions = {}): AsyncIterable<PeerInfo> {
  const { self, peerSet, remote, clock } = deps
  const call = (peer: PeerId, to: AbortOptions) => (peer === self ? ownInfo(deps, to) : remote.info(peer, to))
  for await (const reply of callAll(peerSet.storagePeers(), call, { clock, ...options })) {
    yield 'value' in reply ? reply.value : unreachablePeer(deps, reply.peer, reply.error, hintFor(deps, reply))
  }
}

/**
 * Returns a hint for a peer that is unreachable although its last ping is still valid. Either it has stopped since, or
 * it is behind a NAT that changes its port. Only the next ping can tell, so the hint claims neither.
 */
function hintFor({ monitor, clock }: PeersDeps, { peer, error }: { peer: PeerId; error: unknown }): string {
  const ping = monitor.latest('ping').find((metric) => metric.peer === peer)
  if (ping === undefined || !isClusterError(error, 'PEER_UNREACHABLE')) return ''
  const seconds = Math.max(0, Math.round((clock.now() - millisOf(ping.receivedAt)) / 1_000))
  return `. Its last ping was ${seconds}s ago, and it may have stopped since. If it is running, set its cluster.announce_multiaddress to an address that other peers can reach`
}

const unreachablePeer = ({ peerNames }: PeersDeps, peer: PeerId, err: unknown, hint = ''): PeerInfo => ({
  id: peer,
  addresses: [],
  clusterPeers: [],
  clusterPeersAddresses: [],
  version: '',
  commit: '',
  rpcProtocolVersion: '',
  error: `${errorText(err)}${hint}`,
  ipfs: { id: undefined, addresses: [], error: '' },
  peername: peerNames.nameOf(peer) ?? '',
})

/**
 * Adds a peer to the peerset and requests its information. An unreachable peer is still added, so this does not throw
 * but sets `error` in the result.
 */
export async function addPeer(deps: PeersDeps, peer: PeerId, options: AbortOptions = {}): Promise<PeerInfo> {
  const { peerSet } = deps
  await deps.backupGuard.assertMayJoin(peer, options)
  await deps.admissions.admit(peer, options)
  if (deps.consensus.readiness.isCaughtUp) deps.holdings.lastSeen.begin(peerSet.storagePeers())
  await peerSet.add(peer, options)
  return memberInfo(deps, peer, options)
}

/** Adds a peer that has asked for it itself, and so has shown only the secret. Throws INVITATION_NEEDED. */
export async function addJoiner(deps: PeersDeps, peer: PeerId, options: AbortOptions): Promise<PeerInfo> {
  return (await deps.admissions.checkJoin(peer, options))
    ? addPeer(deps, peer, options)
    : memberInfo(deps, peer, options)
}

async function memberInfo(deps: PeersDeps, peer: PeerId, options: AbortOptions): Promise<PeerInfo> {
  const { remote, self, clock } = deps
  if (peer === self) return ownInfo(deps, options)
  try {
    const info = await within(clock, PEER_TIMEOUT_MS, options, (to) => remote.id(peer, to))
    // The new peer may not know the other members yet.
    const clusterPeers = info.clusterPeers.includes(self) ? info.clusterPeers : [...info.clusterPeers, self]
    return { ...info, clusterPeers }
  } catch (err) {
    options.signal?.throwIfAborted()
    return unreachablePeer(deps, peer, err)
  }
}

export function assertMember({ peerSet }: { readonly peerSet: Pick<PeerSet, 'storagePeers'> }, peer: PeerId): void {
  if (!peerSet.storagePeers().includes(peer)) throw new ClusterError('NOT_A_MEMBER', { peer })
}
