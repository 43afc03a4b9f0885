import type {
  AbortOptions,
  ChangeOptions,
  CidText,
  PeerCheck,
  PeerDrain,
  PeerId,
  PeerRemoval,
  PeersCheck,
  Pin,
  Rebalance,
  RemovalPlan,
} from '@cluster/interface'
import { assertWritable, logPeerRequest } from '@cluster/peer-kit'
import { poolOf } from '../holdings/domains.ts'
import { isUp } from '../holdings/up.ts'
import { WHOLE_CLUSTER } from '../membership/peers/index.ts'
import {
  type Allocatable,
  type AllocationHints,
  allocateNow,
  allocatePin,
  bestCandidates,
  type CandidateRequest,
  replacementsFor,
  roomsLeft,
  withPlacement,
} from './allocation.ts'
import type { PlacementDeps } from './deps.ts'
import { keptOnlyBy } from './kept-content.ts'
import { MoveControl } from './moves/control.ts'
import { retire } from './moves/dead-peer.ts'
import { type DrainOptions, drainPeer } from './moves/drain.ts'
import { type RebalanceOptions, rebalance } from './moves/rebalance.ts'
import { leaveOrStay, removePeer } from './moves/removal.ts'
import { planRemoval } from './moves/removal-plan.ts'
import { checkPeers } from './peer-check.ts'
import { Reconciler } from './reconciler/reconciler.ts'
import { Sizer } from './reconciler/sizer.ts'
import { evictLostPeers } from './recover.ts'
import { holdersToKeep, type Named, spreadSurplus } from './surplus.ts'
import { Versions } from './versions.ts'

/** A drain or removal only warns about orphans, which must not hold it up. `peers check --wipe` waits longer. */
const WARNING_TIMEOUT_MS = 2_000
const SIZE_QUERIES_MAX = 1_000

/** Decides which peers store which pin: allocates new pins, and moves pins when peers fail, fill up or leave. */
export class Placement {
  /** The background task that makes all moves. */
  readonly reconciler: Reconciler
  readonly moveControl: MoveControl
  readonly versions: Versions
  readonly #deps: PlacementDeps

  constructor(given: Omit<PlacementDeps, 'versions'>) {
    this.versions = new Versions(given)
    const deps = { ...given, versions: this.versions }
    this.#deps = deps
    this.reconciler = new Reconciler(deps)
    this.moveControl = new MoveControl(deps)
  }

