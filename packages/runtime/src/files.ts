import { type Stats, statSync } from 'node:fs'
import { type FileHandle, mkdir, open, realpath, rename, rm, stat, statfs } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { ClusterError, errorText, isClusterError } from '@cluster/interface'
import { readFailed, readJson } from './read-json.ts'
import type { JsonFiles } from './saved-state.ts'

export { isMissing, readFailed, readJson } from './read-json.ts'

/** Wraps a file system error in DISK_FAILED. A ClusterError is returned unchanged. */
export const diskFailed = (file: string, err: unknown): ClusterError =>
  isClusterError(err) ? err : new ClusterError('DISK_FAILED', { file, why: errorText(err) }, { cause: err })

/** Runs an operation that reads or writes `file`. Throws DISK_FAILED. */
export async function onDisk<T>(file: string, run: () => Promise<T>): Promise<T> {
  try {
    return await run()
  } catch (err) {
    throw diskFailed(file, err)
  }
}

/** Like `onDisk`, for an operation that only reads. */
export const fromDisk = <T>(file: string, read: () => Promise<T>): Promise<T> =>
  read().catch((err: unknown) => Promise.reject(isClusterError(err) ? err : readFailed(file, err)))

/** The size of the disk that holds `path`, and what users other than root can still write to it, in bytes. */
export async function measureDisk(path: string): Promise<{ readonly total: number; readonly free: number }> {
  const { blocks, bavail, bsize, frsize = bsize } = await statfs(path)
  // The counts are in `frsize`, which the first releases of Node 26 do not report. `bsize` is the best size for a
  // transfer: on virtiofs, as with Docker's bind mounts on a Mac, it is 256 times as large.
  return { total: blocks * frsize, free: bavail * frsize }
}

/**
 * Creates a directory and its parents, by default with mode 0700. An existing directory is left unchanged. Avoids
 * Node's `recursive` option, which hangs on file systems where directories cannot be created, such as /proc.
 */
export async function makeFolder(folder: string, mode = 0o700): Promise<void> {
  if (isFolder(folder)) return
  const parent = dirname(folder)
  if (parent !== folder) await makeFolder(parent, mode)
  await mkdir(folder, { mode }).catch((err: unknown) => {
    // Another process may have created the directory concurrently.
    if (!isFolder(folder)) throw err
  })
}

const isFolder = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false

/** Fsyncs a file or directory. Some network and FUSE file systems cannot sync a directory, which is not a failure. */
export async function syncPath(path: string): Promise<void> {
  const file = await open(path, 'r')
  try {
    await file.sync()
  } catch (err) {
    const isUnsupported = err instanceof Error && 'code' in err && (err.code === 'EINVAL' || err.code === 'ENOTSUP')
    if (!isUnsupported || !(await file.stat()).isDirectory()) throw err
  } finally {
    await file.close()
  }
}

/**
 * Call this after a LevelDB write with `sync`. On macOS, LevelDB's `fsync` leaves the data in the drive's cache. Node
 * syncs with F_FULLFSYNC, which also persists all that was fsynced on the drive before. Syncs the directory, because
 * closing a file would release LevelDB's lock on it. A database in memory has no location.
 */
export async function flushDriveCache(level: object): Promise<void> {
  if (process.platform === 'darwin' && 'location' in level && typeof level.location === 'string')
    await syncPath(level.location)
}

/**
 * Atomically and durably replaces a file's content. After a crash, the file has either the old or the new content; once
 * the promise resolves, it has the new content. Symbolic links are followed. The file's owner is preserved, so that a
 * peer can still read its file after root has rewritten it.
 */
