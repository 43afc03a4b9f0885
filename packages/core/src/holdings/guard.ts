import {
  type AbortOptions,
  type Clock,
  distinctReplicas,
  isEverywhere,
  type PeerId,
  type Pin,
  type PinInfo,
  PinType,
  TrackerStatus,
} from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import type { ReadResult } from '@cluster/peer-kit/rpc'
import { callAll } from '@cluster/runtime'
import type { AdminStates, OwnIdentity } from '../membership/peers/index.ts'
import type { ObservedPin } from './observed.ts'
import type { Probe } from './probe.ts'
import type { LatestReports } from './report.ts'

export interface GuardDeps {
  readonly self: PeerId
  /** The peers whose replicas may count. `probe` must be able to ask each of them. */
  readonly members: () => readonly PeerId[]
  readonly probe: Pick<Probe, 'status' | 'pinsRoot' | 'read'>
  readonly reports: LatestReports
  readonly identity: Pick<OwnIdentity, 'current'>
  readonly adminStates: Pick<AdminStates, 'peers'>
  readonly policy: Pick<ConsensusPolicy, 'distrusts'>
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

export interface Confirmation extends Cover {
  /** Set if the pin has too few replicas only because some are still being read. Ask again later. */
  readonly isReading?: boolean
  /** The peer whose replica has been read whole. */
  readonly reader?: PeerId
}

export interface CoverOptions {
  /**
   * Do not count this peer's replica. The pin is still allocated to the peer, but the peer is about to drop the
   * replica.
   */
  readonly without?: PeerId
  /** Further peers whose replicas go: they have lost their allocation and are about to unpin, or leave with `without`. */
  readonly dropping?: readonly PeerId[]
  /** Lowers the required number of replicas to the number of peers that stay in the cluster, but not below one. */
  readonly isLenient?: boolean
  /** Requires at least two replicas of a pin that should have several, even if its minimum is lower. */
  readonly needsTwo?: boolean
  /** Requires one replica, whatever the pin's minimum. */
  readonly needsOne?: boolean
}

export interface ConfirmOptions extends CoverOptions, AbortOptions {
  /** Count the replicas of the root block, for a direct pin that is combined with an incomplete recursive one. */
  readonly isRootOnly?: boolean
}

const rootStatus = (isPinned: boolean) => ({
  status: isPinned ? TrackerStatus.pinned : TrackerStatus.unpinned,
  ipfsPeerId: undefined,
})

const mayBeIntact = (result: ReadResult): boolean => result === 'intact' || result === 'reading'

export const isCovered = ({ held, needed }: Cover): boolean => held >= needed

/** The index of sharded content is pinned everywhere, whatever its owner asked for. The shards have the owner's factors. */
export const wantsSeveralReplicas = (pin: Pin): boolean =>
  pin.type !== PinType.clusterDag &&
  (isEverywhere(pin) || (pin.replicationFactorMax > 0 ? pin.replicationFactorMax : pin.allocations.length) > 1)

/**
 * Enforces the safety invariant: no peer drops a replica, and no reachable peer leaves, until enough other peers have
 * confirmed their replicas. The tracker, the reconciler and the peer check all rely on this class.
 *
 * A replica counts only if its peer is in the pin's allocations and is not departing. Otherwise two peers could each
 * drop a replica while relying on the other's. Replicas on the same IPFS node count once, and not at all if one of them
 * is being dropped. The replica of an untrusted peer never makes up for that of a trusted one.
 *
 * A list of pins can outlive the blocks, so `confirm` has one replica read whole, and a path of each other one.
 */
export class ReplicaGuard {
  readonly #deps: GuardDeps

  constructor(deps: GuardDeps) {
    this.#deps = deps
  }

  /** Returns the members that are not departing, and that can stand in for `without`. */
  staying(without?: PeerId): readonly PeerId[] {
    const departing = this.#deps.adminStates.peers('drain')
    return this.#deps
      .members()
      .filter((peer) => peer !== without && !departing.includes(peer) && this.standsIn(peer, without))
  }

  /** Whether a replica on `peer` can make up for one on `other`. */
  standsIn(peer: PeerId, other: PeerId | undefined): boolean {
    const { policy } = this.#deps
    return other === undefined || !policy.distrusts(peer) || policy.distrusts(other)
  }

  /** Returns the members whose replicas count towards a pin's minimum: those that are allocated and not departing. */
  guarantors(pin: Pin, without?: PeerId): readonly PeerId[] {
    const staying = this.staying(without)
    return isEverywhere(pin) ? staying : staying.filter((peer) => pin.allocations.includes(peer))
  }

  /** Whether two members use the same IPFS node. */
  sharesNode(peer: PeerId, other: PeerId | undefined): boolean {
    const id = this.#ipfsIdOf(peer)
    return id !== undefined && other !== undefined && id === this.#ipfsIdOf(other)
  }

