import { Agent, type ClientRequest, request as httpRequest, type IncomingMessage, type RequestOptions } from 'node:http'
import type { Agent as HttpsAgent } from 'node:https'
import type { Duplex } from 'node:stream'
import type { Endpoint } from './host.ts'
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

const pairsOf = (raw: readonly string[], name: string): readonly string[] =>
  raw.flatMap((value, i) => (i % 2 === 1 && raw[i - 1]?.toLowerCase() === name ? [value] : []))

const responseOf = (res: IncomingMessage): TransportResponse => ({
  status: res.statusCode ?? 0,
  header: (name) => {
    const value = res.headers[name]
    return Array.isArray(value) ? value[0] : value
  },
  body: res,
  trailer: (name) => pairsOf(res.rawTrailers, name),
})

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
      req.write(chunk, () => resolve())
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

/** TLS is loaded lazily, because loading it takes longer than a plain HTTP request. */
const loadHttps = () => process.getBuiltinModule('node:https')

/** A transport based on node:http, which loads in a few milliseconds and exposes trailers. */
export const createNodeTransport = ({
  verifyTls = true,
  idleConnections = 16,
  openLibp2p,
}: NodeTransportOptions = {}): Transport => {
  // Node reads `maxFreeSockets: 0` as its default of 256.
  const agentOptions = { keepAlive: idleConnections > 0, maxFreeSockets: idleConnections }
  const plainAgent = new Agent(agentOptions)
  let tlsAgent: HttpsAgent | undefined
  const start = (tls: boolean, options: RequestOptions): ClientRequest => {
    if (options.createConnection !== undefined) return httpRequest(options)
    if (!tls) return httpRequest({ ...options, agent: plainAgent })
    const https = loadHttps()
    tlsAgent ??= new https.Agent({ ...agentOptions, rejectUnauthorized: verifyTls })
    return https.request({ ...options, agent: tlsAgent })
  }
  const targetOf = async (
    { hostname, port, socketPath, libp2p }: Endpoint,
    signal: AbortSignal | undefined,
  ): Promise<RequestOptions> => {
    if (socketPath !== undefined) return { socketPath, setHost: false, headers: { host: 'unix' } }
    if (libp2p === undefined) return { hostname: hostname.replace(/^\[|\]$/g, ''), port }
    if (openLibp2p === undefined) throw new TypeError(`${libp2p}: libp2p addresses need the openLibp2p option`)
    const stream = await openLibp2p(libp2p, signal ? { signal } : {})
    return { createConnection: () => stream, setHost: false, headers: { host: hostname } }
  }
  return async ({ endpoint, method, path, headers, body, signal }: TransportRequest) => {
    const target = await targetOf(endpoint, signal)
    return new Promise((resolve, reject) => {
      const options = {
        method,
        path: endpoint.base + path,
        ...target,
        headers: { ...headers, ...target.headers },
        ...(signal ? { signal } : {}),
      }
      const req = start(endpoint.protocol === 'https:', options)
      req.once('response', (res) => resolve(responseOf(res)))
      // One connection can emit several errors. Only the first matters.
      req.on('error', reject)
      if (body === undefined || typeof body === 'string') req.end(body)
      else {
        const chunks = target.createConnection === undefined ? body : copied(body)
        // If the response arrives before the whole body is sent, a later body error is ignored.
        sendBody(req, chunks).catch((err: unknown) => {
          reject(err)
          req.destroy()
        })
      }
    })
  }
}
