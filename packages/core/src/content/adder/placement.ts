import { type AbortOptions, type AddOptions, type PeerId, type Pin, type PinOptions, pinOf } from '@cluster/interface'
import { assertWritable, livePeers } from '@cluster/peer-kit'
import type { Receipt, Vacancies } from '@cluster/replica'
import { assertMinimum, assertReceived } from './copies.ts'
import type { AddDeps } from './deps.ts'
import type { Job } from './job.ts'

/** Where an add is stored: the peers that receive its blocks, and how its root is pinned. */
export interface Destinations {
  /** Peers that the blocks are sent to. */
  destinations: readonly PeerId[]
  /**
   * The peers to report in the add's response. They also become the pin's allocations, unless the replication factor is
   * -1.
   */
  allocations: readonly PeerId[]
  /** Whether other peers could have been chosen. */
  hasChoice: boolean
  /** Whether another peer can take the place of a destination: not with factor -1 or `local`. */
  areReplaceable: boolean
  /** The pin of the root, whose CID is known only at the end. */
  pin: Omit<Pin, 'cid'>
}

/** Chooses the peers for an add, without side effects. `preferred` are those that have its blocks, best first. */
export async function placementOf(
  deps: AddDeps,
  addOptions: AddOptions,
  {
    needsCopiesFirst,
    ...options
  }: { readonly preferred?: readonly PeerId[]; readonly needsCopiesFirst?: boolean | undefined } & AbortOptions,
): Promise<Destinations> {
  assertWritable(deps)
  deps.capacity.assertStateRoom()
  const { self, placement } = deps
  const { cid: _, ...pin } = deps.pins.withFactors(pinOf('', pinOptionsOf(addOptions)))
  const everywhere = pin.replicationFactorMin < 0
  const size = addOptions.sizeHint
  const eligible = needsCopiesFirst ? enoughPeers : eligiblePeers
  const chosen = everywhere ? eligible(deps) : await placement.allocate(pin, [], { ...options, size })
  // A drain would never end if uploads kept being allocated to the draining peer.
  const isLocal = addOptions.local && (everywhere || !deps.adminStates.has('drain', self))
  // With the `local` option, the blocks are stored only on this peer, so the pin must be allocated to this peer. If the
  // user has requested other peers, this peer is allocated in addition to them. It loses its allocation once the
  // requested peers have pinned the content.
  const others = addOptions.userAllocations.length === 0 ? chosen.slice(0, -1) : chosen
  const allocations = isLocal && !chosen.includes(self) ? [...others, self] : chosen
  const fixed = allocations.filter((peer) => addOptions.userAllocations.includes(peer) || (isLocal && peer === self))
  const isDecided = fixed.length >= Math.max(pin.replicationFactorMax, addOptions.userAllocations.length)
  return {
    destinations: isLocal ? [self] : allocations,
    allocations,
    hasChoice: !everywhere && !isDecided && allocations.length < deps.peerSet.storagePeers().length,
    areReplaceable: !everywhere && !isLocal,
    pin: { ...pin, allocations: everywhere ? [] : allocations },
  }
}

/**
 * Returns where an add goes if it outgrows the `preferred` peers among the `chosen`. How much of it is new shows only at
 * its end, so there is a fallback if such a peer lacks the room for all of it, and another has that, or twice the room.
 */