  /** Counts a pin's replicas without querying any peer, using what the members have already reported. */
  observed({ pin, replicas }: ObservedPin, options: CoverOptions = {}): Cover {
    const holders = this.#witnesses(pin, options).filter((peer) => replicas.get(peer) === 'pinned')
    return { held: this.separate(holders, options).length, needed: this.#needed(pin, options) }
  }

  /**
   * Counts the replicas that the peers list and can read now. A peer that cannot read its replica starts to repair it.
   * Long reads go on in the background, and count in a later call.
   */
  async confirm(pin: Pin, options: ConfirmOptions = {}): Promise<Confirmation> {
    const { probe, reports } = this.#deps
    const { isRootOnly } = options
    const needed = this.#needed(pin, options)
    const request = { cid: pin.cid, maxDepth: isRootOnly ? 0 : pin.maxDepth }
    for (let witnesses = this.#witnesses(pin, options); ;) {
      const holders = await this.#listing(pin, witnesses, needed, options)
      const [first] = holders
      // Callers wait for all the replicas that they need, so reading some of them earlier would only repeat the work.
      if (first === undefined || holders.length < needed) return { held: holders.length, needed }
      const read = async (peer: PeerId): Promise<ReadResult> =>
        reports.latest.get(peer)?.kind === 'go'
          ? 'intact'
          : probe.read(peer, { ...request, isWhole: peer === first }, options)
      const results = await Promise.all(holders.map(read))
      const held = results.filter((result) => result === 'intact').length
      if (results.every(mayBeIntact)) return { held, needed, reader: first, isReading: held < needed }
      // Other peers may stand in for those that cannot read their replicas.
      witnesses = witnesses.filter((peer) => mayBeIntact(results[holders.indexOf(peer)] ?? 'intact'))
    }
  }

  /**
   * Returns up to `needed` peers that list the pin. The first is the same in every call while nothing changes, so that a
   * long read is not started on another peer too.
   */
  async #listing(
    pin: Pin,
    candidates: readonly PeerId[],
    needed: number,
    options: ConfirmOptions,
  ): Promise<readonly PeerId[]> {
    const { probe, reports, clock } = this.#deps
    const { signal } = options
    const rank = (peer: PeerId) => {
      const report = reports.latest.get(peer)
      if (report?.stateOf(pin) !== 'pinned') return 2
      // A Go peer cannot be made to read.
      return report.kind === 'go' ? 1 : 0
    }
    const witnesses = candidates.toSorted((a, b) => rank(a) - rank(b))
    const call = (peer: PeerId, to: AbortOptions): Promise<Pick<PinInfo, 'status' | 'ipfsPeerId'>> =>
      options.isRootOnly ? probe.pinsRoot(peer, pin.cid, to).then(rootStatus) : probe.status(peer, pin.cid, to)
    const nodes = new Map<PeerId, PeerId | undefined>()
    let holders: readonly PeerId[] = []
    let hasFirstReplied = false
    async function* replies() {
      // The first peer's reply is awaited anyway. If one replica is enough, it usually spares all other peers the call.
      const groups = needed === 1 ? [witnesses.slice(0, 1), witnesses.slice(1)] : [witnesses]
      for (const peers of groups) yield* callAll(peers, call, { clock, signal })
    }
    for await (const reply of replies()) {
      hasFirstReplied ||= reply.peer === witnesses[0]
      if ('value' in reply && reply.value.status === TrackerStatus.pinned) nodes.set(reply.peer, reply.value.ipfsPeerId)
      const listing = witnesses.filter((peer) => nodes.has(peer))
      holders = this.separate(listing, options, (peer) => nodes.get(peer) ?? this.#ipfsIdOf(peer))
      // Stop early: the remaining peers may be down, and would delay the result.
      if (hasFirstReplied && holders.length >= needed) break
    }
    return holders.slice(0, needed)
  }

  /** The IPFS node of a member, as last seen. */
  readonly #ipfsIdOf = (peer: PeerId): PeerId | undefined => {
    const { self, identity, reports } = this.#deps
    return (peer === self ? identity.current.ipfsId : undefined) ?? reports.latest.get(peer)?.ipfsId
  }

  /** One of the `holders` for each IPFS node, except for the nodes of the peers whose replicas go. */
  separate(holders: readonly PeerId[], { without, dropping = [] }: CoverOptions, nodeOf = this.#ipfsIdOf): PeerId[] {
    const gone = without === undefined ? dropping : [without, ...dropping]
    return distinctReplicas([...gone, ...holders], nodeOf).filter((peer) => !gone.includes(peer))
  }

  #witnesses(pin: Pin, { without, dropping = [] }: CoverOptions): readonly PeerId[] {
    return this.guarantors(pin, without).filter((peer) =>
      dropping.every((other) => peer !== other && this.standsIn(peer, other)),
    )
  }

  #needed(pin: Pin, { without, isLenient = false, needsOne, needsTwo }: CoverOptions): number {
    if (needsOne) return 1
    const { replicationFactorMin: min } = pin
    const floor = needsTwo && wantsSeveralReplicas(pin) ? 2 : 1
    return Math.max(floor, isLenient ? Math.min(min, this.staying(without).length) : min)
  }
}
