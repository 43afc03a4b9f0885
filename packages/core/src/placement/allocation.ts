import { type AbortOptions, type Allocator, isClusterError, type PeerId, type Pin, PinKey } from '@cluster/interface'
import { formatBytes } from '@cluster/runtime/text'
import { domainsOf } from '../holdings/domains.ts'
import { isUp } from '../holdings/up.ts'
import { allocate } from './allocator/allocate.ts'
import { avoidingSharedNodes } from './allocator/shared-nodes.ts'
import type { AllocationDeps } from './deps.ts'
import { awaitNamedPeers, type Excluded, freshMetrics } from './fresh-metrics.ts'

/** What allocation reads of a pin. An upload is allocated before its CID is known. */
export type Allocatable = Pick<Pin, 'allocations' | 'userAllocations' | 'replicationFactorMin' | 'replicationFactorMax'>

export interface AllocationHints {
  readonly size?: number | undefined
  /** Peers that have blocks of the content, best first. They rank first in their failure domains, even if they are full. */
  readonly preferred?: readonly PeerId[]
}

interface Holders {
  /** The peers that keep the pin. Candidates in other failure domains come first. */
  readonly holders?: readonly PeerId[] | undefined
}

/**
 * Allocates a pin, preferring peers with room for `size` bytes. Metrics are typically missing right after a start, so
 * it asks for them before it skips a peer that the user named, resorts to one that is down, or fails for lack of candidates.
 */
export async function allocatePin(
  deps: AllocationDeps,
  pin: Allocatable,
  current: readonly PeerId[],
  options: AllocationHints & AbortOptions = {},
): Promise<readonly PeerId[]> {
  if (pin.userAllocations.length > 0 && current.length < pin.replicationFactorMin)
    await awaitNamedPeers(deps, pin.userAllocations, options)
  try {
    return allocateBySize(deps, pin, current, options, downPeers(deps, current))
  } catch (err) {
    if (!isClusterError(err, 'NOT_ENOUGH_PEERS')) throw err
    return allocateBySize(deps, pin, current, options, await freshMetrics(deps, options))
  }
}

/** The members that are not up, other than those in `except`. */
const downPeers = (deps: AllocationDeps, except: readonly PeerId[] = []): Excluded =>
  new Map(
    deps.peerSet
      .storagePeers()
      .flatMap((peer) => (isUp(deps, peer) || except.includes(peer) ? [] : [[peer, 'it is down']])),
  )

/**
 * Allocates a pin, using `size` only as a hint: the size may be overestimated, and some of the content may already be
 * stored. There are up to three attempts to find enough peers with free space. The second ignores the space that
 * running downloads will take, and the third ignores `size`. A peer is never excluded for lack of space if it already
 * has the pin or blocks of it, or the user requested it. Only the receiver knows what it lacks, so only it can refuse.
 */
function allocateBySize(
  deps: AllocationDeps,
  pin: Allocatable,
  current: readonly PeerId[],
  { size, preferred = [], holders }: AllocationHints & Holders,
  excluded: Excluded,
): readonly PeerId[] {
  const hints = { preferred, holders }
  if (size === undefined) return allocateNow(deps, pin, current, excluded, hints)
  const lacking = (isPendingCounted: boolean) =>
    [...withoutRoom(deps, size, { isPendingCounted })].filter(
      ([peer]) => ![...current, ...pin.userAllocations, ...preferred].includes(peer),
    )
  const tooSmall = new Map(lacking(false))
  for (const rejected of [lacking(true), tooSmall]) {
    try {
      return allocateNow(deps, pin, current, new Map([...rejected, ...excluded]), hints)
    } catch (err) {
      if (!isClusterError(err, 'NOT_ENOUGH_PEERS')) throw err
    }
  }
  const withRoom = deps.peerSet.storagePeers().filter((peer) => !tooSmall.has(peer))
  return allocateNow(deps, { ...pin, userAllocations: withRoom }, current, excluded, hints)
}

