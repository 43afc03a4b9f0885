import {
  type GlobalPinInfo,
  isAllocatedTo,
  isEverywhere,
  type PeerId,
  type PeerSet,
  type Pin,
  type Replica,
  type ReplicaCount,
  type Replication,
  replicaOf,
  replicationOf,
  TrackerStatus,
  type UnixNanos,
} from '@cluster/interface'
import { type ConsensusPolicy, type LivenessDeps, livePeers } from '@cluster/peer-kit'
import type { Progress } from '@cluster/peer-kit/rpc'
import type { PeerNames } from '../membership/peers/index.ts'
import type { LastConfirmed } from './last-confirmed.ts'
import { isConfirmed, minimumOf, type ObservedPin } from './observed.ts'
import type { OnceStored } from './once-stored.ts'
import type { LatestReports } from './report.ts'
import { isUp, type UpDeps } from './up.ts'

export interface VerdictDeps extends LivenessDeps, Pick<UpDeps, 'isDisconnected'> {
  readonly policy: ConsensusPolicy
  readonly peerSet: Pick<PeerSet, 'storagePeers'>
  readonly peerNames: Pick<PeerNames, 'nameOf' | 'nodeOf'>
  readonly reports: LatestReports
  readonly lastConfirmed: Pick<LastConfirmed, 'held' | 'mayHold' | 'saw'>
  readonly onceStored: Pick<OnceStored, 'has' | 'add'>
  readonly isConnected: (peer: PeerId) => boolean
}

/** How a pin request is judged differently from a pin. */
export interface RequestRules {
  readonly minimum: number
  /** Clients stop waiting at `failed`, so an attempt that began before the request must not use up its timeout. */
  readonly ageMs: number
}

type Allocated = Pick<Pin, 'allocations'>
type PeerReplica = Replica & { readonly peer: PeerId }

/**
 * Builds the input of every verdict, whether from a survey or from answers about one pin. An `expected` peer counts in
 * any state. Another, such as a stranger or a former holder, counts only with a replica, so nothing waits for it.
 */
function replicasOf(
  expected: readonly PeerId[],
  others: readonly PeerId[],
  replicaOn: (peer: PeerId) => Replica,
): PeerReplica[] {
  const on = (peer: PeerId) => ({ ...replicaOn(peer), peer })
  const further = others.filter((peer) => !expected.includes(peer) && replicaOn(peer).state === 'pinned')
  return [...expected, ...further].map(on)
}

/** Judges a pin by the members' reports. The peers in `excused` need no replica while they are unreachable. */
export function observedReplication(
  { pin, replicas, offline = [], sharing }: ObservedPin,
  excused: readonly PeerId[] = [],
): Replication {
  const peers = [...replicas.keys()]
  const expected = isEverywhere(pin)
    ? [...peers, ...offline.filter((peer) => !replicas.has(peer))]
    : pin.allocations.filter((peer) => replicas.has(peer))
  const all = replicasOf(expected, peers, (name) => {
    const { node, state = replicas.get(name) ?? 'unknown' } = sharing?.get(name) ?? {}
    return { name, node, state: isConfirmed(state) ? 'pinned' : state === 'unknown' ? 'unreachable' : 'queued' }
  })
  const needed = all.filter(({ peer, state }) => state !== 'unreachable' || !excused.includes(peer))
  const minimum = minimumOf(pin)
  return replicationOf(minimum > 0 ? Math.max(1, minimum - (all.length - needed.length)) : minimum, needed)
}

/**
 * Counts a pin's confirmed and required replicas, which determine whether it is under-replicated or unavailable.
 * Replicas on peers that are down for maintenance are expected back, so their absence raises no alert.
 */
export function countOf(observed: ObservedPin): ReplicaCount {
  const { confirmed, required } = observedReplication(observed, observed.excused)
  return { confirmed, required }
}

/**
 * Applies `replicationOf` with what only a peer knows: who should hold a pin, who is absent or trusted, and who shares an
 * IPFS node (docs/internals/replication.md#when-a-pin-is-replicated).
 */
export class Verdicts {
  readonly #deps: VerdictDeps

  constructor(deps: VerdictDeps) {
    this.#deps = deps
  }

