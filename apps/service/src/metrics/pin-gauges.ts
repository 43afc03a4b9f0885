import { type AbortOptions, type ClusterApi, millisOf, type PeerWork, TrackerStatus } from '@cluster/interface'
import type { Registry } from 'prom-client'
import { derived, gaugesIn, perScrape, type ScrapeDeps } from './gauges.ts'

export interface PinGaugeDeps extends ScrapeDeps {
  readonly state: { readonly count: number }
  readonly cluster: Pick<ClusterApi, 'peerStatus' | 'statusAll'> & { work(): Promise<PeerWork> }
}

/**
 * The pin statuses that the gauges count. Counting the other statuses too would make each scrape read the whole pinset.
 */
const PENDING = TrackerStatus.pinQueued | TrackerStatus.pinning | TrackerStatus.pinError

async function countPending(cluster: PinGaugeDeps['cluster'], options: AbortOptions) {
  const byStatus = new Map<TrackerStatus, number>()
  for await (const infos of cluster.statusAll(PENDING, { ...options, local: true }))
    for (const { peerMap } of infos)
      for (const { status } of peerMap.values()) byStatus.set(status, (byStatus.get(status) ?? 0) + 1)
  return byStatus
}

/** Registers the pin gauges. Their values are computed at scrape time. */
export function registerPinGauges(registry: Registry, deps: PinGaugeDeps): void {
  const { state, cluster, clock } = deps
  const gauge = gaugesIn(registry)
  gauge('pins', 'Total number of cluster pins', () => state.count)

  const replicas = () => cluster.peerStatus().replicas
  const underReplicated = () => replicas()?.underReplicated
  gauge('pins_under_replicated', 'Pins with fewer confirmed replicas than required', underReplicated)
  gauge('pins_unavailable', 'Pins without any confirmed replica', () => replicas()?.unavailable)
  gauge('pins_in_progress', 'New pins whose required replicas are on their way', () => {
    const counts = replicas()
    return counts && (counts.inProgress ?? 0)
  })
  gauge('pins_degraded', 'Pins that have their minimum of replicas, but not their maximum', () => replicas()?.degraded)
  gauge('pins_misplaced', 'Pins whose replicas could span more failure domains', () => replicas()?.misplaced)

  const pending = perScrape(deps, (options) => countPending(cluster, options))
  const having = (status: TrackerStatus) => derived(pending, (byStatus) => byStatus.get(status) ?? 0)
  gauge('pins_pin_queued', 'Current number of pins queued for pinning', having(TrackerStatus.pinQueued))
  gauge('pins_pinning', 'Number of pins that IPFS is currently pinning', having(TrackerStatus.pinning))
  gauge('pins_pin_error', 'Current number of pins in pin_error state', having(TrackerStatus.pinError))

  const work = perScrape(deps, () => cluster.work())
  gauge(
    'pins_failing',
    'Pins whose last attempt failed, including those being retried',
    derived(work, ({ failed }) => failed),
  )
  gauge(
    'pins_oldest_wait_seconds',
    'Age of the oldest pin that IPFS has not pinned yet',
    derived(work, ({ oldest }) => (oldest === undefined ? 0 : Math.max(0, clock.now() - millisOf(oldest)) / 1000)),
  )
}
