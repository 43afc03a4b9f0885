import { type AbortOptions, millisOf, type PeerOverview, type ScrubStatus } from '@cluster/interface'
import { Counter, type Registry } from 'prom-client'
import { derived, gaugesIn, perScrape, type ScrapeDeps } from './gauges.ts'

/** Registers the metrics of this peer's scrub, and of the blocks that it has lost. */
export function registerScrubMetrics(
  registry: Registry,
  cluster: { overviewHere(options: AbortOptions): Promise<PeerOverview> },
  deps: ScrapeDeps,
): void {
  const gauge = gaugesIn(registry)
  const overview = perScrape(deps, (options) => cluster.overviewHere(options))
  const ofScrub = (value: (scrub: ScrubStatus) => number | undefined) =>
    derived(overview, ({ scrub }) => scrub && value(scrub))
  gauge(
    'scrub_last_complete_timestamp_seconds',
    'Time at which the last complete scrub ended, or 0 if there was none',
    ofScrub(({ completedAt = 0n }) => millisOf(completedAt) / 1000),
  )
  gauge(
    'scrub_progress_ratio',
    'Fraction of the pinset that the current scrub has covered, or 1 if no scrub is in progress',
    ofScrub(({ progress = 1 }) => progress),
  )
  gauge(
    'scrub_behind',
    '1 if the scrub has skipped pins or cannot finish within scrub_interval, otherwise 0',
    derived(overview, ({ alerts = [] }) => Number(alerts.some(({ name }) => name === 'scrub_behind'))),
  )
  const counter = (name: string, help: string, key: 'corruptBlocks' | 'repairedBlocks') =>
    new Counter({
      name: `ipfscluster_${name}`,
      help,
      registers: [registry],
      async collect() {
        const total = (await overview())?.scrub?.[key]
        // Keep the previous value, since a drop to 0 and back would look like new corruption.
        if (total === undefined) return
        this.reset()
        this.inc(total)
      },
    })
  counter('blocks_corrupt_total', 'Blocks of pins that were found missing or corrupt', 'corruptBlocks')
  counter('blocks_repaired_total', 'Missing or corrupt blocks that were replaced with intact copies', 'repairedBlocks')
}