  /** The members, and without a membership also the trusted peers that are offline. */
  knownPeers(): readonly PeerId[] {
    const { peerSet, policy } = this.#deps
    return [...new Set([...peerSet.storagePeers(), ...(policy.sync.offlinePeers?.() ?? [])])]
  }

  /** The peers that should hold a pin. Strangers come and go, so a pin for all peers does not wait for them. */
  expectedPeers(pin: Allocated): readonly PeerId[] {
    return isEverywhere(pin) ? this.knownPeers().filter((peer) => !this.#deps.policy.distrusts(peer)) : pin.allocations
  }

  /** The members that are `up`, and so get new pins, or the wider set of those that are `connected` or have a valid ping. */
  reachable(rule: 'up' | 'connected'): ReadonlySet<PeerId> {
    const { self, peerSet, reports, isConnected } = this.#deps
    const members = peerSet.storagePeers()
    if (rule === 'connected') return new Set([...livePeers(this.#deps), ...members.filter(isConnected)])
    const deps = { ...this.#deps, holdings: { reports: reports.latest } }
    return new Set(members.filter((peer) => peer === self || isUp(deps, peer)))
  }

  /** The IPFS node of each peer that shares it with another, also while that peer is down. */
  sharedNodes(): ReadonlyMap<PeerId, PeerId> {
    const shared = new Map<PeerId, PeerId>()
    for (const [node, peers] of Map.groupBy(this.knownPeers(), (peer) => this.#nodeOf(peer)))
      if (node && peers.length > 1) for (const peer of peers) shared.set(peer, node)
    return shared
  }

  byStatus(pin: Pin, info: GlobalPinInfo): Replication {
    const replication = replicationOf(minimumOf(pin), this.#inStatus(pin, info, pin.timestamp))
    const { onceStored } = this.#deps
    const isStored = replication.isStored || this.#isStored(pin, info)
    if (isStored) this.noteStored(pin, info)
    const wasStored = !isStored && onceStored.has(pin) && this.#hasCopy(pin, info)
    return { ...replication, isStored, ...(wasStored && { wasStored }) }
  }

  /** Call this with a status that shows a pin as stored. */
  noteStored(pin: Pick<Pin, 'cid' | 'timestamp'>, { peerMap }: GlobalPinInfo): void {
    const { onceStored, lastConfirmed } = this.#deps
    if (onceStored.has(pin)) return
    onceStored.add(pin)
    for (const [peer, { status }] of peerMap) if (status === TrackerStatus.pinned) lastConfirmed.saw(peer, pin.cid)
  }

  /** Whether a pin is replicated, also on its trusted peers alone. A stranger's word is no reason to delete anything. */
  isReplicatedOnTrusted(pin: Pin, info: GlobalPinInfo): boolean {
    const all = this.#inStatus(pin, info, pin.timestamp)
    const trusted = all.filter(({ peer }) => !this.#deps.policy.distrusts(peer))
    const minimum = isEverywhere(pin) ? -1 : pin.replicationFactorMin
    if (replicationOf(minimum, all).status !== 'pinned') return false
    return trusted.length === 0 || replicationOf(Math.min(minimum, trusted.length), trusted).status === 'pinned'
  }

  /** Judges the result of `Inquiry.reported`. A peer that was not asked is unreachable. */
  byProgress(pin: Pin, answers: ReadonlyMap<PeerId, Progress>, request?: RequestRules): Replication {
    const stateOf = ({ status, isUnreachable, timeoutMs }: Progress): Replica['state'] => {
      if (isUnreachable) return 'unreachable'
      if (request === undefined || timeoutMs === undefined) return status
      return request.ageMs >= timeoutMs ? 'failed' : 'pinning'
    }
    const replicas = this.#replicas(pin, (peer) => {
      const answer = answers.get(peer)
      return answer && this.#inState(peer, stateOf(answer))
    })
    if (request === undefined) return replicationOf(minimumOf(pin), replicas)
    // A failed version no longer stands for its name, so with factor -1 a full peer must count like one that is off.
    const skipsFailed = request.minimum < 0 && replicas.some(({ state }) => state === 'pinned' || state === 'pinning')
    const skipped = (replica: Replica): Replica =>
      skipsFailed && replica.state === 'failed' ? { ...replica, state: 'unreachable' } : replica
    return replicationOf(request.minimum, replicas.map(skipped))
  }

  /** Judges content that `holders` have stored, and that the other peers have yet to fetch. */
  byCopies(minimum: number, holders: readonly PeerId[]): Replication {
    const replicaOn = (peer: PeerId) => this.#inState(peer, holders.includes(peer) ? 'pinned' : 'queued')
    // A forced removal does not wait for uploads.
    const members = holders.filter((peer) => this.#deps.policy.membershipOf(peer) !== 'non-member')
    return replicationOf(minimum, this.#replicas({ allocations: minimum > 0 ? members : [] }, replicaOn))
  }

  /** `replicaOn` returns undefined for a peer that has not answered. */
  #replicas(pin: Allocated, replicaOn: (peer: PeerId) => Replica | undefined): PeerReplica[] {
    const on = (peer: PeerId) => replicaOn(peer) ?? this.#missing(peer, 'unreachable')
    return replicasOf(this.expectedPeers(pin), isEverywhere(pin) ? this.knownPeers() : [], on)
  }

  #nodeOf(peer: PeerId): PeerId | undefined {
    const { reports, peerNames } = this.#deps
    return peerNames.nodeOf(peer) ?? reports.latest.get(peer)?.ipfsId
  }

  #inState(peer: PeerId, state: Replica['state']): Replica {
    return { name: peer, state, node: this.#nodeOf(peer) }
  }

  #missing(peer: PeerId, state: Replica['state']): Replica {
    return { ...this.#inState(peer, state), name: this.#deps.peerNames.nameOf(peer) || peer }
  }

  #inStatus(pin: Pin, { peerMap }: GlobalPinInfo, since?: UnixNanos): PeerReplica[] {
    const { reports, isConnected } = this.#deps
    return this.#replicas(pin, (peer) => {
      const status = peerMap.get(peer)
      if (status !== undefined)
        return { ...replicaOf(peer, status, since), node: status.ipfsPeerId || this.#nodeOf(peer) }
      // Without a membership, a peer is connected before its first ping adds it to the peer set.
      const isAwaited = peerMap.size < 2 && isConnected(peer) && !reports.latest.get(peer)?.isRefused
      return isAwaited ? this.#missing(peer, 'queued') : undefined
    })
  }

  /** Includes the replicas that former peers keep while the pin moves. */
  #withRetained(pin: Pin, info: GlobalPinInfo): PeerReplica[] {
    const all = this.#inStatus(pin, info)
    for (const [peer, report] of this.#deps.reports.latest)
      if (!isAllocatedTo(pin, peer) && report.stateOf(pin) === 'retained')
        all.push({ peer, name: peer, state: 'pinned', node: report.ipfsId })
    return all
  }

  /** For a pin that has been stored. An absent peer still has the copy that it had, and so does one that is checking its replica. */
  #hasCopy(pin: Pin, info: GlobalPinInfo): boolean {
    const { reports, lastConfirmed, policy } = this.#deps
    return this.#withRetained(pin, info).some(({ peer, node, state, error }) => {
      // A member that has never had an IPFS node has no `node`.
      if (state === 'unreachable')
        return !!node && policy.membershipOf(peer) !== 'non-member' && lastConfirmed.mayHold(peer, pin)
      const deviation = reports.latest.get(peer)?.deviationOf(pin.cid) ?? 'unchecked'
      return state === 'pinned' || (state !== 'failed' && !error && deviation === 'unchecked')
    })
  }

  /** Also counts the replicas that unreachable peers have confirmed. */
  #isStored(pin: Pin, info: GlobalPinInfo): boolean {
    const { lastConfirmed } = this.#deps
    const all = this.#withRetained(pin, info)
    const isHeld = ({ peer, state }: PeerReplica) => state === 'unreachable' && lastConfirmed.held(peer, pin)
    return replicationOf(
      minimumOf(pin),
      all.map((each) => (isHeld(each) ? { ...each, state: 'pinned' } : each)),
    ).isStored
  }
}
