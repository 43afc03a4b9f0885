import { existsSync, fstatSync, statSync } from 'node:fs'
import { type FileHandle, open, readdir, rename, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { ClusterError, type Logger } from '@cluster/interface'
import { Semaphore } from '@cluster/runtime'
import { allocateBuffer } from '@cluster/runtime/buffers'
import { makeFolder, syncPath } from '@cluster/runtime/files'
import { lru } from '@cluster/runtime/lru'
import {
  type Extent,
  endOf,
  firstHeaderOf,
  headerBytesOf,
  headerOf,
  listRecords,
  type PackRecord,
} from './pack-format.ts'
import { MIB } from './space.ts'
import type { StoredBlock } from './stored-block.ts'
import { codeOf, writeFailureOf } from './write-failure.ts'

/** A pack is full at either limit. The second one bounds the memory for a list of its records. */
const PACK_BYTES = 64 * MIB
const PACK_RECORDS = 65_536
const MAX_READERS = 32
/** More reads at a time would keep more files open, and make the peer's other disk work queue behind them. */
const MAX_READS = 16
/** Reading this many bytes between two blocks is cheaper than another read. */
const MAX_GAP_BYTES = 4_096
/** After these errors, the bytes are lost. Others, such as EMFILE, say nothing about them. */
const LOST: ReadonlySet<unknown> = new Set(['ENOENT', 'EIO', 'EBADMSG'])
const PACK_NAME = /^\d{8,}\.pack$/
const SET_ASIDE_NAME = /^\d{8,}\.pack\.unreadable/

interface Active {
  readonly pack: number
  readonly file: FileHandle
  length: number
  syncedLength: number
  records: number
  /** The last append. */
  writing?: Promise<void>
}

interface Span extends Extent {
  length: number
  readonly parts: Extent[]
}

/**
 * The pack files. Only the active pack grows. Once it is sealed, a pack can only shrink, so an extent never comes to
 * hold other data. Reads may run at any time. The caller runs one write at a time, except that an `append` may overlap
 * with `sync` and `abandon`. Writes throw IPFS_NO_SPACE, IPFS_READ_ONLY or DISK_FAILED.
 */
export class Packs {
  readonly #folder: string
  readonly #log: Logger
  readonly #packBytes: number
  /** The packs that have had a read error, or have no valid record. They may hold blocks that the index lacks. */
  readonly #unreadable = new Set<number>()
  readonly #readers = lru<Promise<FileHandle>, number>(MAX_READERS, { onEvict: (reader) => void closeReader(reader) })
  readonly #reads = new Semaphore(MAX_READS)
  #isClosed = false
  #active: Active | undefined
  #lastPack = 0

  constructor(folder: string, log: Logger, packBytes = PACK_BYTES) {
    this.#log = log
    this.#folder = folder
    this.#packBytes = packBytes
  }

  /** Returns the size of each file. New packs get higher numbers than these and than those in `known`. */
  async load(known: Iterable<number>): Promise<Map<number, number>> {
    await this.#onDisk(() => makeFolder(this.#folder))
    const sizes = new Map<number, number>()
    const all = await readdir(this.#folder)
    const names = all.filter((name) => PACK_NAME.test(name)).sort()
    for (let i = 0; i < names.length; i += MAX_READERS) {
      const some = names.slice(i, i + MAX_READERS).map((name) => Number.parseInt(name, 10))
      const found = await Promise.all(some.map(async (pack) => [pack, (await stat(this.#pathOf(pack))).size] as const))
      for (const [pack, size] of found) sizes.set(pack, size)
    }
    // A pack is only valid under its own number, which stays free so that the operator can put the pack back.
    const setAside = all.filter((name) => SET_ASIDE_NAME.test(name)).map((name) => Number.parseInt(name, 10))
    for (const pack of [...known, ...sizes.keys(), ...setAside]) this.#lastPack = Math.max(this.#lastPack, pack)
    return sizes
  }

  get active(): number | undefined {
    return this.#active?.pack
  }

  isUnreadable(pack: number): boolean {
    return this.#unreadable.has(pack)
  }

  /** Returns 0 if the file is missing or inaccessible. It is synchronous, since the thread pool would cost several times more. */
  fileSize(pack: number): number {
    try {
      return statSync(this.#pathOf(pack)).size
    } catch {
      return 0
    }
  }

  /** Also true of a pack that something has deleted or truncated. An append would be lost, or fill the gap with zeros. */
  get isFull(): boolean {
    const active = this.#active
    if (active === undefined) return false
    const isLost = isTruncated(active) || isDeleted(active.file, this.#pathOf(active.pack))
    return active.length >= this.#packBytes || active.records >= PACK_RECORDS || isLost
  }

  /** Appends all blocks or none, with one system call. They can be read at once, but are not durable before `sync`. */
  append<Block extends StoredBlock>(blocks: readonly Block[]): Promise<(readonly [Block, Extent])[]> {
    return this.#onDisk(async () => {
      this.#active ??= await this.#create()
      const active = this.#active
      const buffers: Uint8Array[] = []
      let end = active.length
      const placed = blocks.map((block) => {
        const { key, data } = block
        const record = { key, pack: active.pack, offset: end + headerBytesOf(key), length: data.length }
        buffers.push(headerOf(record), data)
        end = endOf(record)
        return [block, record] as const
      })
      active.writing = writeAll(active.file, buffers, active.length, end).catch(async (err: unknown) => {
        // This only returns the space. If it fails, the next append overwrites the rest, or the next start cuts it off.
        await cutTo(active.file, active.length).catch(() => {})
        throw err
      })
      await active.writing
      active.length = end
      active.records += blocks.length
      return placed
    })
  }

  /** Makes the first `length` bytes of the active pack durable. If this throws, call `abandon`. */
  sync(length: number): Promise<void> {
    return this.#onDisk(async () => {
      const active = this.#active
      if (active === undefined) throw new ClusterError('STOPPED', {})
      await active.file.datasync()
      if (isDeleted(active.file, this.#pathOf(active.pack)))
        throw new Error(`${this.#pathOf(active.pack)} has been deleted or replaced`)
      if (isTruncated(active)) throw new Error(`${this.#pathOf(active.pack)} has been truncated`)
      if (active.syncedLength === 0) await this.#syncFolders()
      active.syncedLength = length
    })
  }

  /**
   * Ends the active pack at once, and cuts off all that is not durable, including a running append. After a failed
   * fsync, the kernel may have dropped any of it, and a second fsync would succeed all the same.
   */
  async abandon(): Promise<void> {
    const active = this.#active
    this.#active = undefined
    if (active === undefined) return
    // The caller reports the loss. If the file stays longer, the next start verifies the rest.
    await Promise.allSettled([active.writing])
    await cutTo(active.file, active.syncedLength).catch(() => {})
    await active.file.close().catch(() => {})
  }

  /** Makes a pack durable that an earlier process may have left in the page cache. */
  syncOld(pack: number): Promise<void> {
    return this.#onDisk(async () => {
      await using file = await open(this.#pathOf(pack), 'r+')
      await file.datasync()
      await this.#syncFolders()
    })
  }

  /** Ends the active pack. Call `sync` first. */
  async seal(): Promise<void> {
    const active = this.#active
    this.#active = undefined
    // Only `sync` decides what is durable.
    await active?.file.close().catch(() => {})
  }

  /**
   * Shortens a sealed pack, or deletes it if `length` is 0. What could not be read is never destroyed: such a pack
   * keeps its length, and is set aside instead of being deleted.
   */
  shrink(pack: number, length: number): Promise<void> {
    return this.#onDisk(async () => {
      if (length === 0) {
        // An open file would keep its space.
        await this.#closeReader(pack)
        return await (this.#unreadable.has(pack) ? this.#setAside(pack) : rm(this.#pathOf(pack), { force: true }))
      }
      if (this.#unreadable.has(pack)) return
      await using file = await open(this.#pathOf(pack), 'r+')
      await cutTo(file, length)
    })
  }

  async #setAside(pack: number): Promise<void> {
    const path = this.#pathOf(pack)
    if (!existsSync(path)) return void this.#unreadable.delete(pack)
    let file = `${path}.unreadable`
    for (let n = 1; existsSync(file); n++) file = `${path}.unreadable.${n}`
    await rename(path, file)
    this.#log.error(
      'set aside a pack that cannot be read: it is damaged, or was written under another number. Check the disk, and delete the file if no content is missing',
      { file },
    )
  }

  /** Returns fewer bytes than asked for if the file is too short, missing or unreadable. The caller owns them. */
  readonly read = async ({ pack, offset, length }: Extent): Promise<Buffer> => {
    if (!this.#reads.tryAcquire()) await this.#reads.acquire()
    try {
      if (this.#isClosed) throw new ClusterError('STOPPED', {})
      const buffer = allocateBuffer(length)
      const read = (file: FileHandle) => file.read(buffer, 0, length, offset)
      const reopen = () => this.#closeReader(pack).then(() => this.#readerOf(pack).then(read))
      const { bytesRead } = await this.#readerOf(pack).then((file) =>
        isDeleted(file, this.#pathOf(pack)) ? reopen() : read(file),
      )
      return bytesRead === length ? buffer : buffer.subarray(0, bytesRead)
    } catch (err) {
      await this.#closeReader(pack)
      if (!LOST.has(codeOf(err))) throw err
      if (codeOf(err) !== 'ENOENT') this.#unreadable.add(pack)
      return Buffer.alloc(0)
    } finally {
      this.#reads.release()
    }
  }

  /** Like `read` for each extent. Neighbors share one read, and get views of its buffer. */
  async readAll(extents: readonly Extent[]): Promise<ReadonlyMap<Extent, Buffer>> {
    const read = new Map<Extent, Buffer>()
    const readSpan = async (span: Span): Promise<void> => {
      const bytes = await this.read(span)
      // One bad sector fails the whole read, but must not take the other blocks with it.
      const isPartial = bytes.length < span.length && span.parts.length > 1
      for (const part of span.parts) {
        const from = part.offset - span.offset
        read.set(part, isPartial ? await this.read(part) : bytes.subarray(from, from + part.length))
      }
    }
    await Promise.all(spansOf(extents).map(readSpan))
    return read
  }

  /** `mayBeTorn`: the index does not know this part as durable. */
  async records(
    pack: number,
    from: number,
    to: number,
    { mayBeTorn = false } = {},
  ): Promise<{ records: PackRecord[]; isWhole: boolean }> {
    const listed = await listRecords(this.read, { pack, offset: from, length: to - from })
    const hasNoRecord = from === 0 && to > 0 && listed.records.length === 0
    const header = hasNoRecord ? await firstHeaderOf(this.read, pack) : 'valid'
    if (header === 'invalid' || (header === 'unwritten' && !mayBeTorn)) this.#unreadable.add(pack)
    return listed
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.seal()
    await Promise.all([...this.#readers.keys()].map((pack) => this.#closeReader(pack)))
  }

  #readerOf(pack: number): Promise<FileHandle> {
    const reader = this.#readers.get(pack) ?? open(this.#pathOf(pack), 'r')
    this.#readers.set(pack, reader)
    return reader
  }

  async #closeReader(pack: number): Promise<void> {
    const reader = this.#readers.get(pack)
    this.#readers.delete(pack)
    await closeReader(reader)
  }

  async #create(): Promise<Active> {
    const pack = ++this.#lastPack
    return { pack, file: await open(this.#pathOf(pack), 'wx'), length: 0, syncedLength: 0, records: 0 }
  }

  /** The directory of the packs may be as new as the pack. */
  async #syncFolders(): Promise<void> {
    await Promise.all([syncPath(this.#folder), syncPath(join(this.#folder, '..'))])
  }

  #pathOf(pack: number): string {
    return join(this.#folder, `${String(pack).padStart(8, '0')}.pack`)
  }

  async #onDisk<T>(write: () => Promise<T>): Promise<T> {
    try {
      return await write()
    } catch (cause) {
      throw writeFailureOf(this.#folder, cause)
    }
  }
}

function spansOf(extents: readonly Extent[]): Span[] {
  const spans: Span[] = []
  for (const part of extents.toSorted((a, b) => a.pack - b.pack || a.offset - b.offset)) {
    const { pack, offset, length } = part
    const last = spans.at(-1)
    if (last?.pack === pack && offset <= endOf(last) + MAX_GAP_BYTES) {
      last.length = Math.max(last.length, endOf(part) - last.offset)
      last.parts.push(part)
    } else spans.push({ pack, offset, length, parts: [part] })
  }
  return spans
}

/** An open file outlasts its name, but its blocks would be gone after a restart. */
function isDeleted(file: FileHandle, path: string): boolean {
  const { nlink, ino } = fstatSync(file.fd)
  // Some network file systems do not count links.
  return nlink === 0 && statSync(path, { throwIfNoEntry: false })?.ino !== ino
}

const isTruncated = ({ file, length }: Active): boolean => fstatSync(file.fd).size < length

/** Unlike `truncate`, this never extends the file. */
async function cutTo(file: FileHandle, length: number): Promise<void> {
  if (fstatSync(file.fd).size > length) await file.truncate(length)
}

async function writeAll(file: FileHandle, buffers: Uint8Array[], start: number, end: number): Promise<void> {
  let at = start + (await file.writev(buffers, start)).bytesWritten
  if (at === end) return
  // A partial write reports no error. Writing the rest does.
  const all = Buffer.concat(buffers)
  while (at < end) at += (await file.write(all, at - start, end - at, at)).bytesWritten
}

/** Closes a pack's file. The reads that already wait for the file start first, and `close` waits for them. */
const closeReader = (reader: Promise<FileHandle> | undefined) => reader?.then((file) => file.close()).catch(() => {})
