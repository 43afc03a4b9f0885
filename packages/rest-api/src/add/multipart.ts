/** No library is used, because those that we tried lose content (docs/internals/decisions/0005-apis-as-fastify-plugins.md#multipart). */

import { ClusterError, decodeFileName } from '@cluster/interface'

/** Maximum total size of the headers of a part, in bytes. */
const MAX_PART_HEADER = 16 * 1024
/** Maximum bytes before the first part. */
const MAX_PREAMBLE = 64 * 1024

export interface Part {
  /** The headers of the part, with names in lower case. */
  readonly headers: ReadonlyMap<string, string>
  /** The content of the part. If the caller does not read all of it, the parser skips the rest. */
  readonly body: AsyncIterable<Uint8Array>
}

const malformed = (why: string) => new ClusterError('BAD_REQUEST', { why })
/** The error for a body that ends inside a part, with Go's message. */
const truncated = () => malformed('multipart: NextPart: EOF')

const NEWLINE = 0x0a
const RETURN = 0x0d
const DASH = 0x2d

/** A buffer that pulls chunks from a stream on demand. */
class ByteReader {
  #bytes: Buffer = Buffer.alloc(0)
  readonly #chunks: AsyncIterator<Uint8Array>

  constructor(stream: AsyncIterable<Uint8Array>) {
    this.#chunks = stream[Symbol.asyncIterator]()
  }

  get bytes(): Buffer {
    return this.#bytes
  }

  skip(count: number): void {
    this.#bytes = this.#bytes.subarray(count)
  }

  /** Reads the next chunk. Returns false at the end of the stream. */
  async more(): Promise<boolean> {
    const { done, value } = await this.#chunks.next()
    if (done) return false
    const chunk = Buffer.from(value.buffer, value.byteOffset, value.length)
    this.#bytes = this.#bytes.length === 0 ? chunk : Buffer.concat([this.#bytes, chunk])
    return true
  }