  /** Chooses the peers for a pin, and keeps those of `current` that are still eligible. Throws NOT_ENOUGH_PEERS. */
  allocate(
    pin: Allocatable,
    current: readonly PeerId[],
    options: AllocationHints & AbortOptions,
  ): Promise<readonly PeerId[]> {
    return allocatePin(this.#deps, pin, current, options)
  }

  /** Chooses peers that are up to take the place of those that have failed. There may be too few, or none. */
  replacements(pin: Allocatable, request: CandidateRequest, options: AbortOptions): Promise<readonly PeerId[]> {
    return replacementsFor(this.#deps, pin, request, options)
  }

  /** Whether a member can take new pins and uploads. */
  isUp(peer: PeerId): boolean {
    return isUp(this.#deps, peer)
  }

  /** The members that are up, and may be given pins once they have the room. */
  availablePeers(): readonly PeerId[] {
    return poolOf(this.#deps).filter((peer) => this.isUp(peer))
  }

  /** The allocations of a pin with the factors of `edited`, if the reconciler is to drop its surplus. */
  holdersToKeep(pin: Pin, edited: Pin): readonly PeerId[] | undefined {
    return holdersToKeep(this.#deps, pin, edited)
  }

  /** Makes different peers give up the surplus replicas of these pins. */
  spreadSurplus(pins: readonly Named[], options: AbortOptions): Promise<void> {
    return spreadSurplus(this.#deps, pins, options)
  }

  /** For one pass over many pins. */
  sizer(): Sizer {
    return new Sizer(this.#deps, SIZE_QUERIES_MAX)
  }

  /** Chooses the peers for a new pin from the metrics that are already known. Throws NOT_ENOUGH_PEERS. */
  allocateNow(pin: Pin): readonly PeerId[] {
    return allocateNow(this.#deps, pin, [])
  }

  /** Records in a user's pin that its named peers take precedence over its spread. */
  asRequested(pin: Pin): Pin {
    return withPlacement(this.#deps, pin)
  }

  /** Up to `count` peers that a new pin would be allocated to, best first. */
  bestCandidates(count: number): readonly PeerId[] {
    return bestCandidates(this.#deps, count)
  }

  rooms(): ReadonlyMap<PeerId, number> {
    return roomsLeft(this.#deps)
  }

  /** Counts a pin against these peers until their metrics reflect it. */
  reserve(peers: readonly PeerId[], size?: number): void {
    this.#deps.inFlight.add(peers, size)
  }

  /** Replaces the unreachable peers of one pin, without a grace period. */
  repair(cid: CidText, options: AbortOptions): Promise<void> {
    return this.reconciler.repair(cid, options)
  }

  /** Replaces the unreachable peers of all pins, without a grace period. */
  repairAll(options: AbortOptions): Promise<void> {
    return evictLostPeers(this.#deps, options)
  }

  async peerCheck(peer: PeerId, options?: AbortOptions): Promise<PeerCheck> {
    const { peers: _, ...verdicts } = await checkPeers(this.#deps, [peer], options)
    return { peer, ...verdicts }
  }

  peersCheck(peers: readonly PeerId[], options?: AbortOptions): Promise<PeersCheck> {
    return checkPeers(this.#deps, peers, options)
  }

  async *peerDrain(peer: PeerId, options: DrainOptions = {}): AsyncIterable<readonly PeerDrain[]> {
    assertWritable(this.#deps)
    if (!options.isDryRun) logPeerRequest(this.#deps, 'drain', peer, options)
    yield* this.#withKeptForUndo(peer, drainPeer(this.#deps, peer, options), options)
  }

  removalPlan(peers: readonly PeerId[], options?: AbortOptions): Promise<RemovalPlan> {
    return planRemoval(this.#deps, peers, options)
  }

  /** Removes a peer, and yields progress updates. Without a membership, retires an absent one. */
  async *peerRemoval(
    peer: PeerId,
    options: { isForced?: boolean; allowsOneCopy?: boolean } & ChangeOptions = {},
  ): AsyncIterable<readonly PeerRemoval[]> {
    assertWritable(this.#deps)
    logPeerRequest(this.#deps, 'remove', peer, options)
    const progress = this.#deps.policy.changesMembers
      ? removePeer(this.#deps, this.reconciler, peer, options)
      : retire(this.#deps, peer, options)
    yield* this.#withKeptForUndo(peer, progress, options)
  }

  /** Adds to each update what the peer alone keeps outside the pinset. It is asked first, since a removed peer shuts down. */
  async *#withKeptForUndo<T>(
    peer: PeerId,
    progress: AsyncIterable<readonly T[]>,
    options: AbortOptions,
  ): AsyncIterable<readonly T[]> {
    const { peerSet, policy } = this.#deps
    const isMember = peerSet.storagePeers().includes(peer) || policy.sync.offlinePeers?.().includes(peer)
    const kept = isMember
      ? await keptOnlyBy(this.#deps, [peer], { ...options, scanTimeoutMs: WARNING_TIMEOUT_MS })
      : undefined
    const examples = kept ? [...kept.forUndo.examples, ...kept.orphans.examples] : []
    const keptForUndo = kept && { count: kept.forUndo.count + kept.orphans.count, examples }
    for await (const updates of progress)
      yield keptForUndo?.count ? updates.map((update) => ({ ...update, keptForUndo })) : updates
  }

  /** Removes a peer as Go does, without progress updates. */
  async peerRemove(peer: PeerId, options: ChangeOptions = {}): Promise<void> {
    assertWritable(this.#deps)
    return this.removeFor(peer, options)
  }

  /** Removes a peer on behalf of another member. Unlike `peerRemove`, this is allowed in follower mode. */
  async removeFor(peer: PeerId, options: ChangeOptions): Promise<void> {
    logPeerRequest(this.#deps, 'remove', peer, options)
    for await (const _ of removePeer(this.#deps, this.reconciler, peer, { ...options, ignoresMinimum: true }));
  }

  /** Leaves the cluster once other peers hold this peer's pins. If the signal aborts first, the peer stays a member. */
  leave(options: AbortOptions): Promise<void> {
    return leaveOrStay(this.#deps, this.reconciler, options)
  }

  async *rebalance(options?: RebalanceOptions): AsyncIterable<readonly Rebalance[]> {
    assertWritable(this.#deps)
    yield* rebalance(this.#deps, options)
  }

  async rebalanceStop(): Promise<void> {
    assertWritable(this.#deps)
    await this.#deps.adminStates.set('rebalance', WHOLE_CLUSTER, 0, { isCancelled: true })
  }
}
