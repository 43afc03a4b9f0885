import { type AbortOptions, errorText, isClusterError, type Metric, type PeerId, type Pin } from '@cluster/interface'
import { formatBytes } from '../capacity/space.ts'
import { allocate } from './allocator/allocate.ts'
import type { AllocationDeps } from './deps.ts'

/** How long to wait for metrics from reachable members before rejecting a pin for lack of peers. */
const FRESH_METRICS_WAIT_MS = 5_000
/**
 * If a peer was asked to publish its metrics and did not, this peer allocates pins without waiting for those metrics
 * for this many milliseconds.
 */
const METRICS_BACKOFF_MS = 30_000

type Excluded = ReadonlyMap<PeerId, string>

/**
 * Allocates a pin, preferring peers with room for `size` bytes. If there are too few candidates, it first asks the
 * members whose metrics are missing to publish them. Metrics are typically missing right after a restart.
 */
export async function allocatePin(
  deps: AllocationDeps,
  pin: Pin,
  current: readonly PeerId[],
  { size, ...options }: { size?: number | undefined } & AbortOptions = {},
): Promise<readonly PeerId[]> {
  try {
    return allocateBySize(deps, pin, current, size, new Map())
  } catch (err) {
    if (!isClusterError(err, 'NOT_ENOUGH_PEERS')) throw err
    return allocateBySize(deps, pin, current, size, await freshMetrics(deps, options))
  }
}

/**
 * Allocates a pin, using `size` only as a hint: the size may be overestimated, and some of the content may already be
 * stored. There are up to three attempts to find enough peers with free space. The second ignores the space that
 * running downloads will take, and the third ignores `size`. A peer is never excluded for lack of space if it already
 * has the pin or the user requested it.
 */
function allocateBySize(
  deps: AllocationDeps,
  pin: Pin,
  current: readonly PeerId[],
  size: number | undefined,
  excluded: Excluded,
): readonly PeerId[] {
  if (size === undefined) return allocateNow(deps, pin, current, excluded)
  const lacking = (isPendingCounted: boolean) =>
    [...withoutRoom(deps, size, { isPendingCounted })].filter(
      ([peer]) => !current.includes(peer) && !pin.userAllocations.includes(peer),
    )
  const tooSmall = new Map(lacking(false))
  for (const rejected of [lacking(true), tooSmall]) {
    try {
      return allocateNow(deps, pin, current, new Map([...rejected, ...excluded]))
    } catch (err) {
      if (!isClusterError(err, 'NOT_ENOUGH_PEERS')) throw err
    }
  }
  const withRoom = deps.peerSet.storagePeers().filter((peer) => !tooSmall.has(peer))
  return allocateNow(deps, { ...pin, userAllocations: withRoom }, current, excluded)
}

/** Allocates a pin using only the metrics already known. `excluded` maps ineligible peers to the reason. */
export function allocateNow(
  { allocator, monitor, peerSet, inFlight, capacity, settings, adminStates }: AllocationDeps,
  pin: Pin,
  current: readonly PeerId[],
  excluded: Excluded = new Map(),
): readonly PeerId[] {
  const members = peerSet.storagePeers()
  const metrics = new Map(allocator.metricNames.map((name) => [name, inFlight.discount(monitor.latest(name))] as const))
  // Exclude full peers explicitly: a peer that has just filled up still has a valid `freespace` metric for a while.
  const full = members.filter((peer) => capacity.isFull(peer) && !current.includes(peer))
  const trusted = settings.pinOnlyOnUntrustedPeers ? members.filter((peer) => peerSet.isTrusted(peer)) : []
  const untrusted = settings.pinOnlyOnTrustedPeers ? members.filter((peer) => !peerSet.isTrusted(peer)) : []
  const rejected = new Map([
    ...full.map((peer) => [peer, `it is full${capacity.members.heldNote(peer)}`] as const),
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
      excluded: rejected,
      metrics,
    },
    allocator,
  )
}

