import type { Peer } from '@cluster/core'
import { CONDITION_NAMES } from '@cluster/health'
import type { Registry } from 'prom-client'
import { derived, gaugesIn, perScrape, type ScrapeDeps } from './gauges.ts'

/** Registers the gauge that the shipped alert rules read. */
export function registerConditionGauge(
  registry: Registry,
  cluster: Pick<Peer['cluster'], 'conditions'>,
  deps: ScrapeDeps,
): void {
  const conditions = perScrape(deps, (options) => cluster.conditions(options))
  const read = derived(conditions, ({ present, unknown }) =>
    CONDITION_NAMES.filter((name) => !unknown.includes(name)).map((name) => [
      Number(present.some((condition) => condition.name === name)),
      { name },
    ]),
  )
  gaugesIn(registry)('condition', '1 if this peer sees the named health condition, otherwise 0', read, ['name'])
}
