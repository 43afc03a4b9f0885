import type { IncomingHttpHeaders, OutgoingHttpHeaders, ServerResponse } from 'node:http'
import type { Clock, Logger } from '@cluster/interface'
import { selectRange, sendBody } from '@cluster/rest-api/serving'
import type { Answer } from './answer.ts'
import { type SiteHeaders, withoutFileHeaders } from './headers/policy.ts'

export const METHODS = ['GET', 'HEAD', 'OPTIONS']

/** Any page may read the content, which is public. */
export const CORS_HEADERS = {
  'Access-Control-Allow-Origin': '*',
  'Access-Control-Allow-Methods': METHODS.join(', '),
  'Access-Control-Allow-Headers': [
    'Cache-Control',
    'Content-Type',
    'If-Match',
    'If-None-Match',
    'If-Range',
    'Range',
    'User-Agent',
    'X-Requested-With',
  ].join(', '),
  'Access-Control-Expose-Headers': [
    'Content-Disposition',
    'Content-Length',
    'Content-Range',
    'Etag',
    'Ipfs-Uri',
    'X-Chunked-Output',
    'X-Ipfs-Path',
    'X-Ipfs-Roots',
    'X-Stream-Output',
  ].join(', '),
}

/** Without `allow-same-origin`, a page has no cookies, storage or service workers, and its requests are cross-origin. */
const SANDBOX =
  'sandbox allow-scripts allow-forms allow-modals allow-downloads allow-popups allow-popups-to-escape-sandbox'

/**
 * A failure or a takedown within this many bytes gets a status of its own, and not a broken connection. A response that
 * ends within them is small.
 */
const BUFFER_BYTES = 256 * 1024
/**
 * The measured memory of a response that waits for its client, in blocks. Suspended generators retain an earlier block
 * besides the current one, gzip adds a compressed one, and an archive has framed copies.
 */
const COPIES = { file: 2, gzip: 3, archive: 5 }

export interface SendDeps {
  readonly clock: Clock
  readonly logger: Logger
  /** Aborts on shutdown. */
  readonly ended: AbortSignal
}

export interface SendOptions {
  /** Whether the origin serves only one root. */
  readonly isIsolated: boolean
  /** Called for the headers, with 0, and for each chunk of the body. */
  readonly onWrite: (bytes: number) => void
  /** Called before the headers of a long response, with the copies of a block that it keeps. Throws to refuse it. */
  readonly reserve: (copies: number) => void
}

/** A proxy that passes on a visitor's forwarding headers must not serve the result to others. */
const varyOf = (request: IncomingHttpHeaders): string =>
  ['Accept', ...['x-forwarded-host', 'x-forwarded-proto'].filter((name) => name in request)].join(', ')

function withSiteHeaders(headers: Answer['headers'], site: SiteHeaders): OutgoingHttpHeaders {
  const merged: OutgoingHttpHeaders = {}
  for (const [name, value] of Object.entries(headers))
    if (name === 'Content-Type' || name === 'Content-Encoding' || !site.has(name.toLowerCase())) merged[name] = value
  for (const [name, values] of site) {
    // The body's type and coding already follow `_headers`.
    if (name === 'content-type' || name === 'content-encoding' || values.length === 0) continue
    merged[name] =
      name === 'set-cookie' ? [...values] : (name === 'vary' ? [headers.Vary, ...values] : values).join(', ')
  }
  return merged
}

/** Throws only before the response has started. */
export async function send(deps: SendDeps, res: ServerResponse, answer: Answer, options: SendOptions): Promise<void> {
  const { isIsolated, onWrite, reserve } = options
  const { headers: request, method } = res.req
  const { body, siteHeaders } = answer
  const start = (status: number, described: Answer['headers']): ServerResponse => {
    const common = { 'X-Content-Type-Options': 'nosniff', Vary: varyOf(request) }
    const headers: Record<string, string> = { ...CORS_HEADERS, ...common, ...answer.headers, ...described }
    if (answer.headers.Vary !== undefined) headers.Vary = `${common.Vary}, ${answer.headers.Vary}`
    const policy = answer.headers['Content-Security-Policy']
    // Browsers may refuse to show a sandboxed PDF, and its scripts have no access to the origin anyway.
    const isPdf = typeof body !== 'string' && body.type === 'application/pdf'
    if (!isIsolated && !isPdf)
      headers['Content-Security-Policy'] = policy === undefined ? SANDBOX : `${SANDBOX}; ${policy}`
    // These depend on headers of the request that a cache does not compare.
    const isUnmet = status === 412 || status === 416
    if (isUnmet) headers['Cache-Control'] = 'no-store'
    onWrite(0)
    if (!siteHeaders?.size) return res.writeHead(status, headers)
    return res.writeHead(status, withSiteHeaders(headers, isUnmet ? withoutFileHeaders(siteHeaders) : siteHeaders))
  }
  const end = (bytes: Uint8Array | undefined): void => {
    if (bytes === undefined || method === 'HEAD') return void res.end()
    onWrite(bytes.length)
    res.end(bytes)
  }
  if (typeof body === 'string') {
    const text = Buffer.from(body)
    start(answer.status, { 'Content-Type': 'text/plain; charset=utf-8', 'Content-Length': String(text.length) })
    return end(text)
  }
  const isOk = answer.status === 200
  const description = { 'Content-Type': body.type, ...(body.encoding && { 'Content-Encoding': body.encoding }) }
  const selected = selectRange(body, isOk ? request : {}, description, { servesFirstRange: true })
  const { range } = selected
  const startContent = () => start(isOk ? selected.status : answer.status, { ...selected.headers, ETag: body.etag })
  const hasBody = selected.status < 300 && method !== 'HEAD'
  if (!hasBody || body.bytes !== undefined) {
    const bytes = hasBody ? body.bytes?.subarray(range?.start, range?.end) : undefined
    if (bytes !== undefined && bytes.length > BUFFER_BYTES) reserve(1)
    startContent()
    return end(bytes)
  }
  const stream = { name: body.name, chunks: body.read(range), hasLength: body.size !== undefined }
  const length = range === undefined ? body.size : range.end - range.start
  return sendBody(deps, { ...stream, bufferBytes: BUFFER_BYTES, onWrite }, (isWhole) => {
    if (length === undefined ? !isWhole : length > BUFFER_BYTES)
      reserve(length === undefined ? COPIES[answer.kind === 'file' ? 'gzip' : 'archive'] : COPIES.file)
    return startContent()
  })
}
