import { addAbortListener } from 'node:events'
import type { IncomingHttpHeaders, ServerResponse } from 'node:http'
import type { ByteRange, Clock, Logger } from '@cluster/interface'
import type { FastifyReply } from 'fastify'
import { parse as parseRange } from 'range-parser'
import { resetConnection } from '../http/list-format.ts'
import { hijackReply } from '../http/raw-response.ts'
import { yieldFairly } from '../http/request-scheduler.ts'
import { writable } from '../http/stream.ts'

/** One representation of the content at a path. */
export interface Download {
  readonly name: string
  readonly type: string
  readonly etag: string
  /** The exact length, if it is known in advance. Only then are ranges served. */
  readonly size?: number
  /** Approximates the length of an archive. */
  readonly dagSize?: bigint | undefined
  read(range?: ByteRange): AsyncIterable<Uint8Array>
}

/** The bit that `range-parser` sets in its code for a syntax error. */
const MALFORMED = 1

/**
 * Headers that force browsers to download a file. IPFS content may be HTML, which must never run in the API's origin.
 */
export const DOWNLOAD_HEADERS = {
  'Content-Security-Policy': "sandbox; default-src 'none'",
  'X-Content-Type-Options': 'nosniff',
}

/** Percent-encodes a file name for RFC 8187, which requires escaping more characters than `encodeURIComponent` does. */
export const encodeParameter = (name: string): string =>
  encodeURIComponent(name.toWellFormed()).replace(/['()*]/g, (char) => `%${char.charCodeAt(0).toString(16)}`)

const isCached = (etag: string, tags = ''): boolean =>
  tags.split(',').some((tag) => ['*', etag.replace('W/', '')].includes(tag.trim().replace('W/', '')))

interface Selection {
  readonly status: 200 | 206 | 304 | 416
  readonly headers: Readonly<Record<string, string>>
  readonly range?: ByteRange
}

/**
 * Applies the conditional and range headers. `description` has the headers that only a response with content has. As RFC
 * 9110 allows, a malformed range is ignored, and so are multiple ranges, unless `servesFirstRange` is set.
 */
export function selectRange(
  { size, etag }: Pick<Download, 'size' | 'etag'>,
  request: IncomingHttpHeaders,
  description: Readonly<Record<string, string>>,
  { servesFirstRange = false } = {},
): Selection {
  if (isCached(etag, request['if-none-match'])) return { status: 304, headers: {} }
  const described = { ...description, 'Accept-Ranges': size === undefined ? 'none' : 'bytes' }
  if (size === undefined) return { status: 200, headers: described }
  const whole = { status: 200, headers: { ...described, 'Content-Length': String(size) } } as const
  if (request.range === undefined || (request['if-range'] ?? etag) !== etag) return whole
  const { type, code, ranges } = parseRange(size, request.range)
  if (type !== 'bytes' || code & MALFORMED || (ranges.length > 1 && !servesFirstRange)) return whole
  const [first] = ranges
  if (first === undefined)
    return code === 0 ? whole : { status: 416, headers: { 'Content-Range': `bytes */${size}`, 'Content-Length': '0' } }
  const range = { start: first.start, end: first.end + 1 }
  const headers = {
    ...described,
    'Content-Range': `bytes ${first.start}-${first.end}/${size}`,
    'Content-Length': String(range.end - range.start),
  }
  return { status: 206, headers, range }
}

/**
 * Delays the last byte of each chunk, so that an archive that is cut short does not end between two blocks. A CAR has no
 * end marker: it would be valid for a reader that cannot see the broken connection, such as the next command in a pipe.
 */
async function* withoutBoundaries(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  let held: Uint8Array = new Uint8Array()
  for await (const chunk of chunks) {
    if (chunk.length === 0) continue
    yield Buffer.concat([held, chunk.subarray(0, -1)])
    held = chunk.subarray(-1)
  }
  yield held
}

interface DownloadDeps {
  readonly clock: Clock
  readonly logger: Logger
  /** Aborts on shutdown. */
  readonly ended: AbortSignal
}

interface Body {
  /** For the log. */
  readonly name: string
  /** Undefined for a response without a body. */
  readonly chunks: AsyncIterable<Uint8Array> | undefined
  readonly hasLength: boolean
  /** The response starts once a chunk, and at least this much, has been read. Default: 0. */
  readonly bufferBytes?: number
  readonly onWrite?: (bytes: number) => void
}

/** Bounds the buffer of a body that consists of tiny chunks. */
const BUFFERED_CHUNKS_MAX = 256

/** Reads the first chunks of a body. */
async function readStart(chunks: AsyncIterator<Uint8Array> | undefined, bufferBytes: number) {
  const buffered: Uint8Array[] = []
  for (let bytes = 0; buffered.length === 0 || (bytes < bufferBytes && buffered.length < BUFFERED_CHUNKS_MAX); ) {
    const next = await chunks?.next()
    if (next === undefined || next.done) return { buffered, isWhole: true }
    buffered.push(next.value)
    bytes += next.value.length
  }
  return { buffered, isWhole: false }
}

/**
 * Streams a body with backpressure. `start` writes the headers. A failure before that is thrown, to become a normal error
 * response. A later one is logged and breaks the connection, so that the client cannot mistake a part for the whole.
 * `isWhole` tells `start` that the body has ended within the buffer.
 */
export async function sendBody(
  deps: DownloadDeps,
  body: Body,
  start: (isWhole: boolean) => ServerResponse,
): Promise<void> {
  const { clock, logger, ended } = deps
  const { name, hasLength, bufferBytes = 0, onWrite } = body
  const chunks = (body.chunks && !hasLength ? withoutBoundaries(body.chunks) : body.chunks)?.[Symbol.asyncIterator]()
  const { buffered, isWhole } = await readStart(chunks, bufferBytes)
  const nextChunk = async (): Promise<Uint8Array | undefined> => buffered.shift() ?? (await chunks?.next())?.value
  const res = start(isWhole)
  // In HTTP/1.0, which nginx uses by default, a normal close marks the end of a complete archive. A reset does not.
  const endsWithClose = !hasLength && !res.chunkedEncoding
  const cutShort = () => (endsWithClose ? resetConnection(res) : res.destroy())
  // A server that stops closes its remaining connections normally, so reset this one first.
  using _ = endsWithClose ? addAbortListener(ended, cutShort) : undefined
  try {
    for (let chunk = await nextChunk(); chunk !== undefined && !res.destroyed; chunk = await nextChunk()) {
      onWrite?.(chunk.length)
      if (!res.write(chunk)) await writable(res, clock, cutShort)
      if (buffered.length === 0) await yieldFairly()
    }
    res.end()
  } catch (err) {
    // A client that disconnects cancels the read, which is not a failure.
    if (!res.destroyed) logger.warn('a download failed after it had started', { name, err })
    cutShort()
  } finally {
    await chunks?.return?.()
  }
}

export function sendDownload(reply: FastifyReply, deps: DownloadDeps, download: Download): Promise<void> {
  const { name, type, etag, size, dagSize } = download
  const { status, headers, range } = selectRange(download, reply.request.headers, {
    'Content-Type': type,
    'Content-Disposition': `attachment; filename*=UTF-8''${encodeParameter(name)}`,
    ...(dagSize !== undefined && { 'X-Dag-Size': String(dagSize) }),
  })
  const chunks = status < 300 && reply.request.method !== 'HEAD' ? download.read(range) : undefined
  return sendBody(deps, { name, chunks, hasLength: size !== undefined }, () => {
    const res = hijackReply(reply).appendHeader('Vary', 'Accept')
    // Unlike a gateway's content, this may need credentials, so a cache must ask again each time.
    return res.writeHead(status, { ...DOWNLOAD_HEADERS, ...headers, ETag: etag, 'Cache-Control': 'private, no-cache' })
  })
}
