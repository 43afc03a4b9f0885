import { once } from 'node:events'
import { createServer, type IncomingMessage, request, type Server, type ServerResponse } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import { type AddressInfo, connect } from 'node:net'
import { type Duplex, pipeline } from 'node:stream'

export interface TestProxyOptions {
  /** `user:password`, which clients must then send. */
  readonly credentials?: string
  /** Makes the proxy itself speak TLS. */
  readonly tls?: { cert: string; key: string }
}

/** A forward proxy. It alone resolves the names that end in `.test`, to 127.0.0.1, and it refuses all others. */
export class TestProxy {
  /** The method and target of each request. */
  readonly requests: string[] = []
  readonly #server: Server
  readonly #options: TestProxyOptions
  readonly #tunnels = new Set<Duplex>()

  private constructor(options: TestProxyOptions) {
    this.#options = options
    this.#server = options.tls === undefined ? createServer() : createTlsServer(options.tls)
    this.#server.on('request', (req, res) => this.#forward(req, res))
    this.#server.on('connect', (req, socket) => this.#tunnel(req, socket))
  }

  static async start(options: TestProxyOptions = {}): Promise<TestProxy> {
    const proxy = new TestProxy(options)
    await once(proxy.#server.listen(0, '127.0.0.1'), 'listening')
    return proxy
  }

  /** `host:port` */
  get address(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  [Symbol.dispose](): void {
    for (const socket of this.#tunnels) socket.destroy()
    this.#server.close().closeAllConnections()
  }

  #refusalOf({ method, url, headers }: IncomingMessage, target: URL | null): number | undefined {
    this.requests.push(`${method} ${url}`)
    const { credentials } = this.#options
    const expected = credentials && `Basic ${Buffer.from(credentials).toString('base64')}`
    if (headers['proxy-authorization'] !== expected) return 407
    return target?.hostname.endsWith('.test') ? undefined : 403
  }

  #forward(req: IncomingMessage, res: ServerResponse): void {
    const target = URL.parse(req.url ?? '')
    const refusal = this.#refusalOf(req, target)
    if (refusal !== undefined || target === null) return void res.writeHead(refusal ?? 400).end('<html>refused</html>')
    const { 'proxy-authorization': _, ...headers } = req.headers
    const path = target.pathname + target.search
    const sent = request({ host: '127.0.0.1', port: target.port, method: req.method, path, headers, agent: false })
    sent.on('response', (response) =>
      pipeline(response, res.writeHead(response.statusCode ?? 502, response.headers), () => {}),
    )
    req.pipe(sent).on('error', () => (res.headersSent ? res.destroy() : res.writeHead(502).end()))
  }

  #tunnel(req: IncomingMessage, socket: Duplex): void {
    this.#tunnels.add(socket.on('error', () => {}))
    const target = URL.parse(`tcp://${req.url}`)
    const refusal = this.#refusalOf(req, target)
    if (refusal !== undefined) return void socket.end(`HTTP/1.1 ${refusal} Refused\r\n\r\n`)
    socket.write('HTTP/1.1 200 OK\r\n\r\n')
    pipeline(socket, connect(Number(target?.port), '127.0.0.1'), socket, () => {})
  }
}
