import {
  type AbortOptions,
  type Clock,
  isEverywhere,
  type PeerId,
  type Pin,
  type PinInfo,
  TrackerStatus,
} from '@cluster/interface'
import { callAll } from '@cluster/runtime'
import type { RemotePeers } from '../rpc/remote-peers.ts'
import type { ObservedPin } from './observed.ts'

export interface GuardDeps {
  readonly members: () => readonly PeerId[]
  /** Members that are draining or leaving. */
  readonly departing: () => readonly PeerId[]
  readonly isUntrusted: (peer: PeerId) => boolean
  /** The IPFS node of a member, as last seen. */
  readonly ipfsIdOf: (peer: PeerId) => PeerId | undefined
  /** Requests a pin's status from a peer. Also accepts the local peer's ID. */
  readonly status: RemotePeers['status']
  /** Whether a peer, which may be the local one, has pinned at least the root block. */
  readonly pinsRoot: (peer: PeerId, pin: Pin, options: AbortOptions) => Promise<boolean>
  readonly clock: Clock
}

/**
 * The confirmed (`held`) and required (`needed`) replicas of a pin. Another peer may drop its replica when `held >=
 * needed`.
 */
export interface Cover {
  readonly held: number
  readonly needed: number
}

export interface CoverOptions {
  /**
   * Do not count this peer's replica. The pin is still allocated to the peer, but the peer is about to drop the
   * replica.
   */
  readonly without?: PeerId
  /** Peers that have already lost their allocation and are about to unpin. */
  readonly dropping?: readonly PeerId[]
  /** Lowers the required number of replicas to the number of peers that stay in the cluster, but not below one. */
  readonly isLenient?: boolean
}

export interface ConfirmOptions extends CoverOptions, AbortOptions {
  /** Count the replicas of the root block, for a direct pin that is combined with an incomplete recursive one. */
  readonly isRootOnly?: boolean
}

const rootStatus = (isPinned: boolean) => ({
  status: isPinned ? TrackerStatus.pinned : TrackerStatus.unpinned,
  ipfsPeerId: undefined,
})

export const isCovered = ({ held, needed }: Cover): boolean => held >= needed

/**
 * Enforces the safety invariant: no peer drops a replica, and no reachable peer leaves, until enough other peers have
 * confirmed their replicas. The tracker, the reconciler and the peer check all rely on this class.
 *
 * A replica counts only if its peer is in the pin's allocations and is not departing. Otherwise two peers could each
 * drop a replica while relying on the other's. Replicas on the same IPFS node count once, and not at all if one of them
 * is being dropped. The replica of an untrusted peer never makes up for that of a trusted one.
 */
export class ReplicaGuard {
  readonly #deps: GuardDeps

  constructor(deps: GuardDeps) {
    this.#deps = deps
  }

  /** Returns the members that are not departing, and that can stand in for `without`. */
  staying(without?: PeerId): readonly PeerId[] {
    const departing = this.#deps.departing()
    return this.#deps
      .members()
      .filter((peer) => peer !== without && !departing.includes(peer) && this.standsIn(peer, without))
  }

  /** Whether a replica on `peer` can make up for one on `other`. */
  standsIn(peer: PeerId, other: PeerId | undefined): boolean {
    const { isUntrusted } = this.#deps
    return other === undefined || !isUntrusted(peer) || isUntrusted(other)
  }

  /** Returns the members whose replicas count towards a pin's minimum: those that are allocated and not departing. */
  guarantors(pin: Pin, without?: PeerId): readonly PeerId[] {
    const staying = this.staying(without)
    return isEverywhere(pin) ? staying : staying.filter((peer) => pin.allocations.includes(peer))
  }

  /** Whether two members use the same IPFS node. */
  sharesNode(peer: PeerId, other: PeerId | undefined): boolean {
    const id = this.#deps.ipfsIdOf(peer)
    return id !== undefined && other !== undefined && id === this.#deps.ipfsIdOf(other)
  }

  /** Counts a pin's replicas without querying any peer, using what the members have already reported. */
  observed({ pin, replicas }: ObservedPin, options: CoverOptions = {}): Cover {
    const holds = (peer: PeerId) => replicas.get(peer) === 'pinned' && !this.sharesNode(peer, options.without)
    const held = this.#witnesses(pin, options).filter(holds).length
    return { held, needed: this.#needed(pin, options) }
  }

  /** Counts a pin's replicas by querying the peers now. Each peer checks its IPFS node. */
  async confirm(pin: Pin, options: ConfirmOptions = {}): Promise<Cover> {
    const { status, pinsRoot, clock, ipfsIdOf } = this.#deps
    const { signal, without, dropping = [] } = options
    const needed = this.#needed(pin, options)
    const call = (peer: PeerId, to: AbortOptions): Promise<Pick<PinInfo, 'status' | 'ipfsPeerId'>> =>
      options.isRootOnly ? pinsRoot(peer, pin, to).then(rootStatus) : status(peer, pin.cid, to)
    const nodes = new Set(
      [...dropping, ...(without === undefined ? [] : [without])].map((peer) => ipfsIdOf(peer) ?? peer),
    )
    let held = 0
    for await (const reply of callAll(this.#witnesses(pin, options), call, { clock, ...(signal && { signal }) })) {
      if (!('value' in reply) || reply.value.status !== TrackerStatus.pinned) continue
      const node = reply.value.ipfsPeerId ?? ipfsIdOf(reply.peer) ?? reply.peer
      if (!nodes.has(node)) held++
      nodes.add(node)
      // Stop early: the remaining peers may be down, and would delay the result.
      if (held >= needed) break
    }
    return { held, needed }
  }

  #witnesses(pin: Pin, { without, dropping = [] }: CoverOptions): readonly PeerId[] {
    return this.guarantors(pin, without).filter((peer) => dropping.every((other) => this.standsIn(peer, other)))
  }

  #needed({ replicationFactorMin: min }: Pin, { without, isLenient = false }: CoverOptions): number {
    return Math.max(1, isLenient ? Math.min(min, this.staying(without).length) : min)
  }
}
