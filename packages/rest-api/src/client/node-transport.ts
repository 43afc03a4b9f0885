import { Agent, type ClientRequest, request as httpRequest, type IncomingMessage, type RequestOptions } from 'node:http'
import type { Agent as HttpsAgent } from 'node:https'
import type { Duplex } from 'node:stream'
import type { Endpoint } from './host.ts'
import type { Transport, TransportRequest, TransportResponse } from './transport.ts'

export interface NodeTransportOptions {
  /** If false, any certificate is accepted. */
  readonly verifyTls?: boolean
  /** How many idle connections to each host are kept for later requests. */
  readonly idleConnections?: number
  /** Opens a stream of `/libp2p-http` to a multiaddress, as the dialer of `@cluster/rest-api/libp2p` does. */
  readonly openLibp2p?: ((address: string, options: { signal?: AbortSignal }) => Promise<Duplex>) | undefined
}

const pairsOf = (raw: readonly string[], name: string): readonly string[] =>
  raw.flatMap((value, i) => (i % 2 === 1 && raw[i - 1]?.toLowerCase() === name ? [value] : []))

const answerOf = (res: IncomingMessage): TransportResponse => ({
  status: res.statusCode ?? 0,
  header: (name) => {
    const value = res.headers[name]
    return Array.isArray(value) ? value[0] : value
  },
  body: res,
  trailer: (name) => pairsOf(res.rawTrailers, name),
})

/**
 * Sends a body. It asks for the next piece when the last one has left this process, so that a source can read each piece
 * into the same buffer. For a large file, new buffers would take more time than all else.
 */
async function sendBody(req: ClientRequest, body: AsyncIterable<Uint8Array>): Promise<void> {
  let isClosed = false
  let wake = () => {}
  req.once('close', () => {
    isClosed = true
    wake()
  })
  // The source may take longer for its first piece than the server waits for the headers.
  req.flushHeaders()
  for await (const piece of body) {
    if (isClosed) return
    await new Promise<void>((resolve) => {
      wake = resolve
      req.write(piece, () => resolve())
    })
  }
  req.end()
}

/** For streams that do not say when they have sent something. */
async function* copied(body: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  for await (const piece of body) yield new Uint8Array(piece)
}

/** TLS is only loaded if needed, since this takes longer than a request without it. */
const loadHttps = () => process.getBuiltinModule('node:https')

/** Sends requests with node:http. It loads in a few milliseconds, and gives trailers. */
export const createNodeTransport = ({
  verifyTls = true,
  idleConnections = 16,
  openLibp2p,
}: NodeTransportOptions = {}): Transport => {
  const agentOptions = { keepAlive: true, maxFreeSockets: idleConnections }
  const plainAgent = new Agent(agentOptions)
  let tlsAgent: HttpsAgent | undefined
  const start = (tls: boolean, options: RequestOptions): ClientRequest => {
    if (options.createConnection !== undefined) return httpRequest(options)
    if (!tls) return httpRequest({ ...options, agent: plainAgent })
    const https = loadHttps()
    tlsAgent ??= new https.Agent({ ...agentOptions, rejectUnauthorized: verifyTls })
    return https.request({ ...options, agent: tlsAgent })
  }
  const placeOf = async (
    { hostname, port, socketPath, libp2p }: Endpoint,
    signal: AbortSignal | undefined,
  ): Promise<RequestOptions> => {
    if (socketPath !== undefined) return { socketPath, setHost: false, headers: { host: 'unix' } }
    if (libp2p === undefined) return { hostname: hostname.replace(/^\[|\]$/g, ''), port }
    if (openLibp2p === undefined) throw new TypeError(`${libp2p}: this client has no libp2p`)
    const stream = await openLibp2p(libp2p, signal ? { signal } : {})
    return { createConnection: () => stream, setHost: false, headers: { host: hostname } }
  }
  return async ({ endpoint, method, path, headers, body, signal }: TransportRequest) => {
    const place = await placeOf(endpoint, signal)
    return new Promise((resolve, reject) => {
      const options = {
        method,
        path: endpoint.base + path,
        ...place,
        headers: { ...headers, ...place.headers },
        ...(signal ? { signal } : {}),
      }
      const req = start(endpoint.protocol === 'https:', options)
      req.once('response', (res) => resolve(answerOf(res)))
      // There may be several errors for one connection. Only the first one matters.
      req.on('error', reject)
      if (body === undefined || typeof body === 'string') req.end(body)
      else {
        const pieces = place.createConnection === undefined ? body : copied(body)
        // If the answer comes before the whole body was sent, an error of the body does not matter any more.
        sendBody(req, pieces).catch((err: unknown) => {
          reject(err)
          req.destroy()
        })
      }
    })
  }
}