export async function fallbackOf(
  deps: AddDeps,
  addOptions: AddOptions,
  chosen: Destinations,
  {
    preferred,
    size,
    ...options
  }: { readonly preferred: readonly PeerId[]; readonly size: number | undefined } & AbortOptions,
): Promise<Destinations | undefined> {
  if (preferred.length === 0) return undefined
  const rooms = deps.placement.rooms()
  const roomOf = (peer: PeerId) => (deps.capacity.isFull(peer) ? 0 : Math.max(rooms.get(peer) ?? Infinity, 0))
  const needs = size || Infinity
  const roomy = preferred.filter((peer) => roomOf(peer) >= needs)
  const tight = chosen.destinations.filter((peer) => preferred.includes(peer) && !roomy.includes(peer))
  if (tight.length === 0) return undefined
  const kept = chosen.destinations.filter((peer) => !tight.includes(peer))
  const fallback = await placementOf(deps, addOptions, { ...options, preferred: [...kept, ...roomy] })
  const enough = Math.min(needs, 2 * Math.min(...tight.map(roomOf)))
  const isBetter = (peer: PeerId) => !chosen.destinations.includes(peer) && roomOf(peer) >= enough
  const needsFewer = fallback.destinations.length < chosen.destinations.length
  return needsFewer || fallback.destinations.some(isBetter) ? fallback : undefined
}

/** Chooses peers for the destinations of an add that have failed, and reserves its size on them. */
export async function replacementsOf(
  { deps, addOptions, signal }: Job,
  { pin }: Destinations,
  { count, receivers, chosen }: Vacancies,
): Promise<readonly PeerId[]> {
  const size = addOptions.sizeHint
  const excluded = new Map(chosen.map((peer) => [peer, 'it has been a destination of the upload']))
  const peers = await deps.placement.replacements(pin, { count, excluded, holders: receivers, size }, { signal })
  deps.placement.reserve(peers, size)
  return peers
}

/**
 * Allocates an add to the peers that have stored it. If they are fewer than its minimum, other peers have to fetch it when
 * they pin it. Throws if there are too few of those.
 */
export async function allocatedAsStored(
  job: Job,
  planned: Destinations,
  { receipt, chosen }: { readonly receipt: Receipt; readonly chosen: readonly PeerId[] },
): Promise<Destinations> {
  if (job.owner?.needsCopiesFirst) assertReceived(job, planned.pin, receipt)
  if (!planned.areReplaceable) return planned
  const { receivers } = receipt
  const minimum = planned.pin.replicationFactorMin
  const count = Math.max(0, minimum - receivers.length)
  const spare = count === 0 ? [] : await replacementsOf(job, planned, { count, receivers, chosen })
  const allocations = [...receivers, ...spare]
  if (!job.addOptions.noPin) assertMinimum(job, minimum, allocations, receipt)
  return { ...planned, allocations, pin: { ...planned.pin, allocations } }
}

/** The peers that may store an upload, which excludes those that are down, full or leaving the cluster. */
function eligiblePeers(deps: AddDeps): readonly PeerId[] {
  const staying = livePeers(deps).filter((peer) => !deps.adminStates.has('leave', peer))
  const able = staying.filter((peer) => deps.placement.isUp(peer) && !deps.capacity.isFull(peer))
  // If there is none, each refuses the first block with its own reason, unless it has recovered since its last ping.
  return able.length > 0 ? able : staying
}

/** If the eligible peers are too few, the connected ones are tried too: they may have returned since their last ping. */
function enoughPeers(deps: AddDeps): readonly PeerId[] {
  const eligible = eligiblePeers(deps)
  if (deps.holdings.verdicts.byCopies(-1, eligible).isStored) return eligible
  const mayStore = (peer: PeerId) =>
    deps.isConnected(peer) && !deps.adminStates.has('leave', peer) && !deps.capacity.isFull(peer)
  return [...new Set([...eligible, ...deps.peerSet.storagePeers().filter(mayStore)])]
}

/** The pin options for an add. The pin is always recursive, and never an update. */
export const pinOptionsOf = (options: AddOptions): PinOptions => ({
  replicationFactorMin: options.replicationFactorMin,
  replicationFactorMax: options.replicationFactorMax,
  name: options.name,
  mode: 'recursive',
  shardSize: options.shardSize,
  userAllocations: options.userAllocations,
  expireAt: options.expireAt,
  metadata: options.metadata,
  pinUpdate: undefined,
  origins: options.origins,
})
