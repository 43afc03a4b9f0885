import { randomBytes } from 'node:crypto'
import { appendFile, readdir, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { ClusterError, isClusterError } from '@cluster/interface'
import { measureDisk } from '@cluster/runtime/files'
import { Turns } from './turns.ts'
import { writeFailureOf } from './write-failure.ts'

export const MIB = 2 ** 20
/** The most that LevelDB writes in a compaction before it deletes the inputs, with its log. */
export const COMPACTION_BYTES = 32 * MIB

export const freeBytesIn = async (folder: string): Promise<number> => (await measureDisk(folder)).free

/** The free space that LevelDB needs to open: it flushes its logs to tables, and writes a few small files. */
export const bytesToOpen = async (folder: string): Promise<number> => {
  const logs = (await readdir(folder)).filter((name) => name.endsWith('.log'))
  const sizes = await Promise.all(logs.map((name) => sizeOf(join(folder, name))))
  return sizes.reduce((sum, size) => sum + size, MIB)
}

const sizeOf = async (file: string): Promise<number> => (await stat(file).catch(() => ({ size: 0 }))).size

/**
 * The repository's own ballast. Freeing space takes space, for the index and for the blocks that are moved out of a
 * pack. So this file is deleted for that on a full disk, and no new block is stored until it is back.
 */
export class Ballast {
  readonly #folder: string
  readonly #file: string
  /** A put must not take the space back before the write for which it was released. */
  readonly #turns = new Turns()
  #size = 0

  private constructor(folder: string) {
    this.#folder = folder
    this.#file = join(folder, 'ballast')
  }

  /** Releases the ballast if LevelDB needs the space to open. */
  static async open(folder: string): Promise<Ballast> {
    const ballast = new Ballast(folder)
    ballast.#size = await sizeOf(ballast.#file)
    if (ballast.#size > 0 && (await freeBytesIn(folder)) < (await bytesToOpen(folder))) await ballast.release()
    return ballast
  }

  /** Grows the file to the size that `storedBytes` of blocks need. Throws IPFS_NO_SPACE. */
  restore(storedBytes: number): Promise<void> {
    return this.#turns.run(() => this.#grow(storedBytes))
  }

  async #grow(storedBytes: number): Promise<void> {
    const missing = Math.min(Math.floor(storedBytes / 8 / MIB) * MIB + 2 * MIB, COMPACTION_BYTES) - this.#size
    if (missing <= 0) return
    const free = await freeBytesIn(this.#folder)
    if (free < missing + MIB) {
      const why = `the disk is full: ${free} bytes are free, but garbage collection needs ${missing + MIB}`
      throw new ClusterError('IPFS_NO_SPACE', { cid: '', why })
    }
    try {
      // Zeros would take no space on a file system that compresses.
      for (let left = missing; left > 0; left -= MIB) await appendFile(this.#file, randomBytes(Math.min(left, MIB)))
    } catch (cause) {
      throw writeFailureOf(this.#folder, cause)
    } finally {
      this.#size = await sizeOf(this.#file)
    }
  }

  async release(): Promise<void> {
    await rm(this.#file, { force: true }).catch((cause: unknown) => {
      throw writeFailureOf(this.#folder, cause)
    })
    this.#size = 0
  }

  /** Runs a step of a larger task that frees space. */
  async makeRoomFor<T>(write: () => Promise<T>): Promise<T> {
    // A failed write makes LevelDB reopen, which ends its iterators. So do not wait for the failure.
    if (this.#size > 0 && (await freeBytesIn(this.#folder)) < this.#size) await this.release()
    return await this.retryWithRoom(write)
  }

  /** Runs a write. If it finds the disk full, it runs again without the ballast. */
  async retryWithRoom<T>(write: () => Promise<T>): Promise<T> {
    try {
      return await write()
    } catch (err) {
      if (this.#size === 0 || !isClusterError(err, 'IPFS_NO_SPACE')) throw err
      return await this.#turns.run(() => this.release().then(write))
    }
  }
}
