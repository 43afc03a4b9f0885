import { decodePing, type Peer } from '@cluster/core'
import type { RelayOptions } from '@cluster/host'
import type { Metric, PeerId } from '@cluster/interface'
import type { ServiceConfig } from '../config/schema.ts'

/**
 * Who may use the relays of the cluster peer and of its embedded IPFS node. With crdt, a member is a trusted peer or one
 * whose pings arrive, and since anyone with the secret can send pings, one end of a circuit must be trusted. An IPFS
 * node has the rights of the member whose ping names it. `running` is undefined until the peer has been created.
 */
export function relayOptionsOf(
  { cluster, consensus }: ServiceConfig,
  running: () => Peer | undefined,
): { readonly peers: RelayOptions; readonly nodes: RelayOptions } {
  const hop = cluster.enable_relay_hop
  const trusts = (peer: PeerId) => running()?.session.peers.isTrusted(peer) ?? false
  const isMember = (peer: PeerId) => trusts(peer) || (running()?.session.peers.storagePeers().includes(peer) ?? false)
  const isTrusted = (peer: PeerId) => consensus.crdt === undefined || trusts(peer)
  // A joining peer cannot learn the members until they have a quorum, for which they may need its relay. So it relays for
  // every peer with the secret, which is also all that raft asks of a new member.
  const isJoining = () => consensus.crdt === undefined && running()?.session.status().role === 'outsider'

  const decoded = new WeakMap<Metric, PeerId | undefined>()
  const nodeIn = (ping: Metric) => decoded.getOrInsertComputed(ping, ({ value }) => decodePing(value).ipfsId)
  const ofOwner = (test: (peer: PeerId) => boolean) => (node: PeerId) =>
    (running()?.cluster.metrics('ping') ?? []).some((ping) => nodeIn(ping) === node && test(ping.peer))
  return {
    peers: { hop, isMember: (peer) => isMember(peer) || isJoining(), isTrusted },
    nodes: { hop, isMember: ofOwner(isMember), isTrusted: ofOwner(isTrusted) },
  }
}