export interface CandidateRequest {
  /** At least 1. */
  readonly count: number
  /** Peers that must not be chosen, with the reason. Holders of the pin are candidates unless they are listed here. */
  readonly excluded: Excluded
  /** The pin's size in bytes, or undefined if it is unknown. */
  readonly size: number | undefined
}

/**
 * Returns up to `count` members that can accept another replica of a pin, best first. Has no side effects. Throws
 * NOT_ENOUGH_PEERS, with a reason for each member, if there is no candidate.
 */
export function candidatesFor(
  deps: AllocationDeps,
  pin: Pin,
  { count, excluded, size }: CandidateRequest,
): readonly PeerId[] {
  const rejected = new Map([
    ...(size === undefined ? [] : withoutRoom(deps, size, { isPendingCounted: true })),
    ...excluded,
  ])
  return allocateNow(deps, { ...pin, replicationFactorMin: 1, replicationFactorMax: count }, [], rejected)
}

/** The members that have no room for `size` bytes, with the reason. */
function withoutRoom(
  { capacity, inFlight }: AllocationDeps,
  size: number,
  { isPendingCounted }: { isPendingCounted: boolean },
): Excluded {
  const rejected = new Map<PeerId, string>()
  for (const [peer, room] of capacity.members.rooms()) {
    const left = room - (isPendingCounted ? inFlight.pendingBytes(peer, room) : 0)
    if (left >= size) continue
    const held = capacity.members.heldNote(peer)
    rejected.set(peer, `it has room for ${formatBytes(left)}, and the pin needs ${formatBytes(size)}${held}`)
  }
  return rejected
}

/**
 * Asks each member whose metrics this peer lacks to publish them. Resolves when all reachable members have done so, or
 * on timeout. Returns the unreachable members, each with the reason.
 */
export async function freshMetrics(
  deps: AllocationDeps,
  { signal }: AbortOptions,
  excluded: Excluded = new Map(),
): Promise<Excluded> {
  const { allocator, monitor, peerSet, remote, self, metricsTimedOutAt, clock, logger, adminStates, capacity } = deps
  const drained = adminStates.peers('drain')
  const lacking = () =>
    peerSet.storagePeers().filter((peer) => {
      if (excluded.has(peer) || drained.includes(peer) || capacity.isFull(peer)) return false
      const has = (metrics: readonly Metric[]) => metrics.some((metric) => metric.peer === peer)
      return !allocator.metricNames.every((name) => has(monitor.latest(name)))
    })
  const since = clock.monotonic() - METRICS_BACKOFF_MS
  const missing = new Set(
    lacking().filter((peer) => (metricsTimedOutAt.get(peer) ?? Number.NEGATIVE_INFINITY) <= since),
  )
  const unreachable = new Map<PeerId, string>()
  if (missing.size === 0) return unreachable
  logger.info('asking peers for metrics', { peers: [...missing] })
  await new Promise<void>((resolve) => {
    const check = () => {
      const still = new Set(lacking())
      if ([...missing].every((peer) => !still.has(peer))) end()
    }
    const timer = clock.schedule(FRESH_METRICS_WAIT_MS, () => {
      for (const peer of lacking()) if (missing.has(peer)) metricsTimedOutAt.set(peer, clock.monotonic())
      end()
    })
    const unsubscribe = monitor.onMetric(check)
    const end = () => {
      timer.cancel()
      unsubscribe()
      signal?.removeEventListener('abort', end)
      resolve()
    }
    signal?.addEventListener('abort', end)
    for (const peer of missing) {
      // An ID request also makes the peer publish its metrics.
      const request = peer === self ? Promise.resolve() : remote.id(peer, signal ? { signal } : {})
      request.catch((err: unknown) => {
        missing.delete(peer)
        unreachable.set(peer, errorText(err))
        check()
      })
    }
  })
  signal?.throwIfAborted()
  return unreachable
}
