import { type Clock, formatGoDuration } from '@cluster/interface'
import { backupStatus } from '../backup/scheduled.ts'
import { backupSettingsOf } from '../backup/section.ts'
import type { ServiceConfig } from '../config/schema.ts'
import { type Finding, pass, warn } from './finding.ts'

const DISK_TIMEOUT_MS = 5_000
/** A backup is overdue after this many intervals, as in the alert ClusterBackupTooOld. */
const OVERDUE_INTERVALS = 1.5

/** Checks the outcome of scheduled backups. Problems are warnings, because they do not keep the peer from running. */
export async function checkBackups(
  { cluster }: ServiceConfig,
  configFolder: string,
  clock: Clock,
): Promise<readonly Finding[]> {
  const settings = backupSettingsOf(cluster)
  const { intervalMs, folder } = settings
  if (intervalMs === 0) return []
  const { lastSuccessMs, error } = await backupStatus({ settings, configFolder, clock }, DISK_TIMEOUT_MS)
  const newest =
    lastSuccessMs === undefined
      ? `${folder} has no backup`
      : `the newest backup in ${folder} is from ${new Date(lastSuccessMs).toISOString()}`
  if (error !== undefined)
    return [warn('backup', `the last backup failed: ${error}; ${newest}`, 'remove the cause; the peer then retries')]
  if (lastSuccessMs !== undefined && clock.now() - lastSuccessMs <= OVERDUE_INTERVALS * intervalMs)
    return [pass('backup', newest)]
  const text = `${newest}, but backup_interval is ${formatGoDuration(intervalMs)}`
  return [warn('backup', text, 'start the peer: it makes a backup as soon as it is ready')]
}
