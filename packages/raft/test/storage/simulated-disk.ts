import { dirname } from 'node:path'
import type { SeededRandom } from '@cluster/testkit'
import type { FileMode, FileSystem, OpenFile } from '../../src/storage/file-system.ts'

const SECTOR_BYTES = 512

/** A kind of sync that the disk only pretends to perform. Used to check that the tests notice a missing sync. */
export type Lie = 'datasync' | 'syncFolder' | 'syncFolder after a removal'

interface Inode {
  /** The content that readers see. */
  bytes: Buffer
  /** The content after a power failure that loses all of `unsynced`. */
  durable: Buffer
  unsynced: { readonly at: number; readonly data: Buffer }[]
}

type Names = Map<string, Inode>
type NameChange = (names: Names) => void

interface UnsyncedName {
  readonly folder: string
  readonly change: NameChange
  readonly isRemoval: boolean
}

/** The fault to inject into a call. */
export type Fault = 'power cut' | 'ENOSPC' | 'EIO' | undefined

class PowerCut extends Error {
  override readonly name = 'PowerCut'
}

/**
 * An in-memory disk that guarantees only what was synced. On a power failure, a random subset of the unsynced sectors
 * survives. Of the unsynced directory changes, either a prefix or a random subset survives.
 */
export class SimulatedDisk implements FileSystem {
  #names: Names = new Map()
  #durableNames: Names = new Map()
  #folders = new Set<string>()
  #unsyncedNames: UnsyncedName[] = []
  #isOff = false
  /** The number of mutating calls so far. */
  calls = 0
  /** Picks the fault for each mutating call. */
  fault: (call: number) => Fault = () => undefined
  /** The sync that this disk skips, if any. */
  lie: Lie | undefined
  /** Files that were opened and not closed. */
  openFiles = 0

  async open(path: string, mode: FileMode): Promise<OpenFile> {
    if (mode === 'create') {
      await this.#change()
      const inode: Inode = { bytes: Buffer.alloc(0), durable: Buffer.alloc(0), unsynced: [] }
      this.#rename(path, (names) => void names.set(path, inode))
      return this.#fileOf(inode)
    }
    this.#check()
    const inode = this.#names.get(path)
    if (!inode) throw Object.assign(new Error(`ENOENT: ${path}`), { code: 'ENOENT' })
    return this.#fileOf(inode, mode === 'durable')
  }

  async list(folder: string): Promise<readonly string[]> {
    this.#check()
    const prefix = `${folder}/`
    return [...this.#names.keys()]
      .filter((path) => path.startsWith(prefix))
      .map((path) => path.slice(prefix.length))
      .sort()
  }

  async makeFolder(path: string): Promise<void> {
    this.#check()
    this.#folders.add(path)
  }

  async rename(from: string, to: string): Promise<void> {
    await this.#change()
    const inode = this.#names.get(from)
    if (!inode) throw Object.assign(new Error(`ENOENT: ${from}`), { code: 'ENOENT' })
    this.#rename(to, (names) => {
      names.delete(from)
      names.set(to, inode)
    })
  }

  async remove(path: string): Promise<void> {
    await this.#change()
    this.#rename(path, (names) => void names.delete(path), true)
  }

  async syncFolder(folder: string): Promise<void> {
    await this.#change()
    const isRemoved = this.#unsyncedNames.findLast((one) => one.folder === folder)?.isRemoval
    if (this.lie === 'syncFolder' || (this.lie === 'syncFolder after a removal' && isRemoved)) return
    for (const { change } of this.#unsyncedNames.filter((one) => one.folder === folder)) change(this.#durableNames)
    this.#unsyncedNames = this.#unsyncedNames.filter((one) => one.folder !== folder)
  }

  /** Returns the disk as it is after a power failure. This instance becomes unusable. */
  restarted(random: SeededRandom): SimulatedDisk {
    this.#isOff = true
    const next = new SimulatedDisk()
    const names = new Map(this.#durableNames)
    for (const { change } of this.#arrived(random)) change(names)
    const survivors = new Map<Inode, Inode>()
    for (const [path, inode] of names) {
      const survivor = survivors.get(inode) ?? afterPowerCut(inode, random)
      survivors.set(inode, survivor)
      next.#names.set(path, survivor)
      next.#durableNames.set(path, survivor)
    }
    next.#folders = new Set(this.#folders)
    return next
  }

  /**
   * Picks the unsynced directory changes that survive a power failure. Many file systems persist such changes in order,
   * but none guarantees it.
   */
  #arrived(random: SeededRandom): readonly UnsyncedName[] {
    const unsynced = this.#unsyncedNames
    return random.chance(0.5)
      ? unsynced.slice(0, random.int(0, unsynced.length))
      : unsynced.filter(() => random.chance(0.5))
  }

  #fileOf(inode: Inode, isDurable = false): OpenFile {
    this.openFiles++
    const datasync = async () => {
      const written = inode.unsynced
      // After a failed sync, Linux marks the pages clean and never retries them.
      inode.unsynced = []
      await this.#change().catch((err) => {
        if (err instanceof PowerCut) inode.unsynced = written
        throw err
      })
      if (this.lie === 'datasync') inode.unsynced = written
      else for (const { at, data } of written) inode.durable = overwritten(inode.durable, data, at)
    }
    return {
      read: async (into, position) => {
        this.#check()
        return inode.bytes.copy(into, 0, position, position + into.length)
      },
      write: async (data, position) => {
        const copy = Buffer.from(data)
        inode.unsynced.push({ at: position, data: copy })
        await this.#change()
        inode.bytes = overwritten(inode.bytes, copy, position)
        if (isDurable) await datasync()
      },
      datasync,
      size: async () => {
        this.#check()
        return inode.bytes.length
      },
      close: async () => void this.openFiles--,
    }
  }

  #rename(path: string, change: NameChange, isRemoval = false): void {
    change(this.#names)
    this.#unsyncedNames.push({ folder: dirname(path), change, isRemoval })
  }

  async #change(): Promise<void> {
    this.#check()
    const fault = this.fault(++this.calls)
    if (fault === 'power cut') this.#isOff = true
    this.#check()
    if (fault) throw Object.assign(new Error(`${fault}: injected`), { code: fault })
  }

  #check(): void {
    if (this.#isOff) throw new PowerCut('the power is off')
  }
}

function overwritten(bytes: Buffer, data: Buffer, at: number): Buffer {
  const result = at + data.length > bytes.length ? Buffer.concat([bytes], at + data.length) : bytes
  data.copy(result, at)
  return result
}

function afterPowerCut({ durable, unsynced }: Inode, random: SeededRandom): Inode {
  let bytes: Buffer = Buffer.from(durable)
  const mode = random.pick(['none', 'all', 'some'] as const)
  for (const { at, data } of mode === 'none' ? [] : unsynced) {
    for (let from = 0; from < data.length;) {
      const to = Math.min(data.length, from + SECTOR_BYTES - ((at + from) % SECTOR_BYTES))
      if (mode === 'all' || random.chance(0.5)) bytes = overwritten(bytes, data.subarray(from, to), at + from)
      from = to
    }
  }
  return { bytes, durable: Buffer.from(bytes), unsynced: [] }
}
