import type { Registry } from 'prom-client'
import type { DaemonFacts } from './facts.ts'
import { derived, gaugesIn, perScrape, type ScrapeDeps } from './gauges.ts'

/** Registers the gauges of IPFS, the state disk, scheduled backups and certificates. */
export function registerFactGauges(registry: Registry, facts: DaemonFacts, deps: ScrapeDeps): void {
  const gauge = gaugesIn(registry)
  const ipfs = perScrape(deps, () => facts.ipfs())
  gauge(
    'ipfs_up',
    '1 if the IPFS node responds, otherwise 0',
    derived(ipfs, ({ error }) => Number(error === undefined)),
  )
  gauge(
    'ipfs_free_bytes',
    'Space left under the storage limit of IPFS, or on its disk if that is less',
    derived(ipfs, ({ storage }) => storage?.freeBytes),
  )
  gauge(
    'ipfs_capacity_bytes',
    'Used and free space of IPFS together',
    derived(ipfs, ({ storage }) => storage?.totalBytes),
  )

  const disk = perScrape(deps, () => facts.stateDisk())
  gauge(
    'state_free_bytes',
    'Free space on the disk of the log and the pinset, without the ballast',
    derived(disk, ({ free }) => free),
  )
  gauge(
    'state_reserve_bytes',
    'Free space of the state disk below which the peer refuses new pins',
    derived(disk, ({ reserve }) => reserve),
  )

  const backup = perScrape(deps, () => facts.backup())
  gauge(
    'backup_interval_seconds',
    'Interval of scheduled backups',
    derived(backup, ({ intervalMs }) => intervalMs / 1000),
  )
  gauge(
    'backup_last_success_timestamp_seconds',
    'Time of the newest scheduled backup, or 0 if there is none',
    derived(backup, ({ lastSuccessMs = 0 }) => lastSuccessMs / 1000),
  )
  gauge(
    'backup_failing',
    '1 if the last scheduled backup failed, otherwise 0',
    derived(backup, ({ error }) => Number(error !== undefined)),
  )

  gauge(
    'certificate_expiry_timestamp_seconds',
    'Time at which the TLS certificate that an API serves expires',
    () => facts.certificates().map(({ api, expiresMs }) => [expiresMs / 1000, { api }]),
    ['api'],
  )
}
