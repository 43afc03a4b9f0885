import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Clock } from '@cluster/interface'
import { within } from '@cluster/runtime'
import { lastTimeIn, listBackups } from './files.ts'
import type { BackupSettings } from './section.ts'

/**
 * Exists while the last backup has failed, and holds the error. It is not in the backup directory, which may be the
 * cause.
 */
export const errorFileIn = (configFolder: string): string => join(configFolder, 'backup-error.txt')
const MAX_ERROR_LENGTH = 1_000

export interface BackupStatus {
  readonly intervalMs: number
  /** The time of the newest scheduled backup; undefined if there is none. */
  readonly lastSuccessMs: number | undefined
  /** Why the last backup failed; undefined if it succeeded. */
  readonly error: string | undefined
  /** The path of the oldest backup of a lost pinset. */
  readonly unrestored?: string | undefined
}

/** Reads the outcome of scheduled backups from the disk, so it survives restarts and `doctor` sees it too. */
export async function backupStatus(
  {
    settings: { intervalMs, folder },
    configFolder,
    clock,
  }: { settings: BackupSettings; configFolder: string; clock: Clock },
  timeoutMs: number,
): Promise<BackupStatus> {
  const orNothing = <T>(read: () => Promise<T>) => within(clock, timeoutMs, {}, read).catch(() => undefined)
  const [listing, error] = await Promise.all([
    orNothing(() => listBackups(folder)),
    orNothing(() => readFile(errorFileIn(configFolder), 'utf8')),
  ])
  const unrestored = listing?.unrestored.at(-1)
  return {
    intervalMs,
    lastSuccessMs: listing && lastTimeIn(listing, clock.now()),
    // On a full disk, the file is created but stays empty.
    error: error === '' ? 'see the log' : error?.slice(0, MAX_ERROR_LENGTH),
    unrestored: unrestored && join(folder, unrestored),
  }
}
