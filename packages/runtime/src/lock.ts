import { accessSync, constants, readFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { ClusterError, errorText } from '@cluster/interface'
import { makeFolder, onDisk } from './files.ts'

export const LOCK_FILE = 'cluster.lock'

export interface FolderLock {
  /** Removes the lock file and releases the lock. Further calls do nothing. */
  release(): void
}

const RETRIES_MAX = 10

const inodeOf = (path: string): number | undefined => statSync(path, { throwIfNoEntry: false })?.ino

/**
 * Locks the configuration directory for this process: a peer, or a command that modifies its files. Throws LOCKED,
 * DISK_FAILED.
 *
 * The lock has two requirements:
 *
 * - It must be released when the process dies, even by `kill -9`, so it has to be a kernel lock.
 * - It must interoperate with Go peers, which take a POSIX record lock on the empty file `cluster.lock`.
 *
 * Node has no API for such locks, but its built-in SQLite uses them: an exclusive transaction locks the file. The
 * transaction writes nothing, so the file stays empty, as Go requires.
 */
export async function lockFolder(folder: string): Promise<FolderLock> {
  await onDisk(folder, () => makeFolder(folder))
  const path = join(folder, LOCK_FILE)
  for (let attempt = 0; attempt < RETRIES_MAX; attempt++) {
    const database = tryLock(path, folder)
    if (database !== undefined) return new HeldLock(database, path)
  }
  throw new ClusterError('LOCKED', { folder })
}

/** Takes the lock. Returns undefined if the previous holder has just removed the file; the caller should retry. */
function tryLock(path: string, folder: string): DatabaseSync | undefined {
  let database: DatabaseSync | undefined
  try {
    database = new DatabaseSync(path)
    const problem = lockFileProblem(path)
    if (problem !== undefined) {
      // The file may be unwritable because another user's process holds the lock. Advise the user to remove the file
      // only if no such process is found.
      const why =
        holderOf(path) === undefined
          ? `${problem}: remove the lock file if no other process uses the directory`
          : 'locked'
      throw new Error(why)
    }
    const before = inodeOf(path)
    // A journal file could not be written on a full disk. SQLite ignores the mode OFF in Node's defensive mode.
    database.exec('PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE')
    if (before !== undefined && before === inodeOf(path)) return database
    database.close()
    return undefined
  } catch (err) {
    database?.close()
    const text = errorText(err)
    if (/locked|busy/.test(text)) {
      const pid = holderOf(path)
      throw new ClusterError('LOCKED', { folder, ...(pid !== undefined && { pid }) })
    }
    const refusal = writeRefusal(folder)
    if (refusal === 'EROFS') {
      const why = 'the file system is read-only'
      const fix = `check the disk and remount it read-write, or copy ${folder} to another disk and use only the copy from then on`
      throw new ClusterError('DISK_FAILED', { file: path, why }, { cause: err, fix })
    }
    const why = refusal === 'EACCES' ? 'permission denied' : explainSqliteError(text)
    throw new ClusterError('DISK_FAILED', { file: path, why }, { cause: err })
  }
}

/** The error code, if this process cannot write to the directory. */
function writeRefusal(folder: string): unknown {
  try {
    accessSync(folder, constants.W_OK)
    return undefined
  } catch (err) {
    return err instanceof Error && 'code' in err ? err.code : undefined
  }
}

/** Replaces a SQLite error message that would be misleading for a lock file. */
const explainSqliteError = (text: string): string =>
  /unable to open/.test(text) ? 'this user cannot create or open the lock file' : text

/** Returns why an existing file cannot be used as the lock, or undefined if it is usable or does not exist. */
export function lockFileProblem(path: string): string | undefined {
  const file = statSync(path, { throwIfNoEntry: false })
  if (file === undefined) return undefined
  if (file.size > 0) return 'it is not empty, so it is not a lock file'
  try {
    accessSync(path, constants.W_OK)
    return undefined
  } catch {
    // Reject a read-only file. SQLite would take only a shared lock on it, which does not exclude other processes.
    return 'it is not writable by this user'
  }
}

/** Returns the PID of the process that has locked the directory, if the OS reveals it. Does not take the lock. */
export const holderOfFolder = (folder: string): number | undefined => holderOf(join(folder, LOCK_FILE))

/** Returns the PID of the lock holder. Only works on Linux, and not for processes outside the current container. */
function holderOf(path: string): number | undefined {
  try {
    const inode = statSync(path).ino
    for (const line of readFileSync('/proc/locks', 'utf8').split('\n')) {
      const [, , , , pid, file] = line.trim().split(/\s+/)
      if (file?.split(':')[2] === String(inode) && Number(pid) > 0) return Number(pid)
    }
  } catch {
    // No lock file, or no /proc/locks because this is not Linux.
  }
  return undefined
}

class HeldLock implements FolderLock {
  #database: DatabaseSync | undefined
  readonly #path: string

  constructor(database: DatabaseSync, path: string) {
    this.#database = database
    this.#path = path
  }

  release(): void {
    const database = this.#database
    if (database === undefined) return
    this.#database = undefined
    // Remove the lock file before releasing the lock. Another process that has already opened the file notices the
    // removal and creates a new lock file.
    try {
      rmSync(this.#path, { force: true })
    } catch {
      // The file cannot be removed, for example on a read-only disk. A leftover file is harmless, because it is no
      // longer locked.
    }
    database.close()
  }
}
