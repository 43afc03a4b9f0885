/** Interprets the lines and the trailer of a pinset backup. Unlike `backup.ts`, this module also runs in browsers. */

import {
  BACKUP_FORMAT,
  BACKUP_FORMAT_WITH_ACCOUNTS,
  type BackupAdmissions,
  type BackupTrailer,
  type PinsetBackup,
} from '@cluster/interface'

type LogPosition = Pick<BackupTrailer, 'cluster' | 'index'>

/** False for the trailer of `state export --backup`, which stands for no point in a log. */
export const isPointInLog = ({ cluster, index }: LogPosition): boolean => cluster !== null || index > 0

/** Whether `copy` is of the log of `earlier`, and not behind it. Logs without an ID cannot be told apart. */
export const isLaterInLog = (copy: LogPosition, earlier: LogPosition): boolean =>
  isPointInLog(earlier) && copy.cluster === earlier.cluster && copy.index >= earlier.index

/**
 * A warning for each log of which a peer has a newer pinset backup, with other content than the file that it is about to
 * restore. The empty backups that follow a loss do not count. Without `given`, or if that is dated after
 * `nowMs`, any backup of another log may be newer.
 */
export function newerBackupWarnings(
  backups: readonly PinsetBackup[],
  given?: LogPosition & Pick<BackupTrailer, 'time' | 'sha256'>,
  nowMs = 0,
): readonly string[] {
  const file = given ?? { cluster: null, index: 0, time: '', sha256: '' }
  const isDated = Date.parse(file.time) <= nowMs
  const what = isDated ? 'a newer pinset backup' : 'a pinset backup that may be newer'
  const isOfLog = ({ cluster }: LogPosition) => cluster !== null && cluster === file.cluster
  // The backups that follow an unrestored one lack its pins, which is the reason to restore it.
  const isAdvised = backups.some(({ sha256, isUnrestored }) => isUnrestored && sha256 === file.sha256)
  const isNewer = (backup: PinsetBackup) =>
    isOfLog(backup)
      ? backup.index > file.index
      : (backup.isUnrestored || !isAdvised) && (!isDated || Date.parse(backup.time) > Date.parse(file.time))
  const isEmpty = (backup: PinsetBackup) =>
    backup.pins === 0 && backup.format === BACKUP_FORMAT && !isLaterInLog(backup, file)
  const newer = backups.filter((backup) => isNewer(backup) && !isEmpty(backup))
  // The file of a lost pinset is named too if a later log, which has no ID either, has newer ones.
  return [...Map.groupBy(newer, ({ cluster, isUnrestored }) => cluster ?? isUnrestored).values()]
    .map((ofLog) => ofLog.reduce((a, b) => (Date.parse(b.time) > Date.parse(a.time) ? b : a)))
    .filter(({ sha256 }) => sha256 !== file.sha256)
    .map(({ file, time }) => `warning: the peer has ${what}, of ${time}: ${file}`)
}

/** Follows the list of what a restore leaves ended. */
export const RESTART_ADVICE =
  'To give access again, use "ipfs-cluster-ctl" with "sites add", "publish --stored", "accounts resume" or "tokens create".'

/** Whether a line of a backup or an export is an account, a token or a pin request. */
export const isAccountLine = (line: unknown): line is object =>
  typeof line === 'object' &&
  line !== null &&
  !('cid' in line) &&
  Object.entries(line).some(
    ([key, value]) => ['account', 'token', 'request'].includes(key) && typeof value === 'object',
  )

/** A count must leave room for later changes. */
const isCount = (count: unknown): boolean => typeof count === 'number' && count >= 0 && count === (count | 0)

function isAdmissions(value: unknown): value is BackupAdmissions {
  const { secretId, counts }: Partial<Record<keyof BackupAdmissions, unknown>> = value ?? {}
  if (typeof secretId !== 'string' || typeof counts !== 'object' || counts === null) return false
  return Object.entries(counts).every(([peer, count]) => /^\w{1,128}$/.test(peer) && isCount(count))
}

/** Parses a trailer. Returns undefined for a pin line. Throws if a newer version wrote the backup. */
export const backupTrailerOf = (line: unknown): BackupTrailer | undefined => {
  if (typeof line !== 'object' || line === null || !('backup' in line)) return undefined
  const trailer = line.backup as Partial<Record<keyof BackupTrailer, unknown>> | null // each key is checked below
  const { format, cluster, index, pins, time, sha256, admissions } = trailer ?? {}
  if (typeof format === 'number' && format > BACKUP_FORMAT_WITH_ACCOUNTS)
    throw new TypeError(
      `unsupported format ${format} (this version reads formats up to ${BACKUP_FORMAT_WITH_ACCOUNTS}): use the version that wrote it`,
    )
  if (
    (format !== BACKUP_FORMAT && format !== BACKUP_FORMAT_WITH_ACCOUNTS) ||
    (cluster !== null && typeof cluster !== 'string') ||
    typeof index !== 'number' ||
    typeof pins !== 'number' ||
    typeof time !== 'string' ||
    typeof sha256 !== 'string' ||
    (admissions !== undefined && !isAdmissions(admissions))
  )
    throw new TypeError('the last line is not a valid backup trailer')
  return { format, cluster, index, pins, time, sha256, ...(admissions && { admissions }) }
}
