import type { ClientRequest, IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import type { HttpClient, HttpRequest } from '@cluster/runtime/http'
import type { Endpoint } from './host.ts'
import { httpClientOf } from './http-client.ts'
import { type Keys, keys, rejectUnknown } from './known-options.ts'
import { requestOn } from './libp2p-request.ts'
import type { Transport, TransportRequest, TransportResponse } from './transport.ts'

export interface NodeTransportOptions {
  /** If false, any certificate is accepted. */
  readonly verifyTls?: boolean
  /** Maximum idle keep-alive connections per host. */
  readonly idleConnections?: number
  /**
   * Opens a `/libp2p-http` stream to a multiaddress. The dialer in `@cluster/rest-api/libp2p` provides such a function.
   */
  readonly openLibp2p?: ((address: string, options: { signal?: AbortSignal }) => Promise<Duplex>) | undefined
}

export const TRANSPORT_OPTIONS: Keys<keyof NodeTransportOptions> = keys('verifyTls', 'idleConnections', 'openLibp2p')

const pairsOf = (raw: readonly string[], name: string): readonly string[] =>
  raw.flatMap((value, i) => (i % 2 === 1 && raw[i - 1]?.toLowerCase() === name ? [value] : []))

const responseOf = (res: IncomingMessage, via: string): TransportResponse => ({
  status: res.statusCode ?? 0,
  via,
  header: (name) => {
    const value = res.headers[name]
    return Array.isArray(value) ? value[0] : value
  },
  body: res,
  trailer: (name) => pairsOf(res.rawTrailers, name),
})

/** A chunk up to this size, such as the header of a block, is not waited for, and so shares a system call with the next. */
const COPIED_BYTES_MAX = 1024

/**
 * Sends a request body. The next chunk is only read once the previous one has been flushed, so the source can reuse one
 * buffer. Otherwise, allocating buffers would be the main cost of sending a large file.
 */
async function sendBody(req: ClientRequest, body: AsyncIterable<Uint8Array>): Promise<void> {
  let isClosed = false
  let wake = () => {}
  req.once('close', () => {
    isClosed = true
    wake()
  })
  // Send the headers now, because producing the first chunk may take longer than the server's header timeout.
  req.flushHeaders()
  for await (const chunk of body) {
    if (isClosed) return
    await new Promise<void>((resolve) => {
      wake = resolve
      const isCopied = chunk.length <= COPIED_BYTES_MAX
      const hasRoom = req.write(isCopied ? Buffer.from(chunk) : chunk, () => resolve())
      // If the source failed before the request had its socket, Node would keep that open, unused.
      if (isCopied && hasRoom && req.socket !== null) resolve()
    })
  }
  req.end()
}

/**
 * Copies each chunk, because the source may reuse its buffer. Needed for streams that do not signal when a write has
 * been flushed.
 */
async function* copied(body: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  for await (const chunk of body) yield new Uint8Array(chunk)
}

/** A transport based on node:http, which loads in a few milliseconds and exposes trailers. */
export const createNodeTransport = (given: NodeTransportOptions = {}): Transport => {
  rejectUnknown('transport', given, TRANSPORT_OPTIONS)
  const { verifyTls = true, idleConnections = 16, openLibp2p } = given
  // Node reads `maxFreeSockets: 0` as its default of 256.
  const pool = { keepAlive: idleConnections > 0, maxFreeSockets: idleConnections }
  const clients = new Map<string, HttpClient>()
  const clientOf = (endpoint: Endpoint): HttpClient => {
    const key = `${endpoint.protocol} ${endpoint.socketPath ?? endpoint.hostname} ${endpoint.port}`
    const client = clients.get(key) ?? httpClientOf(endpoint, { pool, tls: { rejectUnauthorized: verifyTls } })
    clients.set(key, client)
    return client
  }
  const streamTo = (address: string, signal: AbortSignal | undefined): Promise<Duplex> => {
    if (openLibp2p === undefined) throw new TypeError(`${address}: libp2p addresses need the openLibp2p option`)
    return openLibp2p(address, signal ? { signal } : {})
  }
  return async ({ endpoint, method, path, headers, body, signal }: TransportRequest) => {
    const stream = endpoint.libp2p === undefined ? undefined : await streamTo(endpoint.libp2p, signal)
    const options = (host?: string): HttpRequest => ({
      method,
      path: endpoint.base + path,
      headers: { ...headers, ...(host && { host }) },
      signal,
    })
    return new Promise((resolve, reject) => {
      const req = stream
        ? requestOn(stream, options(endpoint.hostname))
        : clientOf(endpoint).request(options(endpoint.socketPath && 'unix'))
      req.once('response', (res) => resolve(responseOf(res, stream ? '' : clientOf(endpoint).via)))
      // One connection can emit several errors. Only the first matters.
      req.on('error', reject)
      if (body === undefined || typeof body === 'string') req.end(body)
      else {
        const chunks = stream === undefined ? body : copied(body)
        // If the response arrives before the whole body is sent, a later body error is ignored.
        sendBody(req, chunks).catch((err: unknown) => {
          reject(err)
          req.destroy()
        })
      }
    })
  }
}
