import * as fs from 'node:fs'
import { readdir, rename, unlink } from 'node:fs/promises'
import { promisify } from 'node:util'
import { makeFolder, measureDisk, syncPath } from '@cluster/runtime/files'

export interface OpenFile {
  /** Fills `into` from `position`. Returns the number of bytes read, which is short only at the end of the file. */
  read(into: Uint8Array, position: number): Promise<number>
  /**
   * Writes all of `data`, durably if the file was opened as `durable`. After a failure, the file's content is
   * undefined.
   */
  write(data: Uint8Array, position: number): Promise<void>
  /** Resolves when all writes are durable. After a failure, the file's content is undefined. */
  datasync(): Promise<void>
  size(): Promise<number>
  close(): Promise<void>
}

/** `create` creates or truncates a file. `durable` opens an existing file for synchronous writes. */
export type FileMode = 'read' | 'create' | 'durable'

/** The file operations that the storage uses. Tests substitute a slow, full or failing disk. */
export interface FileSystem {
  open(path: string, mode: FileMode): Promise<OpenFile>
  /** The sorted names of the directory's entries. */
  list(folder: string): Promise<readonly string[]>
  makeFolder(path: string): Promise<void>
  rename(from: string, to: string): Promise<void>
  remove(path: string): Promise<void>
  /** Fsyncs the directory, making created, renamed and removed entries durable. */
  syncFolder(path: string): Promise<void>
  /** The free bytes on the disk of a directory. */
  freeBytes?(path: string): Promise<number>
}

/**
 * Durable writes use O_DSYNC where possible, because that takes 25% less time than a write followed by a sync. On macOS
 * an O_DSYNC write only reaches the drive's cache, and Windows lacks the flag. On those two systems, each write is
 * therefore followed by a sync.
 */
const { O_RDWR, O_DSYNC } = fs.constants
const usesDsync = process.platform !== 'darwin' && O_DSYNC !== undefined
const flags = { read: 'r', create: 'w+', durable: usesDsync ? O_RDWR | O_DSYNC : O_RDWR } as const

// Use the callback API of `fs`: it needs fewer event-loop iterations than FileHandle, which matters for small durable
// writes.
const write = promisify(fs.write)
const read = promisify(fs.read)
const fdatasync = promisify(fs.fdatasync)
const fstat = promisify(fs.fstat)
const openFd = promisify(fs.open)
const closeFd = promisify(fs.close)

class NodeFile implements OpenFile {
  readonly #fd: number
  readonly #syncsEachWrite: boolean

  constructor(fd: number, mode: FileMode) {
    this.#fd = fd
    this.#syncsEachWrite = mode === 'durable' && !usesDsync
  }

  async read(into: Uint8Array, position: number): Promise<number> {
    let done = 0
    while (done < into.length) {
      const { bytesRead } = await read(this.#fd, into, done, into.length - done, position + done)
      if (bytesRead === 0) break
      done += bytesRead
    }
    return done
  }

  async write(data: Uint8Array, position: number): Promise<void> {
    let done = 0
    while (done < data.length) {
      const { bytesWritten } = await write(this.#fd, data, done, data.length - done, position + done)
      done += bytesWritten
    }
    if (this.#syncsEachWrite) await this.datasync()
  }

  datasync(): Promise<void> {
    return fdatasync(this.#fd)
  }

  async size(): Promise<number> {
    return (await fstat(this.#fd)).size
  }

  close(): Promise<void> {
    return closeFd(this.#fd)
  }
}

export const nodeFileSystem: FileSystem = {
  open: async (path, mode) => new NodeFile(await openFd(path, flags[mode]), mode),
  list: async (folder) => (await readdir(folder)).sort(),
  makeFolder: (path) => makeFolder(path, 0o777),
  rename,
  remove: unlink,
  freeBytes: async (path) => (await measureDisk(path)).free,
  syncFolder: syncPath,
}
