import { type AbortOptions, errorText, type PeerId } from '@cluster/interface'
import type { AllocationDeps } from './deps.ts'

/** How long to wait for metrics from reachable members. */
const FRESH_METRICS_WAIT_MS = 5_000
/**
 * If a peer was asked to publish its metrics and did not, this peer allocates pins without waiting for those metrics
 * for this many milliseconds.
 */
const METRICS_BACKOFF_MS = 30_000

/** Ineligible peers, each with the reason. */
export type Excluded = ReadonlyMap<PeerId, string>

/**
 * Asks each member whose metrics this peer lacks to publish them. Resolves when all reachable members have done so, or
 * on timeout. Returns the unreachable members, each with the reason.
 */
export function freshMetrics(deps: AllocationDeps, options: AbortOptions, excluded?: Excluded): Promise<Excluded> {
  return requestMetrics(deps, (peer) => !excluded?.has(peer), options)
}

/** Like `freshMetrics`, for the peers that a user named. Only the first pins of an outage wait for a peer. */
export async function awaitNamedPeers(
  deps: AllocationDeps,
  named: readonly PeerId[],
  options: AbortOptions,
): Promise<void> {
  const { skippedNamedPeers } = deps
  await requestMetrics(deps, (peer) => named.includes(peer) && !skippedNamedPeers.has(peer), options)
  for (const peer of named) skippedNamedPeers.delete(peer)
  for (const peer of lackingMetrics(deps, (peer) => named.includes(peer))) skippedNamedPeers.add(peer)
}

/** The wanted members that would be eligible if their metrics were known. */
function lackingMetrics(deps: AllocationDeps, isWanted: (peer: PeerId) => boolean): readonly PeerId[] {
  const { allocator, monitor, peerSet, adminStates, capacity } = deps
  return peerSet.storagePeers().filter((peer) => {
    if (!isWanted(peer) || adminStates.has('drain', peer) || capacity.isFull(peer)) return false
    return !allocator.metricNames.every((name) => monitor.latest(name).some((metric) => metric.peer === peer))
  })
}

async function requestMetrics(
  deps: AllocationDeps,
  isWanted: (peer: PeerId) => boolean,
  { signal }: AbortOptions,
): Promise<Excluded> {
  const { monitor, remote, self, metricsTimedOutAt, clock, logger } = deps
  const lacking = () => lackingMetrics(deps, isWanted)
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
