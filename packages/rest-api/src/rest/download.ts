import type { IncomingHttpHeaders } from 'node:http'
import type { ByteRange } from '@cluster/interface'
import type { FastifyReply } from 'fastify'
import { parse as parseRange } from 'range-parser'
import { hijackReply } from '../http/raw-response.ts'
import { type DownloadDeps, sendBody } from './send-body.ts'

/** One representation of the content at a path. */
export interface Download {
  readonly name: string
  readonly type: string
  readonly etag: string
  /** The exact length, if it is known in advance. Only then are ranges served. */
  readonly size?: number
  /** Approximates the length of an archive. */
  readonly dagSize?: bigint | undefined
  /** A chunk may be freed once the next is asked for. */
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

/** `If-Match` compares strongly, so only `*` matches a weak ETag. */
const isExpected = (etag: string, tags: string): boolean =>
  tags.split(',').some((tag) => tag.trim() === '*' || (tag.trim() === etag && !etag.startsWith('W/')))

interface Selection {
  readonly status: 200 | 206 | 304 | 412 | 416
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
  if (!isExpected(etag, request['if-match'] || '*')) return { status: 412, headers: { 'Content-Length': '0' } }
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
