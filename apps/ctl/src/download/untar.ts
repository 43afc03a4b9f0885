import { chmod, lstat, lutimes, mkdir, symlink, unlink, writeFile } from 'node:fs/promises'
import { Header } from 'tar'
import { escapeForTerminal } from '../format/escape.ts'
import { REPAIR_FIX, type Unreadable } from './unsaved.ts'

const RECORD = 512
/** Far more than any file system allows. */
const MAX_NAME_BYTES = 64 * 1024

/** Reads exact numbers of bytes from a stream. */
class Reader {
  readonly #chunks: AsyncIterator<Uint8Array>
  #rest: Uint8Array = new Uint8Array()

  constructor(chunks: AsyncIterator<Uint8Array>) {
    this.#chunks = chunks
  }

  async *stream(length: number): AsyncGenerator<Uint8Array> {
    for (let left = length; left > 0; ) {
      if (this.#rest.length === 0) {
        const next = await this.#chunks.next()
        if (next.done) throw new Error('the download was cut short')
        this.#rest = next.value
      }
      const part = this.#rest.subarray(0, left)
      this.#rest = this.#rest.subarray(part.length)
      left -= part.length
      yield part
    }
  }

  async bytes(length: number): Promise<Buffer> {
    return Buffer.concat(await Array.fromAsync(this.stream(length)))
  }

  async skipPadding(size: number): Promise<void> {
    await this.bytes((RECORD - (size % RECORD)) % RECORD)
  }
}

interface Entry {
  readonly header: Header
  /** Each character is one byte. */
  readonly path: string
  readonly target: Buffer
}

/** Reads the headers of the next entry, or returns undefined at the end marker. Long names are kept as bytes. */
async function nextEntry(reader: Reader): Promise<Entry | undefined> {
  const long = new Map<Header['type'], Buffer>()
  for (;;) {
    const header = new Header(await reader.bytes(RECORD))
    const { type, size = 0 } = header
    if (header.nullBlock) return undefined
    if (!header.cksumValid) throw new Error('the response is not a valid tar archive')
    if (type !== 'NextFileHasLongPath' && type !== 'NextFileHasLongLinkpath') {
      const path = (long.get('NextFileHasLongPath') ?? Buffer.from(header.path ?? '')).toString('latin1')
      return { header, path, target: long.get('NextFileHasLongLinkpath') ?? Buffer.from(header.linkpath ?? '') }
    }
    if (size > MAX_NAME_BYTES) throw new Error(`a name has ${size} bytes, which is too long`)
    long.set(type, (await reader.bytes(size)).subarray(0, -1))
    await reader.skipPadding(size)
  }
}

/**
 * Extracts a peer's tar archive, whose top entry becomes `destination`. Nothing can be written elsewhere: an entry is
 * only created directly in a directory that this call has made, and never over or through something that exists. The
 * extractor of the `tar` package is not used, because it decodes names as UTF-8 and replaces duplicates.
 * `onFile` is called before anything is written if the top entry is not a directory. `onUnreadable` is called for
 * each entry that the peer has marked with a hard link (docs/reference/apis.md#damaged-content).
 */
export async function untar(
  archive: AsyncIterable<Uint8Array>,
  destination: string,
  onFile: () => void,
  onUnreadable: (entry: Unreadable) => void,
): Promise<void> {
  const chunks = archive[Symbol.asyncIterator]()
  const reader = new Reader(chunks)
  try {
    const top = await nextEntry(reader)
    if (top === undefined) throw new Error('the archive is empty')
    if (top.header.type !== 'Directory') onFile()
    const pathOf = ({ path }: Entry) =>
      Buffer.concat([Buffer.from(destination), Buffer.from(path.slice(top.path.length), 'latin1')])
    // The archive is in depth-first order, so only the last entry and its ancestors are unfinished.
    const open = [top]
    const finishFrom = async (depth: number) => {
      for (const entry of open.splice(depth).reverse()) await finish(entry, pathOf(entry))
    }
    await create(reader, top, pathOf(top), true)
    for (let entry = await nextEntry(reader); entry !== undefined; entry = await nextEntry(reader)) {
      const { path } = entry
      const isMarker = entry.header.type === 'Link'
      const begun = isMarker ? open.findLast((each) => each.path === path) : undefined
      if (begun !== undefined) {
        const isPartial = begun.header.type === 'Directory'
        if (!isPartial && begun === top) throw new Error(`${escapeForTerminal(entry.target.toString())}. ${REPAIR_FIX}`)
        if (!isPartial) {
          // The peer has filled the file with zeros. Only a directory can be followed by other open entries.
          open.pop()
          await unlink(pathOf(begun))
        }
        onUnreadable(unreadableOf(entry, top, isPartial))
        continue
      }
      const slash = path.lastIndexOf('/')
      const parent = open.findLastIndex(
        (each) => each.header.type === 'Directory' && each.path === path.slice(0, slash),
      )
      if (slash < 0 || parent < 0 || /^\.{0,2}$/.test(path.slice(slash + 1)))
        throw new Error(`the name ${JSON.stringify(Buffer.from(path, 'latin1').toString())} is unsafe`)
      await finishFrom(parent + 1)
      if (isMarker) onUnreadable(unreadableOf(entry, top, false))
      else {
        await create(reader, entry, pathOf(entry), false)
        open.push(entry)
      }
    }
    await reader.bytes(RECORD)
    await finishFrom(0)
  } finally {
    await chunks.return?.()
  }
}

const unreadableOf = ({ path, target }: Entry, top: Entry, isPartial: boolean): Unreadable => ({
  path: Buffer.from(path.slice(top.path.length + 1), 'latin1').toString() || '.',
  why: target.toString(),
  isPartial,
})

/** Applies what has to wait until an entry has all its content: its time, and the owner's permissions on a directory. */
async function finish({ header }: Entry, path: Buffer): Promise<void> {
  const { type, mode = 0o700, mtime, ctime } = header
  // An entry with a ctime has no stored time: see `tarOf` in @cluster/exporter.
  if (mtime !== undefined && ctime === undefined) await lutimes(path, new Date(), mtime)
  const denied = ~mode & 0o700
  if (type === 'Directory' && denied !== 0) await chmod(path, (await lstat(path)).mode & 0o7777 & ~denied)
}

/** Creates an entry with its mode less the umask, so that other users never have more access than at the end. */
async function create(reader: Reader, { header, target }: Entry, path: Buffer, flush: boolean): Promise<void> {
  const { type, size = 0, mode = 0o644 } = header
  if (type === 'Directory') return void (await mkdir(path, { mode: (mode & 0o1777) | 0o700 }))
  if (type === 'SymbolicLink') return symlink(target, path)
  if (type !== 'File') throw new Error(`the archive has an entry of the unsupported type ${type}`)
  await writeFile(path, reader.stream(size), { flag: 'wx', mode: mode & 0o777, flush })
  await reader.skipPadding(size)
}