export async function writeDurably(path: string, content: string | Uint8Array, mode = 0o600): Promise<void> {
  const target = await realpath(path).catch(() => path)
  const temp = `${target}.tmp`
  try {
    // Remove any temporary file left by a crash, because reusing it would keep its old owner and mode.
    await rm(temp, { force: true })
    const old = statSync(target, { throwIfNoEntry: false })
    await writeThrough(temp, content, { mode, owner: process.getuid?.() === 0 ? old : undefined })
    try {
      await rename(temp, target)
    } catch (err) {
      if (!(err instanceof Error && 'code' in err && err.code === 'EBUSY')) throw err
      // A file that is bind-mounted into a container cannot be replaced, only overwritten in place.
      await writeThrough(target, content, { mode, owner: undefined })
      await rm(temp)
    }
    await syncPath(dirname(target))
  } catch (err) {
    // Ignore a cleanup failure, so that the original error is reported. The next write removes a leftover temporary
    // file.
    await rm(temp, { force: true }).catch(() => undefined)
    throw err
  }
}

export const jsonFilesIn = (folder: string): JsonFiles => ({
  read: (name, schema) => readJson(join(folder, name), schema),
  write: (name, text) => onDisk(join(folder, name), () => writeDurably(join(folder, name), text)),
})

async function writeThrough(
  path: string,
  content: string | Uint8Array,
  { mode, owner }: { mode: number; owner: Pick<Stats, 'uid' | 'gid'> | undefined },
): Promise<void> {
  const file = await open(path, 'w', mode)
  try {
    if (owner !== undefined) await file.chown(owner.uid, owner.gid)
    await file.writeFile(content)
    await file.sync()
  } finally {
    await file.close()
  }
}

/** How many characters or bytes are written between two fsyncs. Syncing periodically keeps the final fsync short. */
const SYNC_EVERY = 32 * 1024 * 1024

/**
 * Writes a stream to a file, which appears only once it is complete and which only its owner can read. Pipes and
 * devices are written to directly. Throws DISK_FAILED; errors from `content` are rethrown unchanged.
 */
export async function writeStream(content: AsyncIterable<string | Uint8Array>, file: string): Promise<void> {
  // Only a regular file may be replaced: as root, an export to /dev/null would otherwise replace the device. If `stat`
  // fails, either the file does not exist yet or `open` will fail with a better error.
  const isFile = (await stat(file).catch(() => undefined))?.isFile() ?? true
  const path = isFile ? await realpath(file).catch(() => file) : file
  const temp = isFile ? `${path}.tmp` : path
  let failure: { readonly err: unknown } | undefined
  const source = async function* () {
    try {
      yield* content
    } catch (err) {
      failure = { err }
      throw err
    }
  }
  try {
    const target = await (isFile ? createPrivate(temp) : open(temp, 'w'))
    await pipeline(
      Readable.from(isFile ? synced(source(), target) : source()),
      target.createWriteStream({ flush: isFile }),
    )
    if (!isFile) return
    await rename(temp, path)
    await syncPath(dirname(path))
  } catch (err) {
    // Ignore a cleanup failure, so that the original error is reported. The next export overwrites a leftover temporary
    // file.
    if (isFile) await rm(temp, { force: true }).catch(() => undefined)
    throw failure === undefined ? diskFailed(file, err) : failure.err
  }
}

/** Replaces any file that a crash has left, because reusing it would keep its owner and mode. */
async function createPrivate(path: string): Promise<FileHandle> {
  await rm(path, { force: true })
  return open(path, 'wx', 0o600)
}

/** Passes the content through and fsyncs the file periodically. */
async function* synced<T extends string | Uint8Array>(
  content: AsyncIterable<T>,
  target: FileHandle,
): AsyncGenerator<T> {
  let syncing = Promise.resolve()
  let written = 0
  for await (const chunk of content) {
    yield chunk
    written += chunk.length
    if (written < SYNC_EVERY) continue
    written = 0
    await syncing
    syncing = target.datasync()
    // Avoids an unhandled rejection. The promise is awaited before the next fsync or at the end.
    syncing.catch(() => undefined)
  }
  await syncing
}
