import { emptyOverview, evaluate } from '@cluster/health'
import type { Clock } from '@cluster/interface'
import { missingDataWarning, restoreAdvice } from '../backup/advice.ts'
import { backupSettingsOf } from '../backup/section.ts'
import { backupStatus } from '../backup/status.ts'
import type { ServiceConfig } from '../config/schema.ts'
import { findingOf } from './conditions.ts'
import { type Finding, pass, warn } from './finding.ts'

const DISK_TIMEOUT_MS = 5_000

/** Applies the conditions of scheduled backups to the files of a peer that cannot be asked. */
export async function checkBackups(
  config: ServiceConfig,
  configFolder: string,
  clock: Clock,
): Promise<readonly Finding[]> {
  const settings = backupSettingsOf(config.cluster)
  if (settings.intervalMs === 0) return []
  // If the data cannot be read, the check of the state says so.
  const missingData = await missingDataWarning(config, configFolder).catch(() => undefined)
  if (missingData !== undefined) return [warn('backup', missingData.text, missingData.fix)]
  const backup = await backupStatus({ settings, configFolder, clock }, DISK_TIMEOUT_MS)
  const { lastSuccessMs, error, unrestored } = backup
  // The peer makes its first backup when it starts.
  if (lastSuccessMs === undefined && error === undefined) return []
  const advice = unrestored && restoreAdvice(config, configFolder, unrestored)
  const { present } = evaluate(
    { peers: [{ ...emptyOverview('', 'this peer'), backup, restoreAdvice: advice }] },
    clock.now(),
  )
  if (present.length > 0) return present.map((condition) => findingOf(condition, ''))
  return [
    pass(
      'backup',
      `the newest scheduled backup in ${settings.folder} is from ${new Date(lastSuccessMs ?? 0).toISOString()}`,
    ),
  ]
}
