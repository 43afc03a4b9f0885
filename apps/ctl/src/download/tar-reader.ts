import { Header } from 'tar'

export const RECORD = 512
/** Far more than any file system allows, so a name that is cut to this length is still refused. */
const MAX_NAME_BYTES = 64 * 1024

export const paddingOf = (size: number): number => (RECORD - (size % RECORD)) % RECORD

/** Reads exact numbers of bytes from a stream. */
export class Reader {
  readonly #chunks: AsyncIterator<Uint8Array>
  #rest: Uint8Array = new Uint8Array()

  constructor(chunks: AsyncIterator<Uint8Array>) {
    this.#chunks = chunks
  }

  async *stream(length: number): AsyncGenerator<Uint8Array> {
    for (let left = length; left > 0;) {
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

  async skip(length: number): Promise<void> {
    for await (const _ of this.stream(length));
  }
}

export interface Entry {
  readonly header: Header
  /** Each character is one byte. */
  readonly path: string
  readonly target: Buffer
}

/** Reads the headers of the next entry, or returns undefined at the end marker. Long names are kept as bytes. */
export async function nextEntry(reader: Reader): Promise<Entry | undefined> {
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
    const kept = Math.min(size, MAX_NAME_BYTES)
    long.set(type, (await reader.bytes(kept)).subarray(0, -1))
    await reader.skip(size - kept + paddingOf(size))
  }
}
