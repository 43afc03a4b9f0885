import type { Registry } from 'prom-client'
import type { BackupStatus } from '../backup/scheduled.ts'
import type { DaemonFacts } from './facts.ts'
import { gaugesIn, perScrape } from './gauges.ts'

/** Registers the gauges of IPFS, scheduled backups and certificates. */
export function registerFactGauges(registry: Registry, facts: DaemonFacts): void {
  const gauge = gaugesIn(registry)
  const ipfs = perScrape(() => facts.ipfs())
  gauge('ipfs_up', '1 if the IPFS node responds, otherwise 0', async () => Number((await ipfs()).error === undefined))
  gauge(
    'ipfs_free_bytes',
    'Space left under the storage limit of IPFS, or on its disk if that is less',
    async () => (await ipfs()).storage?.freeBytes,
  )
  gauge('ipfs_capacity_bytes', 'Used and free space of IPFS together', async () => (await ipfs()).storage?.totalBytes)

  const backup = perScrape(() => facts.backup())
  const ofBackup = (value: (status: BackupStatus) => number) => async () => {
    const status = await backup()
    return status && value(status)
  }
  gauge(
    'backup_interval_seconds',
    'Interval of scheduled backups',
    ofBackup(({ intervalMs }) => intervalMs / 1000),
  )
  gauge(
    'backup_last_success_timestamp_seconds',
    'Time of the newest scheduled backup, or 0 if there is none',
    ofBackup(({ lastSuccessMs = 0 }) => lastSuccessMs / 1000),
  )
  gauge(
    'backup_failing',
    '1 if the last scheduled backup failed, otherwise 0',
    ofBackup(({ error }) => Number(error !== undefined)),
  )

  gauge(
    'certificate_expiry_timestamp_seconds',
    'Time at which the TLS certificate that an API serves expires',
    () => facts.certificates().map(({ api, expiresMs }) => [expiresMs / 1000, { api }]),
    ['api'],
  )
}
