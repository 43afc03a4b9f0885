import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import querystring from 'node:querystring'
import { pipeline, type Readable, type Transform } from 'node:stream'
import { HttpClient } from './client.ts'

const REDIRECTS = new Set([301, 302, 303, 307, 308])
const REDIRECTS_MAX = 20
/** Each content encoding costs a decoder's memory. */
const ENCODINGS_MAX = 5
/** How long the server may send nothing while the caller waits. */
const SILENCE_MS = 300_000

interface GetOptions {
  readonly signal?: AbortSignal
  readonly accept?: string
  /** Supplies the client for the URL and for each redirect, or throws to refuse it. The caller closes these clients. */
  readonly clientFor?: (url: URL) => Promise<HttpClient>
}

export interface GetResponse {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  /** Who has responded, after any redirects. */
  readonly origin: string
  /** See `HttpClient.via`. */
  readonly via: string
  /** The decompressed body. Throws if it is truncated. */
  readonly body: AsyncIterable<Uint8Array>
  /** Closes the connection. */
  [Symbol.dispose](): void
}

/**
 * Gets a URL, following redirects. Use it instead of `fetch`, which knows nothing of `HttpClient`'s proxies. Credentials
 * in the URL are sent to its origin only.
 */
export async function get(
  address: string,
  { signal, accept = '*/*', clientFor }: GetOptions = {},
): Promise<GetResponse> {
  let url = new URL(address)
  for (let redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
    if (!/^https?:$/.test(url.protocol)) throw new Error(`unsupported protocol scheme "${url.protocol.slice(0, -1)}"`)
    const client = (await clientFor?.(url)) ?? new HttpClient(url.origin)
    const request = client.request({
      method: 'GET',
      path: url.pathname + url.search,
      headers: headersFor(url, accept),
      signal,
    })
    const close = () => void (clientFor ? request.destroy() : client.close())
    const started = new Promise<IncomingMessage>((resolve, reject) =>
      request.on('response', resolve).on('error', reject),
    )
    const response = await unlessSilent(started, request.end())
    const { statusCode: status = 0, headers } = response
    if (headers.location === undefined || !REDIRECTS.has(status))
      return {
        status,
        headers,
        origin: url.origin,
        via: client.via,
        body: chunksOf(decoded(response)),
        [Symbol.dispose]: close,
      }
    close()
    // Node reads headers as Latin-1, but servers send UTF-8.
    const next = new URL(Buffer.from(headers.location, 'latin1').toString(), url)
    if (next.origin === url.origin && next.username === '')
      Object.assign(next, { username: url.username, password: url.password })
    url = next
  }
  throw new Error(`stopped after ${REDIRECTS_MAX} redirects`)
}

function headersFor({ username, password }: URL, accept: string): Record<string, string> {
  const headers = { accept, 'accept-encoding': 'gzip', 'user-agent': 'ipfs-cluster-typescript' }
  if (username === '' && password === '') return headers
  const user = `${querystring.unescape(username)}:${querystring.unescape(password)}`
  return { ...headers, authorization: `Basic ${Buffer.from(user).toString('base64')}` }
}

/** Object stores send the encoding that a file was stored with, whatever the request accepts. */
function decoded(response: IncomingMessage): Readable {
  const encodings = response.headers['content-encoding']?.toLowerCase().split(',') ?? []
  if (encodings.length > ENCODINGS_MAX) {
    response.destroy()
    throw new Error(`the response has more than ${ENCODINGS_MAX} content encodings`)
  }
  return encodings.reduceRight<Readable>((source, encoding) => {
    const zlib = process.getBuiltinModule('node:zlib')
    const decoder = new Map<string, () => Transform>([
      ['gzip', zlib.createGunzip],
      ['x-gzip', zlib.createGunzip],
      ['deflate', zlib.createInflate],
      ['br', zlib.createBrotliDecompress],
      ['zstd', zlib.createZstdDecompress],
    ]).get(encoding.trim())
    return decoder === undefined ? source : pipeline(source, decoder(), () => {})
  }, response)
}

async function* chunksOf(body: Readable): AsyncIterable<Uint8Array> {
  const chunks = body[Symbol.asyncIterator]()
  for (;;) {
    const { done, value } = await unlessSilent(chunks.next(), body)
    if (done) return
    yield value
  }
}

/** A socket's own timeout would also expire while a slow caller applies backpressure. */
async function unlessSilent<T>(waiting: Promise<T>, source: { destroy(err: Error): unknown }): Promise<T> {
  const timer = setTimeout(() => source.destroy(new Error(`no data for ${SILENCE_MS / 1_000} s`)), SILENCE_MS)
  try {
    return await waiting
  } finally {
    clearTimeout(timer)
  }
}
