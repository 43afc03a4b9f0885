/** The last line of a backup, `{"backup":{…}}`, with its metadata. The preceding lines are accounts, if any, and pins. */
export interface BackupTrailer {
  readonly format: typeof BACKUP_FORMAT | typeof BACKUP_FORMAT_WITH_ACCOUNTS
  /** The cluster ID; `null` if Go peers bootstrapped the cluster. */
  readonly cluster: string | null
  /** The index of the last log entry that the backup includes. */
  readonly index: number
  readonly pins: number
  /** When the backup was made, as RFC 3339. */
  readonly time: string
  /** Hex-encoded SHA-256 of all bytes before this line. */
  readonly sha256: string
  /** Only if an administrator has removed a peer. Release 2.0.0 ignores it. */
  readonly admissions?: BackupAdmissions | undefined
}

/** The peers that the cluster has admitted and removed (docs/internals/join-tokens.md#after-a-removal). */
export interface BackupAdmissions {
  /** The fingerprint of the cluster secret. */
  readonly secretId: string
  readonly counts: Readonly<Record<string, number>>
}

/** A pinset backup that a peer has written by itself. */
export interface PinsetBackup extends Omit<BackupTrailer, 'format' | 'admissions'> {
  readonly format: number
  /** The path on the peer's machine. */
  readonly file: string
  /** The peer has lost a pinset, and this file alone names some of its content. */
  readonly isUnrestored: boolean
}

export const BACKUP_FORMAT = 1
/** Only a backup with accounts has this format, so that releases before 1.0.0 (format 3) can read all others. */
export const BACKUP_FORMAT_WITH_ACCOUNTS = 2

export interface BulkOptions {
  /** Only reports the planned changes. */
  readonly isDryRun?: boolean
  /** Skips the grace period for removed pins, so that their content can be garbage-collected immediately. */
  readonly purges?: boolean
  /** If the plan would remove more pins than this, nothing is changed. Pass the number that the user confirmed. */
  readonly maxRemovals?: number | undefined
}

export interface RestoreOptions extends BulkOptions {
  /**
   * Only adds what the cluster lacks, and carries over revocations (docs/reference/backups.md#merging). Nothing is
   * overwritten or removed, even with `removesOthers`. Each conflict is reported as `keep`.
   */
  readonly merges?: boolean
  /** Unpins the pins that are not in the backup. By default they are kept. */
  readonly removesOthers?: boolean
  /** Fails with ACCESS_DENIED, and changes nothing, if the backup has a valid access token that the cluster lacks. Admits no peer. */
  readonly refusesNewTokens?: boolean
  /** Overrides the minimum replication factor of the restored pins. Pins with factor -1 keep that factor. */
  readonly replicationMin?: number | undefined
  /** Overrides the maximum replication factor of the restored pins. Pins with factor -1 keep that factor. */
  readonly replicationMax?: number | undefined
}
