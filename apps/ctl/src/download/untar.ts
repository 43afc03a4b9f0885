import { mkdir, symlink, writeFile } from 'node:fs/promises'
import { Header } from 'tar'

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
 * `onFile` is called before anything is written if the top entry is not a directory.
 */
export async function untar(
  archive: AsyncIterable<Uint8Array>,
  destination: string,
  onFile: () => void,
): Promise<void> {
  const chunks = archive[Symbol.asyncIterator]()
  const reader = new Reader(chunks)
  try {
    const top = await nextEntry(reader)
    if (top === undefined) throw new Error('the archive is empty')
    if (top.header.type !== 'Directory') onFile()
    await create(reader, top, Buffer.from(destination), true)
    // The archive is in depth-first order, so only the ancestors of the last entry can get more entries.
    const parents = top.header.type === 'Directory' ? [top.path] : []
    for (let entry = await nextEntry(reader); entry !== undefined; entry = await nextEntry(reader)) {
      const { path, header } = entry
      const slash = path.lastIndexOf('/')
      parents.length = parents.lastIndexOf(path.slice(0, slash)) + 1
      if (slash < 0 || parents.length === 0 || /^\.{0,2}$/.test(path.slice(slash + 1)))
        throw new Error(`the name ${JSON.stringify(Buffer.from(path, 'latin1').toString())} is unsafe`)
      const below = Buffer.from(path.slice(top.path.length), 'latin1')
      await create(reader, entry, Buffer.concat([Buffer.from(destination), below]), false)
      if (header.type === 'Directory') parents.push(path)
    }
    await reader.bytes(RECORD)
  } finally {
    await chunks.return?.()
  }
}

async function create(reader: Reader, { header, target }: Entry, path: Buffer, flush: boolean): Promise<void> {
  const { type, size = 0, mode = 0o644 } = header
  if (type === 'Directory') return void (await mkdir(path, { mode: (mode & 0o777) | 0o700 }))
  if (type === 'SymbolicLink') return symlink(target, path)
  if (type !== 'File') throw new Error(`the archive has an entry of the unsupported type ${type}`)
  await writeFile(path, reader.stream(size), { flag: 'wx', mode: mode & 0o777, flush })
  await reader.skipPadding(size)
}
