import type { CidText } from './pin.ts'

/** What a backup says about itself in its last line, `{"backup":{…}}`. The lines before it are pins. */
export interface BackupTrailer {
  readonly format: typeof BACKUP_FORMAT
  /** The identity of the cluster; `null` where Go peers have founded it. */
  readonly cluster: string | null
  /** The log entry up to which the pinset has all changes. */
  readonly index: number
  readonly pins: number
  /** When the backup was made, as RFC 3339. */
  readonly time: string
  /** SHA-256 of all bytes before this line, in hexadecimal digits. */
  readonly sha256: string
}

export const BACKUP_FORMAT = 1

/** Undefined for a line that is a pin. Throws if a newer version has written the backup. */
export const backupTrailerOf = (line: unknown): BackupTrailer | undefined => {
  if (typeof line !== 'object' || line === null || !('backup' in line)) return undefined
  const facts = line.backup as Partial<Record<keyof BackupTrailer, unknown>> | null // each key is checked below
  const { format, cluster, index, pins, time, sha256 } = facts ?? {}
  if (typeof format === 'number' && format > BACKUP_FORMAT)
    throw new TypeError(
      `it has format ${format}, and this version reads ${BACKUP_FORMAT}: use the version that wrote it`,
    )
  if (
    format !== BACKUP_FORMAT ||
    (cluster !== null && typeof cluster !== 'string') ||
    typeof index !== 'number' ||
    typeof pins !== 'number' ||
    typeof time !== 'string' ||
    typeof sha256 !== 'string'
  )
    throw new TypeError('its last line is not that of a backup')
  return { format, cluster, index, pins, time, sha256 }
}

export interface BulkOptions {
  /** Only reports the planned changes. */
  readonly isDryRun?: boolean
  /** Frees the content of removed pins at once, without the grace period. */
  readonly purges?: boolean
  /** Changes nothing if the plan has more removals, for example more than a user has confirmed. */
  readonly maxRemovals?: number | undefined
}

export interface RestoreOptions extends BulkOptions {
  /** Unpins the pins that are not in the backup. Otherwise they stay. */
  readonly removesOthers?: boolean
  /** Replaces the minimum replication factor of the pins of the backup, except -1. */
  readonly replicationMin?: number | undefined
  /** Replaces the maximum replication factor of the pins of the backup, except -1. */
  readonly replicationMax?: number | undefined
}

/** One step of a bulk change, such as a restore. */
export interface RestoredPin {
  readonly cid: CidText
  readonly name: string
  /** `keep`: nothing is done, because the pin is not in the backup or has expired. */
  readonly change: 'add' | 'change' | 'remove' | 'keep'
  /**
   * For a change the keys that differ, separated by commas. `expired` for a pin that has expired, and `no undo` for
   * a removal that the leader cannot record, or `no grace period` if its peers cannot hold its content. Otherwise empty.
   */
  readonly what: string
  /** Why the change has failed. Empty if it has succeeded. */
  readonly error: string
  /** The id for `undo`. Missing until the operation has unpinned or overwritten a pin, and with a Go leader. */
  readonly operation?: string
  /** Set if the pin is restored although there are fewer peers for it than its minimum replication factor. */
  readonly isUnderReplicated?: true
}
