/** The files in a peer's backup directory (docs/reference/backups.md#scheduled-pinset-backups). */

import { createReadStream } from 'node:fs'
import { open, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { StoredBackup } from '@cluster/core'
import { type BackupTrailer, isClusterError, type Logger } from '@cluster/interface'
import { checkBackup } from '@cluster/runtime/backup'
import { backupTrailerOf } from '@cluster/runtime/backup-format'
import { fromDisk, isMissing } from '@cluster/runtime/files'

/** The suffix of an empty file that marks the backup of a pinset that this peer has lost. */
export const UNRESTORED = '.unrestored'
/** The suffix of an empty file that marks a backup which a wrong clock has dated after one that was written later. */
export const SUPERSEDED = '.superseded'

/**
 * Matches names such as `pins-20261220T181448Z.backup`. The time is in UTC. An interim backup has a time too, so that a
 * command that names one can never restore a later, empty pinset.
 */
const NAME = /^(?:pins|interim)-(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z\.backup$/
export const nameOf = (kind: 'pins' | 'interim', ms: number): string =>
  `${kind}-${new Date(ms).toISOString().replace(/[-:]|\.\d+/g, '')}.backup`
export const timeOf = (name: string): number => Date.parse(name.replace(NAME, '$1-$2-$3T$4:$5:$6Z'))
export const isInterim = (name: string): boolean => name.startsWith('interim-')
/** Newest first. A scheduled backup deletes the interim one, so an interim one of the same second is newer. */
export const compareNames = (a: string, b: string): number =>
  timeOf(b) - timeOf(a) || Number(isInterim(b)) - Number(isInterim(a))

export interface Listing {
  /** By their names, the newest first. */
  readonly all: readonly string[]
  /** Those of `all` that have each mark. */
  readonly unrestored: readonly string[]
  readonly superseded: readonly string[]
  /** What interrupted backups have left. */
  readonly partial: readonly string[]
}

/** Throws DISK_FAILED. */
export async function listBackups(folder: string): Promise<Listing> {
  const names: readonly string[] = await fromDisk(folder, () =>
    readdir(folder).catch((err: unknown) => (isMissing(err) ? [] : Promise.reject(err))),
  )
  const all = names.filter((name) => NAME.test(name)).sort(compareNames)
  return {
    all,
    unrestored: all.filter((name) => names.includes(name + UNRESTORED)),
    superseded: all.filter((name) => names.includes(name + SUPERSEDED)),
    partial: names.filter((name) => name.endsWith('.tmp') && NAME.test(name.slice(0, -'.tmp'.length))),
  }
}

/** A file that a wrong clock has dated in the future does not count, since it would hide that backups have stopped. */
export const lastTimeIn = ({ all }: Listing, now: number): number | undefined =>
  all
    .filter((name) => !isInterim(name))
    .map(timeOf)
    .find((ms) => ms <= now)

/** Far more than a trailer needs. */
const TAIL_BYTES = 4096

/** Reads only the end of the file, and so verifies nothing. Undefined if that is no trailer, or cannot be read. */
export async function trailerOf(file: string): Promise<BackupTrailer | undefined> {
  try {
    await using handle = await open(file)
    const position = Math.max(0, (await handle.stat()).size - TAIL_BYTES)
    const { buffer, bytesRead } = await handle.read({ buffer: Buffer.alloc(TAIL_BYTES), position })
    return backupTrailerOf(JSON.parse(buffer.toString('utf8', 0, bytesRead).trimEnd().split('\n').at(-1) ?? ''))
  } catch {
    return undefined
  }
}

/** The backups that a restore can learn from, newest first. A failed disk may be its reason, so this never rejects. */
export async function storedBackups(folder: string, logger: Logger): Promise<readonly StoredBackup[]> {
  const listing = await listBackups(folder).catch((err: unknown) =>
    logger.warn('a restore ignores the unreadable pinset backups', { folder, err }),
  )
  const backups: StoredBackup[] = []
  for (const name of listing?.all ?? []) {
    const file = join(folder, name)
    const trailer = await trailerOf(file)
    const isUnrestored = listing?.unrestored.includes(name) === true
    if (trailer === undefined) logger.warn('a restore ignores an unreadable pinset backup', { file })
    else backups.push({ ...trailer, file, isUnrestored, read: () => createReadStream(file) })
  }
  return backups
}

export interface GoodBackup {
  readonly file: string
  readonly trailer: BackupTrailer
}

/** The backup that was written last, of those whose checksum is right. Throws DISK_FAILED. */
export async function newestGoodBackup(folder: string): Promise<GoodBackup | undefined> {
  const { all, superseded } = await listBackups(folder)
  for (const name of [...all.filter((each) => !superseded.includes(each)), ...superseded]) {
    const file = join(folder, name)
    const trailer = await fromDisk(file, () =>
      checkBackup(createReadStream(file), file).catch((err: unknown) => {
        if (!isMissing(err) && !isClusterError(err, 'BACKUP_DAMAGED')) throw err
      }),
    )
    if (trailer) return { file, trailer }
  }
  return undefined
}
