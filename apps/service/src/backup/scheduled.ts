import { createReadStream } from 'node:fs'
import { readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import {
  addOptionsOf,
  addSourcesOf,
  type CidText,
  type Clock,
  type ClusterApi,
  ClusterError,
  errorText,
  type Logger,
  nanosOf,
} from '@cluster/interface'
import { pause, within } from '@cluster/runtime'
import { makeFolder, onDisk, writeStream } from '@cluster/runtime/files'

export interface BackupSettings {
  /** Backup interval in milliseconds; 0 disables backups. */
  readonly intervalMs: number
  readonly folder: string
  readonly keep: number
  /** Whether each backup is also pinned in the cluster. */
  readonly isPinned: boolean
}

export interface BackupDeps {
  readonly cluster: Pick<ClusterApi, 'backup' | 'add'>
  readonly settings: BackupSettings
  readonly configFolder: string
  readonly clock: Clock
  readonly logger: Logger
}

/** Matches names such as `pins-20261220T181448Z.backup`. The time is in UTC. */
const NAME = /^pins-(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z\.backup$/
const nameOf = (ms: number): string => `pins-${new Date(ms).toISOString().replace(/[-:]|\.\d+/g, '')}.backup`
const timeOf = (name: string): number => Date.parse(name.replace(NAME, '$1-$2-$3T$4:$5:$6Z'))

/** Delay before a failed backup is retried. */
const RETRY_MS = 10 * 60_000

/**
 * Exists while the last backup has failed, and holds the error. It is not in the backup directory, which may be the
 * cause.
 */
const errorFileIn = (configFolder: string): string => join(configFolder, 'backup-error.txt')
const MAX_ERROR_LENGTH = 1_000

export interface BackupStatus {
  readonly intervalMs: number
  /** The time of the newest backup file; undefined if there is none. */
  readonly lastSuccessMs: number | undefined
  /** Why the last backup failed; undefined if it succeeded. */
  readonly error: string | undefined
}

/** Reads the outcome of scheduled backups from the disk, so it survives restarts and `doctor` sees it too. */
export async function backupStatus(
  { settings: { intervalMs, folder }, configFolder, clock }: Pick<BackupDeps, 'settings' | 'configFolder' | 'clock'>,
  timeoutMs: number,
): Promise<BackupStatus> {
  const orNothing = <T>(read: () => Promise<T>) => within(clock, timeoutMs, {}, read).catch(() => undefined)
  const [names, error] = await Promise.all([
    orNothing(() => namesIn(folder)),
    orNothing(() => readFile(errorFileIn(configFolder), 'utf8')),
  ])
  // A file that a wrong clock dated in the future would hide that backups have stopped.
  const lastSuccessMs = names?.map(timeOf).find((ms) => ms <= clock.now())
  // On a full disk, the file is created but stays empty.
  return { intervalMs, lastSuccessMs, error: error === '' ? 'see the log' : error?.slice(0, MAX_ERROR_LENGTH) }
}

/** Runs `keepBackups`, and restarts it when the settings change. */
export class ScheduledBackups {
  readonly #deps: Omit<BackupDeps, 'settings'>
  readonly #signal: AbortSignal
  #settings: BackupSettings | undefined
  #former = new AbortController()

  /** Backups stop when `signal` aborts. */
  constructor(deps: Omit<BackupDeps, 'settings'>, signal: AbortSignal) {
    this.#deps = deps
    this.#signal = signal
  }

  configure(settings: BackupSettings): void {
    if (isDeepStrictEqual(settings, this.#settings)) return
    this.#settings = settings
    this.#former.abort()
    this.#former = new AbortController()
    void keepBackups({ ...this.#deps, settings }, AbortSignal.any([this.#signal, this.#former.signal]))
  }
}

/**
 * Backs up the pinset at every interval until `signal` aborts. The interval is measured from the newest backup file, so
 * the schedule survives restarts.
 */
export async function keepBackups(deps: BackupDeps, signal: AbortSignal): Promise<void> {
  const { settings, clock, logger } = deps
  const { intervalMs, folder } = settings
  const errorFile = errorFileIn(deps.configFolder)
  if (intervalMs === 0) return
  while (!signal.aborted) {
    try {
      const latest = (await backupsIn(folder))[0]
      const dueMs = latest === undefined ? 0 : timeOf(latest) + intervalMs - clock.now()
      // If the clock was set back, the newest backup is dated in the future: wait at most one interval.
      if (dueMs > 0) await pause(clock, Math.min(dueMs, intervalMs), signal)
      if (signal.aborted) return
      await saveNow(deps, signal)
      await rm(errorFile, { force: true })
    } catch (err) {
      if (signal.aborted) return
      // If this fails too, the log and the age of the last backup still tell.
      await writeFile(errorFile, errorText(err), { mode: 0o600 }).catch(() => undefined)
      logger.error('pinset backup failed, will retry', { folder, err })
      // `pause` only rejects when `signal` aborts, which also ends the loop.
      await pause(clock, Math.min(RETRY_MS, intervalMs), signal).catch(() => undefined)
    }
  }
}

async function backupsIn(folder: string): Promise<readonly string[]> {
  await onDisk(folder, () => makeFolder(folder))
  return namesIn(folder)
}

/** Returns the names of the backup files, newest first. */
async function namesIn(folder: string): Promise<readonly string[]> {
  return (await readdir(folder))
    .filter((name) => NAME.test(name))
    .sort()
    .reverse()
}

async function saveNow(deps: BackupDeps, signal: AbortSignal): Promise<void> {
  const { cluster, settings, clock, logger } = deps
  const { folder, keep, isPinned } = settings
  if (cluster.backup === undefined)
    throw new ClusterError('BAD_REQUEST', { why: 'this cluster does not support backups' })
  const file = join(folder, nameOf(clock.now()))
  await writeStream(cluster.backup({ signal }), file)
  logger.info('the pinset was backed up', { file })
  // Only delete backups that are dated before the new one. A wrong clock may have dated some files in the future. If
  // those files counted as the newest backups, the new backup would be deleted.
  const older = (await backupsIn(folder)).filter((name) => name < basename(file))
  for (const name of older.slice(keep - 1)) await rm(join(folder, name))
  if (isPinned) logger.info('the backup is pinned in the cluster', { cid: await pinFile(deps, file, signal) })
}

/** Pins a backup file in the cluster. The pin expires at the time when backup rotation is due to delete the file. */
async function pinFile({ cluster, settings, clock }: BackupDeps, file: string, signal: AbortSignal): Promise<CidText> {
  const { intervalMs, keep } = settings
  const name = basename(file)
  const options = addOptionsOf({ name, expireAt: nanosOf(Math.ceil(clock.now() + keep * intervalMs)), cidVersion: 1 })
  const sources = addSourcesOf({ path: name, content: createReadStream(file) })
  let root: CidText | undefined
  for await (const { cid } of cluster.add(sources, options, { signal })) root = cid ?? root
  if (root === undefined) throw new ClusterError('INTERNAL', { why: `adding ${file} to IPFS returned no CID` })
  return root
}
