import * as fs from 'node:fs'
import { mkdir, open, readdir, rename, unlink } from 'node:fs/promises'
import { promisify } from 'node:util'

export interface OpenFile {
  /** Fills `into` from `position`. Gives the number of bytes, which is less than asked for only at the end of the file. */
  read(into: Uint8Array, position: number): Promise<number>
  /**
   * Writes all of `data`. If the file was opened as `durable`, it is on disk then. After a failure the file may hold
   * anything.
   */
  write(data: Uint8Array, position: number): Promise<void>
  /** Resolves when everything that was written is on disk. After a failure the file may hold anything. */
  datasync(): Promise<void>
  size(): Promise<number>
  close(): Promise<void>
}

/** `create` makes a file, or empties it. `durable` opens an existing file, and each write to it waits for the disk. */
export type FileMode = 'read' | 'create' | 'durable'

/** The calls that the storage makes. A test can replace them by a disk that is slow, full or broken. */
export interface FileSystem {
  open(path: string, mode: FileMode): Promise<OpenFile>
  /** Names, sorted. */
  list(folder: string): Promise<readonly string[]>
  makeFolder(path: string): Promise<void>
  rename(from: string, to: string): Promise<void>
  remove(path: string): Promise<void>
  /** Resolves when it is on disk which files the folder has. */
  syncFolder(path: string): Promise<void>
}

/**
 * With O_DSYNC one call writes and waits for the disk, which takes three quarters of the time of two calls. On macOS
 * such a write only gets to the cache of the disk, and Windows does not have it. There a write is followed by a sync.
 */
const { O_RDWR, O_DSYNC } = fs.constants
const isDurableAtOnce = process.platform !== 'darwin' && O_DSYNC !== undefined
const flags = { read: 'r', create: 'w+', durable: isDurableAtOnce ? O_RDWR | O_DSYNC : O_RDWR } as const

// These take fewer turns of the event loop than FileHandle does, which matters when each small write waits for the
// disk.
const write = promisify(fs.write)
const read = promisify(fs.read)
const fdatasync = promisify(fs.fdatasync)
const fsync = promisify(fs.fsync)
const fstat = promisify(fs.fstat)
const openFd = promisify(fs.open)
const closeFd = promisify(fs.close)

class NodeFile implements OpenFile {
  readonly #fd: number
  readonly #syncsEachWrite: boolean

  constructor(fd: number, mode: FileMode) {
    this.#fd = fd
    this.#syncsEachWrite = mode === 'durable' && !isDurableAtOnce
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
  makeFolder: async (path) => void (await mkdir(path, { recursive: true })),
  rename,
  remove: unlink,
  syncFolder: async (path) => {
    const folder = await open(path, 'r')
    try {
      await fsync(folder.fd)
    } finally {
      await folder.close()
    }
  },
}
