import {
  type AbortOptions,
  type Bandwidth,
  type ChangeOptions,
  ClusterError,
  type ConfigValue,
  type ConnectGraph,
  type GatewayInfo,
  type NamedPeer,
  type PeerAdminState,
  type PeerId,
  type PeerInfo,
} from '@cluster/interface'
import { assertWritable, logAdminState, logPeerRequest } from '@cluster/peer-kit'
import type { Link } from './connectivity.ts'
import type { PeersDeps } from './deps.ts'
import { connectGraph, indirectLinks } from './graph.ts'
import { addJoiner, addPeer, allPeers, assertMember, ownInfo } from './peers.ts'

/** Lists and adds members, changes their admin states, and reads their logs and settings. */
export class PeerService {
  readonly #deps: PeersDeps

  constructor(deps: PeersDeps) {
    this.#deps = deps
  }

  indirectLinks(peers: readonly PeerId[], options: AbortOptions): Promise<readonly Link[]> {
    return indirectLinks(this.#deps, peers, options)
  }

  id(options?: AbortOptions): Promise<PeerInfo> {
    return ownInfo(this.#deps, options)
  }

  version(): string {
    return this.#deps.version
  }

  peers(options?: AbortOptions): AsyncIterable<PeerInfo> {
    return allPeers(this.#deps, options)
  }

  peerNames(): readonly NamedPeer[] {
    return this.#deps.peerNames.list()
  }

  adminStates(): readonly PeerAdminState[] {
    return this.#deps.adminStates.list()
  }

  connectGraph(options?: AbortOptions): Promise<ConnectGraph> {
    return connectGraph(this.#deps, options)
  }

  bandwidth(): ReadonlyMap<string, Bandwidth> {
    return this.#deps.host.bandwidth()
  }

  async peerAdd(peer: PeerId, options: ChangeOptions = {}): Promise<PeerInfo> {
    assertWritable(this.#deps)
    logPeerRequest(this.#deps, 'add', peer, options)
    return addPeer(this.#deps, peer, options)
  }

  /** Adds a peer on behalf of the peer `from`, also in follower mode. An untrusted peer may only add itself. */
  async addFor(from: PeerId, peer: PeerId, options: AbortOptions): Promise<PeerInfo> {
    // A peer that adds itself is logged later, once it has been added.
    if (from === peer) return addJoiner(this.#deps, peer, options)
    // A member that was down may still take a removed peer for a member.
    await this.#deps.policy.catchUp(options)
    if (!this.#deps.peerSet.isTrusted(from))
      throw new ClusterError('RPC_NOT_AUTHORIZED', { method: 'Cluster.PeerAdd for another peer' })
    logPeerRequest(this.#deps, 'add', peer, { by: { user: undefined, address: from } })
    return addPeer(this.#deps, peer, options)
  }

  peerUndrain(peer: PeerId, options?: ChangeOptions): Promise<void> {
    return this.#set('drain', peer, 0, options)
  }

  /** A duration of 0 ends the maintenance. */
  peerMaintenance(peer: PeerId, forMs: number, options?: ChangeOptions): Promise<void> {
    return this.#set('maintenance', peer, forMs > 0 ? this.#deps.clock.now() + forMs : 0, options)
  }

  peerLog(peer: PeerId, options?: AbortOptions): Promise<readonly string[]> {
    return peer === this.#deps.self ? this.peerLogHere() : this.#deps.remote.peerLog(peer, options)
  }

  async peerLogHere(): Promise<readonly string[]> {
    return this.#deps.host.log?.() ?? []
  }

  peerConfig(peer: PeerId, options?: AbortOptions): Promise<readonly ConfigValue[]> {
    return peer === this.#deps.self ? this.peerConfigHere() : this.#deps.remote.peerConfig(peer, options)
  }

  async peerConfigHere(): Promise<readonly ConfigValue[]> {
    return this.#deps.host.config?.() ?? []
  }

  /** The daemon has a handler of its own. */
  async reloadConfig(): Promise<never> {
    throw new ClusterError('BAD_REQUEST', { why: 'this peer has no configuration file' })
  }

  gateway(): GatewayInfo {
    return this.#deps.host.gateway?.() ?? { url: undefined, hasSubdomains: false }
  }

  async #set(what: 'drain' | 'maintenance', peer: PeerId, until: number, options: ChangeOptions = {}): Promise<void> {
    assertWritable(this.#deps)
    const { adminStates, monitor, policy } = this.#deps
    // Without a membership, a peer that is offline is known only by its last ping or by its state.
    const isKnown = adminStates.isExcused(peer) || monitor.latestOf('ping', peer) !== undefined
    if (policy.membershipOf(peer) === 'non-member' || !isKnown) assertMember(this.#deps, peer)
    logAdminState(this.#deps, what, { peer, until }, options)
    // A graceful removal needs the peer to be drained, so ending the drain also cancels a pending removal.
    const cancelsRemoval = what === 'drain' && adminStates.has('leave', peer)
    if (cancelsRemoval) await adminStates.set('leave', peer, 0)
    await adminStates.set(what, peer, until)
    if (cancelsRemoval) await this.#deps.admissions.cancelRemoval(peer)
  }
}
