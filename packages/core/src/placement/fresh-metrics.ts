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
export async function freshMetrics(
  deps: AllocationDeps,
  options: AbortOptions,
  excluded?: Excluded,
): Promise<Excluded> {
  const { peerSet, metricsTimedOutAt, clock } = deps
  const since = clock.monotonic() - METRICS_BACKOFF_MS
  const isDue = (peer: PeerId) => !excluded?.has(peer) && (metricsTimedOutAt.get(peer) ?? since) <= since
  const onTimeout = (peer: PeerId) => metricsTimedOutAt.set(peer, clock.monotonic())
  return requestMetrics(deps, peerSet.storagePeers().filter(isDue), onTimeout, options)
}

/** Like `freshMetrics`, for the connected peers that a user named. Only the first pins of an outage wait for a peer. */
export async function awaitNamedPeers(
  deps: AllocationDeps,
  named: readonly PeerId[],
  options: AbortOptions,
): Promise<void> {
  const { self, peerSet, monitor, isConnected, awaitedOutages } = deps
  const outageOf = (peer: PeerId) =>
    missingMetrics(deps, peer)
      .map((name) => monitor.latestOf(name, peer)?.expire)
      .join()
  const isDue = (peer: PeerId) =>
    named.includes(peer) && (peer === self || isConnected(peer)) && awaitedOutages.get(peer) !== outageOf(peer)
  const onTimeout = (peer: PeerId) => awaitedOutages.set(peer, outageOf(peer))
  await requestMetrics(deps, peerSet.storagePeers().filter(isDue), onTimeout, options)
}

/** The metrics that a member lacks to be eligible. Empty if it would be ineligible anyway. */
function missingMetrics(
  { allocator, monitor, adminStates, capacity }: AllocationDeps,
  peer: PeerId,
): readonly string[] {
  if (adminStates.has('drain', peer) || capacity.isFull(peer)) return []
  return allocator.metricNames.filter((name) => !monitor.latest(name).some((metric) => metric.peer === peer))
}

async function requestMetrics(
  deps: AllocationDeps,
  peers: readonly PeerId[],
  onTimeout: (peer: PeerId) => void,
  { signal }: AbortOptions,
): Promise<Excluded> {
  const { peerSet, monitor, remote, self, clock, logger } = deps
  const isLacking = (peer: PeerId) => peerSet.storagePeers().includes(peer) && missingMetrics(deps, peer).length > 0
  const missing = new Set(peers.filter(isLacking))
  const unreachable = new Map<PeerId, string>()
  if (missing.size === 0) return unreachable
  logger.info('asking peers for metrics', { peers: [...missing] })
  await new Promise<void>((resolve) => {
    const check = () => {
      if (![...missing].some(isLacking)) end()
    }
    const timer = clock.schedule(FRESH_METRICS_WAIT_MS, () => {
      for (const peer of missing) if (isLacking(peer)) onTimeout(peer)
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
