import { type ClusterApi, millisOf, TrackerStatus } from '@cluster/interface'
import { Gauge, type Registry } from 'prom-client'

export interface PinGaugeDeps {
  readonly state: { readonly count: number }
  readonly cluster: Pick<ClusterApi, 'peerStatus' | 'statusAll'>
}

/**
 * The pin statuses that the gauges count. Counting the other statuses too would make each scrape read the whole pinset.
 */
const PENDING = TrackerStatus.pinQueued | TrackerStatus.pinning | TrackerStatus.pinError

async function countPending(cluster: PinGaugeDeps['cluster']) {
  const byStatus = new Map<TrackerStatus, number>()
  let oldest = Number.POSITIVE_INFINITY
  for await (const infos of cluster.statusAll(PENDING, { local: true })) {
    for (const { created, peerMap } of infos) {
      for (const { status } of peerMap.values()) byStatus.set(status, (byStatus.get(status) ?? 0) + 1)
      if (created !== undefined) oldest = Math.min(oldest, millisOf(created))
    }
  }
  return { byStatus, oldest }
}

/** Registers the pin gauges. Their values are computed at scrape time. */
export function registerPinGauges(registry: Registry, { state, cluster }: PinGaugeDeps): void {
  const gauge = (name: string, help: string, read: () => number | undefined | Promise<number>) =>
    new Gauge({
      name: `ipfscluster_${name}`,
      help,
      registers: [registry],
      async collect() {
        const value = await read()
        // Omit the sample while a count is unknown: 0 would suggest that all is well.
        if (value === undefined) this.remove()
        else this.set(value)
      },
    })
  gauge('pins', 'Total number of cluster pins', () => state.count)

  const replicas = () => cluster.peerStatus().replicas
  const underReplicated = () => replicas()?.underReplicated
  gauge('pins_under_replicated', 'Pins with fewer confirmed replicas than required', underReplicated)
  gauge('pins_unavailable', 'Pins without any confirmed replica', () => replicas()?.unavailable)
  gauge('pins_scarce', 'Deprecated: use ipfscluster_pins_under_replicated', underReplicated)

  // Four gauges share one pass over the pin statuses: the counts of queued, pinning and failed pins, and the age of the
  // oldest pending pin. Sharing works because a scrape collects all gauges concurrently.
  let counting: ReturnType<typeof countPending> | undefined
  const pending = () => {
    counting ??= countPending(cluster).finally(() => {
      counting = undefined
    })
    return counting
  }
  const having = (status: TrackerStatus) => async () => (await pending()).byStatus.get(status) ?? 0
  gauge('pins_pin_queued', 'Current number of pins queued for pinning', having(TrackerStatus.pinQueued))
  gauge('pins_pinning', 'Number of pins that IPFS is currently pinning', having(TrackerStatus.pinning))
  gauge('pins_pin_error', 'Current number of pins in pin_error state', having(TrackerStatus.pinError))
  gauge('pins_oldest_wait_seconds', 'Age of the oldest pin that IPFS has not pinned yet', async () => {
    const { oldest } = await pending()
    return Math.max(0, (Date.now() - oldest) / 1000)
  })
}
