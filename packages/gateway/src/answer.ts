import { type ErrorCode, isClusterError } from '@cluster/interface'
import { type Download, errorStatus } from '@cluster/rest-api/serving'
import type { CID } from 'multiformats/cid'
import type { SiteHeaders } from './headers/policy.ts'

export type ResponseKind = 'file' | 'listing' | 'raw' | 'car' | 'tar' | 'codec' | 'redirect' | 'error'

export interface Content extends Pick<Download, 'name' | 'type' | 'etag' | 'size' | 'read'> {
  /** The whole content, if it is in memory. */
  readonly bytes?: Uint8Array | undefined
  /** Set if the content is a UnixFS file. */
  readonly cid?: CID
  /** Its `Content-Encoding`. */
  readonly encoding?: string
}

/** Returns the first `end` bytes of a file, or all if it is shorter. */
export async function bytesOf(file: Pick<Content, 'bytes' | 'read' | 'size'>, end: number): Promise<Uint8Array> {
  if (file.bytes !== undefined) return file.bytes.subarray(0, end)
  // Copies as it reads, because a tiny chunk may keep a large block in memory.
  const bytes = new Uint8Array(Math.min(end, file.size ?? end))
  let length = 0
  for await (const chunk of file.read({ start: 0, end: bytes.length })) {
    bytes.set(chunk, length)
    length += chunk.length
  }
  return bytes.subarray(0, length)
}

/** A response that has not been sent yet. */
export interface Answer {
  readonly kind: ResponseKind
  /** Conditional and range headers apply only to 200. */
  readonly status: number
  readonly headers: Readonly<Record<string, string>>
  /** From `_headers`. They override `headers`. */
  readonly siteHeaders?: SiteHeaders
  readonly body: Content | string
  /** Whether the body is another file than the one that the URL names. */
  readonly isFallback?: boolean
}

export const IMMUTABLE = 'public, max-age=29030400, immutable'

export const refusal = (status: number, text: string): Answer => ({
  kind: 'error',
  status,
  headers: { 'Cache-Control': 'no-store', ...([429, 503, 504].includes(status) && { 'Retry-After': '5' }) },
  body: `${text}\n`,
})

export const redirect = (status: number, location: string): Answer => ({
  kind: 'redirect',
  status,
  headers: { Location: location },
  body: '',
})

export const withHeaders = (answer: Answer, headers: Answer['headers']): Answer => ({
  ...answer,
  headers: { ...answer.headers, ...headers },
})

export const varyingBy = (answer: Answer, names: readonly string[]): Answer =>
  names.length === 0 ? answer : withHeaders(answer, { Vary: [answer.headers.Vary ?? [], names].flat().join(', ') })

/** The errors whose message is about the request. Any other may name peers, addresses or files. */
const PUBLIC_CODES: ReadonlySet<ErrorCode> = new Set([
  'BAD_REQUEST',
  'PATH_NOT_FOUND',
  'CONTENT_NOT_FOUND',
  'CONTENT_BLOCKED',
  'SITE_NOT_FOUND',
])

export function refusalOf(err: unknown, isLocal: boolean): Answer {
  if (isLocal && (isClusterError(err, 'CONTENT_NOT_FOUND') || isClusterError(err, 'CONTENT_UNAVAILABLE')))
    return refusal(412, 'this peer does not store the content: retry without "Cache-Control: only-if-cached"')
  if (isClusterError(err, 'BUSY') && err.data.queue === 'download')
    return refusal(429, 'the gateway has too many requests: retry later')
  const status = errorStatus(err)
  if (isClusterError(err) && PUBLIC_CODES.has(err.code)) return refusal(status, err.message)
  if (status === 503) return refusal(503, 'the gateway is not ready or is busy: retry later')
  if (status === 504) return refusal(504, 'the content is not available at the moment: retry later')
  return refusal(500, 'the content cannot be read in this format: try ?format=car or ?format=raw')
}