/** Allocates a pin using only the metrics already known. `excluded` maps ineligible peers to the reason. */
export function allocateNow(
  deps: AllocationDeps,
  pin: Allocatable,
  current: readonly PeerId[],
  excluded: Excluded = new Map(),
  { holders, preferred = [] }: Holders & Pick<AllocationHints, 'preferred'> = {},
): readonly PeerId[] {
  const { allocator, monitor, peerSet, inFlight, capacity, settings, adminStates, connectivity, holdings } = deps
  const members = peerSet.storagePeers()
  const metrics = new Map(allocator.metricNames.map((name) => [name, inFlight.discount(monitor.latest(name))] as const))
  // A full peer publishes no `freespace` metric, without which the allocator would skip it.
  for (const peer of preferred.filter((holder) => capacity.isFull(holder))) {
    const others = metrics.get('freespace')?.filter((metric) => metric.peer !== peer) ?? []
    if (others[0] !== undefined) metrics.set('freespace', [...others, { ...others[0], peer, value: '0', weight: 0n }])
  }
  // Exclude full peers explicitly: a peer that has just filled up still has a valid `freespace` metric for a while.
  const full = members.filter((peer) => capacity.isFull(peer) && !current.includes(peer) && !preferred.includes(peer))
  const trusted = settings.pinOnlyOnUntrustedPeers ? members.filter((peer) => peerSet.isTrusted(peer)) : []
  const untrusted = settings.pinOnlyOnTrustedPeers ? members.filter((peer) => !peerSet.isTrusted(peer)) : []
  const rejected = new Map([
    ...full.map((peer) => [peer, capacity.members.whyFull(peer)] as const),
    ...adminStates.peers('drain').map((peer) => [peer, 'it is drained'] as const),
    ...excluded,
    ...trusted.map((peer) => [peer, 'it is trusted, and pin_only_on_untrusted_peers is set'] as const),
    ...untrusted.map((peer) => [peer, 'it is not trusted, and pin_only_on_trusted_peers is set'] as const),
  ])
  return allocate(
    {
      replicationFactorMin: pin.replicationFactorMin,
      replicationFactorMax: pin.replicationFactorMax,
      members,
      current,
      inMaintenance: current.filter((peer) => adminStates.has('maintenance', peer) && !adminStates.has('drain', peer)),
      wanted: pin.userAllocations,
      holders,
      isReordered: preferred.length > 0,
      domains: () => domainsOf(deps),
      lastResort: members.filter((peer) => !isUp(deps, peer) || connectivity.isCutOff(peer)),
      excluded: rejected,
      metrics,
    },
    avoidingSharedNodes(preferring(allocator, preferred), holdings.reports, [...current, ...pin.allocations]),
  )
}

function preferring(allocator: Allocator, preferred: readonly PeerId[]): Allocator {
  if (preferred.length === 0) return allocator
  return {
    metricNames: allocator.metricNames,
    order(request) {
      const ordered = allocator.order(request)
      return [...new Set([...preferred.filter((peer) => ordered.includes(peer)), ...ordered])]
    },
  }
}

/**
 * Marks a pin whose named peers share a failure domain although they need not, so that the reconciler leaves it there.
 * The pinset does not store which peers were named.
 */
export function withPlacement(deps: AllocationDeps, pin: Pin): Pin {
  if (pin.userAllocations.length < 2 || pin.replicationFactorMax < 0) return pin
  const isManual = domainsOf(deps).areConcentrated([...new Set(pin.userAllocations)])
  return isManual ? { ...pin, metadata: { ...pin.metadata, [PinKey.placement]: 'manual' } } : pin
}

type NamedPeers = Pick<Pin, 'allocations' | 'userAllocations'>

export interface CandidateRequest extends AllocationHints, Holders {
  /** At least 1. */
  readonly count: number
  /** Peers that must not be chosen, with the reason. Holders of the pin are candidates unless they are listed here. */
  readonly excluded: Excluded
}

/**
 * Returns up to `count` members that can accept another replica of a pin, best first. Has no side effects. Throws
 * NOT_ENOUGH_PEERS, with a reason for each member, if there is no candidate.
 */
export function candidatesFor(
  deps: AllocationDeps,
  pin: NamedPeers,
  { count, excluded, ...hints }: CandidateRequest,
): readonly PeerId[] {
  return allocateBySize(deps, { ...pin, replicationFactorMin: 1, replicationFactorMax: count }, [], hints, excluded)
}

export const bestCandidates = (deps: AllocationDeps, count: number): readonly PeerId[] =>
  candidatesOrNone(deps, { allocations: [], userAllocations: [] }, { count, excluded: new Map() })

/** Like `candidatesFor`, but only among the members that are up. If those are too few, it first asks for missing metrics. */
export async function replacementsFor(
  deps: AllocationDeps,
  pin: NamedPeers,
  request: CandidateRequest,
  options: AbortOptions,
): Promise<readonly PeerId[]> {
  const excluded = new Map([...downPeers(deps), ...request.excluded])
  const find = () => candidatesOrNone(deps, pin, { ...request, excluded })
  const found = find()
  if (found.length === request.count) return found
  await freshMetrics(deps, options, excluded)
  return find()
}

function candidatesOrNone(deps: AllocationDeps, pin: NamedPeers, request: CandidateRequest): readonly PeerId[] {
  try {
    return candidatesFor(deps, pin, request)
  } catch (err) {
    if (isClusterError(err, 'NOT_ENOUGH_PEERS')) return []
    throw err
  }
}

/** The room of each member that reports it, without the bytes that are on their way there. */
export const roomsLeft = ({ capacity, inFlight }: AllocationDeps): ReadonlyMap<PeerId, number> =>
  new Map([...capacity.members.rooms()].map(([peer, room]) => [peer, room - inFlight.pendingBytes(peer, room)]))

/** The members that have no room for `size` bytes, with the reason. */
export function withoutRoom(
  deps: AllocationDeps,
  size: number,
  { isPendingCounted }: { isPendingCounted: boolean },
): Excluded {
  const { capacity } = deps
  const rejected = new Map<PeerId, string>()
  for (const [peer, left] of isPendingCounted ? roomsLeft(deps) : capacity.members.rooms()) {
    if (left >= size) continue
    const held = capacity.members.heldNote(peer)
    rejected.set(peer, `it has room for ${formatBytes(left)}, and the pin needs ${formatBytes(size)}${held}`)
  }
  return rejected
}