  /** Reads a line, without its line break. Returns undefined at the end of the stream. Throws if it exceeds `limit`. */
  async line(limit: number): Promise<string | undefined> {
    for (;;) {
      const end = this.#bytes.indexOf(NEWLINE)
      if (end > limit || (end < 0 && this.#bytes.length > limit)) throw malformed('multipart: line too long')
      if (end >= 0) {
        const text = decodeFileName(this.#bytes.subarray(0, this.#bytes[end - 1] === RETURN ? end - 1 : end))
        this.skip(end + 1)
        return text
      }
      if (!(await this.more())) return undefined
    }
  }
}

/** The content of one part. Reading consumes the line break before the next boundary, but not the boundary itself. */
class PartBody {
  readonly #reader: ByteReader
  /** The bytes that end a part: CRLF, followed by `#marker` (two dashes and the boundary). */
  readonly #delimiter: Buffer
  /** The longest bytes that may be either a delimiter or content. */
  readonly #undecided: Buffer
  readonly #marker: Buffer
  #started = false
  #ended = false

  constructor(reader: ByteReader, marker: Buffer) {
    this.#reader = reader
    this.#marker = marker
    this.#delimiter = Buffer.concat([Buffer.from('\r\n'), marker])
    this.#undecided = Buffer.concat([this.#delimiter, Buffer.of(DASH)])
  }

  async *read(): AsyncIterable<Uint8Array> {
    while (!this.#ended) {
      const bytes = await this.#next()
      if (bytes.length > 0) yield bytes
    }
  }

  /** Returns the next bytes, or an empty buffer if more input is needed or the part has ended. */
  async #next(): Promise<Buffer> {
    const reader = this.#reader
    if (!this.#started) {
      this.#started = true
      while (reader.bytes.length < this.#marker.length + 2 && (await reader.more()));
      // In an empty part, the delimiter follows directly after the headers, without another line break.
      if (isDelimiter(reader.bytes, 0, this.#marker)) return this.#end(0, 0)
    }
    const { bytes } = reader
    const at = this.#find(bytes)
    if (at >= 0) return this.#end(at, 2)
    const safe = bytes.length - this.#partialDelimiterLength(bytes)
    reader.skip(safe)
    if (safe === 0 && !(await reader.more())) throw truncated()
    return bytes.subarray(0, safe)
  }

  #end(at: number, lineEnd: number): Buffer {
    const { bytes } = this.#reader
    this.#reader.skip(at + lineEnd)
    this.#ended = true
    return bytes.subarray(0, at)
  }

  #find(bytes: Buffer): number {
    for (let at = bytes.indexOf(this.#delimiter); at >= 0; at = bytes.indexOf(this.#delimiter, at + 1)) {
      if (isDelimiter(bytes, at, this.#delimiter)) return at
    }
    return -1
  }

  /**
   * Returns the number of bytes at the end of the buffer that could be the start of a delimiter, which is usually 0.
   * Those bytes are held back until the next chunk arrives.
   */
  #partialDelimiterLength(bytes: Buffer): number {
    let at = bytes.indexOf(RETURN, Math.max(0, bytes.length - this.#undecided.length))
    for (; at >= 0; at = bytes.indexOf(RETURN, at + 1)) {
      const tail = bytes.subarray(at)
      if (this.#undecided.subarray(0, tail.length).equals(tail)) return tail.length
    }
    return 0
  }
}

/** A boundary must be followed by whitespace, or by the two dashes that mark the final boundary. */
const isDelimiter = (bytes: Buffer, at: number, delimiter: Buffer): boolean => {
  const end = at + delimiter.length
  const next = bytes[end]
  return (
    bytes.subarray(at, end).equals(delimiter) &&
    (next === RETURN ||
      next === NEWLINE ||
      next === 0x20 ||
      next === 0x09 ||
      (next === DASH && bytes[end + 1] === DASH))
  )
}

const readHeaders = async (reader: ByteReader): Promise<ReadonlyMap<string, string>> => {
  const headers = new Map<string, string>()
  let left = MAX_PART_HEADER
  for (;;) {
    const line = await reader.line(left)
    if (line === undefined) throw truncated()
    if (line === '') return headers
    left -= line.length
    const colon = line.indexOf(':')
    if (colon <= 0) throw malformed(`malformed MIME header line: ${line.slice(0, 100)}`)
    const name = line.slice(0, colon).toLowerCase()
    if (!headers.has(name)) headers.set(name, line.slice(colon + 1).trim())
  }
}

/** Skips the preamble. Returns false if the body has no parts. */
const findFirst = async (reader: ByteReader, marker: string): Promise<boolean> => {
  let left = MAX_PREAMBLE
  for (;;) {
    const line = await reader.line(left)
    // The last boundary may lack a line break, so at the end of the stream the remaining bytes count as a line.
    const text = line ?? reader.bytes.toString('latin1')
    if (text.trimEnd() === `${marker}--`) return false
    if (line === undefined) throw truncated()
    if (line.trimEnd() === marker) return true
    left -= line.length + 1
    if (left <= 0) throw malformed('multipart: no boundary found')
  }
}

/**
 * Yields the parts of a multipart body as they arrive (RFC 2046, section 5.1). A part must be read before the next one
 * is requested. Throws BAD_REQUEST if the body is malformed or truncated.
 */
export async function* parseMultipart(stream: AsyncIterable<Uint8Array>, boundary: string): AsyncIterable<Part> {
  const reader = new ByteReader(stream)
  const marker = Buffer.from(`--${boundary}`)
  if (!(await findFirst(reader, `--${boundary}`))) return
  for (;;) {
    const headers = await readHeaders(reader)
    const body = new PartBody(reader, marker)
    yield { headers, body: body.read() }
    for await (const _ of body.read());
    reader.skip(marker.length)
    while (reader.bytes.length < 2 && (await reader.more()));
    if (reader.bytes[0] === DASH && reader.bytes[1] === DASH) return
    if ((await reader.line(MAX_PART_HEADER)) === undefined) throw truncated()
  }
}
