import type { Clock } from '@cluster/interface'
import { emptyOverview, evaluate } from '@cluster/interface/health'
import { backupStatus } from '../backup/scheduled.ts'
import { backupSettingsOf } from '../backup/section.ts'
import type { ServiceConfig } from '../config/schema.ts'
import { findingOf } from './conditions.ts'
import { type Finding, pass } from './finding.ts'

const DISK_TIMEOUT_MS = 5_000

/** Applies the conditions of scheduled backups to the files of a peer that cannot be asked. */
export async function checkBackups(
  { cluster }: ServiceConfig,
  configFolder: string,
  clock: Clock,
): Promise<readonly Finding[]> {
  const settings = backupSettingsOf(cluster)
  if (settings.intervalMs === 0) return []
  const backup = await backupStatus({ settings, configFolder, clock }, DISK_TIMEOUT_MS)
  const { present } = evaluate({ peers: [{ ...emptyOverview('', 'this peer'), backup }] }, clock.now())
  if (present.length > 0) return present.map((condition) => findingOf(condition, ''))
  return [
    pass(
      'backup',
      `the newest backup in ${settings.folder} is from ${new Date(backup.lastSuccessMs ?? 0).toISOString()}`,
    ),
  ]
}
