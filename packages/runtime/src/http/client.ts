import { once } from 'node:events'
// biome-ignore lint/style/noRestrictedImports: implements @cluster/runtime/http
import { Agent, type AgentOptions, type ClientRequest, type OutgoingHttpHeaders, request } from 'node:http'
import { connect, isIP, type LookupFunction, type Socket } from 'node:net'
import { addAbortSignal } from 'node:stream'
import type { ConnectionOptions } from 'node:tls'
import { errorText } from '@cluster/interface'
import { asError } from '../abort.ts'
import { loadTls, trustedAuthorities, trustingContext } from './authorities.ts'
import { hostOf, isSocks, type ProxyServer, portOf, proxyFor, secretUrlOf } from './proxy-variables.ts'
import { authorizationOf, openTunnel } from './tunnel.ts'

const CONNECT_TIMEOUT_MS = 30_000

export interface HttpClientOptions {
  /** A Unix socket to connect to, instead of the origin's host. */
  readonly socketPath?: string | undefined
  /** The zone of a link-local IPv6 address, which a URL cannot hold. Such an address is never reached through a proxy. */
  readonly zone?: string | undefined
  /** Resolves the origin's name for a direct connection. A proxy resolves it itself. */
  readonly lookup?: LookupFunction
  /** How connections are reused. By default, they are not. */
  readonly pool?: Pick<AgentOptions, 'keepAlive' | 'keepAliveMsecs' | 'maxFreeSockets' | 'timeout'>
  /** `ca` replaces the trusted authorities. */
  readonly tls?: Pick<ConnectionOptions, 'rejectUnauthorized' | 'ca' | 'cert' | 'key'>
  /** The limit for opening a connection, including the tunnel and the TLS handshake. The default is 30 s. */
  readonly connectTimeoutMs?: number
  /** Destroys all connections. */
  readonly signal?: AbortSignal
}

export interface HttpRequest {
  readonly method: string
  /** The path, with the query. */
  readonly path: string
  /** An object, or a flat list of names and values. A list must include `host`. */
  readonly headers?: OutgoingHttpHeaders | readonly string[]
  readonly signal?: AbortSignal | undefined
}

/** No connection could be opened through a proxy, so no request was sent. */
class ProxyError extends Error {
  readonly code = 'ERR_PROXY_TUNNEL'
}

/** Node's message for a refused connection reads as if the origin were down. */
const reasonOf = (err: unknown): string =>
  err instanceof Error && 'code' in err && err.code === 'ECONNREFUSED' ? 'no proxy is listening there' : errorText(err)

const isList = (headers: HttpRequest['headers']): headers is readonly string[] => Array.isArray(headers)

/**
 * Sends requests to one origin: directly, or through the proxy that HTTP_PROXY, HTTPS_PROXY and NO_PROXY select. It
 * trusts the system's certificate authorities as well as Node's.
 */
export class HttpClient {
  /** Append this to messages about a response, which may be the proxy's own. It is empty without a proxy. */
  readonly via: string = ''
  readonly #origin: URL
  readonly #options: HttpClientOptions
  /** An invalid variable only fails the requests that need it. */
  readonly #proxy: ProxyServer | Error | undefined
  /** The proxy, if it is sent the requests themselves. Otherwise it is asked for a tunnel. */
  readonly #forwarder: ProxyServer | undefined
  readonly #agent: Agent

  constructor(origin: URL | string, options: HttpClientOptions = {}) {
    this.#origin = new URL(origin)
    this.#options = options
    try {
      const proxy = (options.socketPath ?? options.zone) === undefined ? proxyFor(this.#origin, process.env) : undefined
      this.#proxy = proxy
      if (proxy !== undefined) this.via = ` (through ${proxy.name})`
      if (proxy !== undefined && !this.#isSecure && !isSocks(proxy)) this.#forwarder = proxy
    } catch (err) {
      this.#proxy = asError(err)
    }
    this.#agent = this.#createAgent({})
  }

  /** Starts a request. The caller must end it, and handle its `error` event. */
  request({ method, path, headers = {}, signal }: HttpRequest): ClientRequest {
    const { protocol, origin } = this.#origin
    const extra = this.#forwarder === undefined ? {} : authorizationOf(this.#forwarder)
    const options = {
      agent: this.#agent,
      protocol,
      hostname: hostOf(this.#origin),
      port: portOf(this.#origin),
      method,
      // Without the slash, a path could change the host.
      path: this.#forwarder === undefined ? path : origin + path.replace(/^\/?/, '/'),
      headers: isList(headers) ? [...headers, ...Object.entries(extra).flat()] : { ...headers, ...extra },
      signal,
      // Node does not pass `signal` on to the agent, and ignores it until the request has a connection.
      connectSignal: signal,
    }
    const sent = request(options)
    if (this.via === '') return sent
    // It may be the proxy that has broken the connection.
    return sent.on('error', (err: NodeJS.ErrnoException) => {
      if (err.code === 'ECONNRESET' || err.code === 'EPIPE') err.message += this.via
    })
  }

  /** Returns an agent for a library that makes its own requests to this origin. */
  createAgent(): Agent {
    // With `proxyEnv`, Node gives requests the form that a proxy expects.
    return this.#createAgent(this.#forwarder ? { proxyEnv: { HTTP_PROXY: secretUrlOf(this.#forwarder) } } : {})
  }

  /**
   * Opens a connection for a caller that writes its own requests. It accepts writes at once. Returns undefined if
   * requests must go through a proxy.
   */
  connectDirectly(): Socket | undefined {
    return this.#proxy === undefined ? this.#connectDirectly() : undefined
  }

  /** Destroys the open connections. */
  close(): void {
    this.#agent.destroy()
  }

  get #isSecure(): boolean {
    return this.#origin.protocol === 'https:'
  }

  #createAgent(extra: AgentOptions): Agent {
    const options = { ...this.#options.pool, ...extra }
    const agent = this.#isSecure ? new (process.getBuiltinModule('node:https').Agent)(options) : new Agent(options)
    agent.createConnection = (details, done) => {
      if (this.#proxy === undefined) return this.#connectDirectly()
      const signal =
        'connectSignal' in details && details.connectSignal instanceof AbortSignal ? details.connectSignal : undefined
      // Node's types demand a socket even beside an error.
      const finish = done as (err: Error | null, socket?: Socket) => void
      this.#connectThrough(this.#proxy, signal).then((socket) => finish(null, socket), finish)
      return undefined
    }
    return agent
  }

  #connectDirectly(): Socket {
    const { socketPath, zone, tls, lookup } = this.#options
    const over = {
      ...(lookup && { lookup }),
      ...(socketPath !== undefined && { path: socketPath }),
      ...(zone && { host: `${hostOf(this.#origin)}%${zone}` }),
    }
    const socket = this.#open(this.#origin, tls, over)
    const timer = this.#limit((err) => socket.destroy(err), ` to ${this.#origin.origin}`)
    for (const event of [this.#isSecure ? 'secureConnect' : 'connect', 'close'])
      socket.once(event, () => clearTimeout(timer))
    return socket
  }

  async #connectThrough(proxy: ProxyServer | Error, signal: AbortSignal | undefined): Promise<Socket> {
    if (proxy instanceof Error) throw new ProxyError(proxy.message)
    let socket: Socket | undefined
    const timer = this.#limit((err) => socket?.destroy(err))
    const cancel = () => socket?.destroy(asError(signal?.reason))
    signal?.addEventListener('abort', cancel)
    try {
      signal?.throwIfAborted()
      const { tls } = this.#options
      // Errors reach the step that is waiting, or later the request.
      socket = this.#open(proxy.url, { rejectUnauthorized: tls?.rejectUnauthorized }).on('error', () => {})
      await once(socket, proxy.url.protocol === 'https:' ? 'secureConnect' : 'connect')
      if (this.#forwarder === undefined) await openTunnel(socket, proxy, this.#origin)
      if (!this.#isSecure) return socket
      socket = this.#open(this.#origin, tls, { socket }).on('error', () => {})
      await once(socket, 'secureConnect')
      return socket
    } catch (cause) {
      socket?.destroy()
      if (signal?.aborted)
        throw new DOMException('The operation was aborted', { name: 'AbortError', cause: signal.reason })
      throw new ProxyError(`cannot reach ${this.#origin.host} through ${proxy.name}: ${reasonOf(cause)}`, { cause })
    } finally {
      clearTimeout(timer)
      signal?.removeEventListener('abort', cancel)
    }
  }

  #limit(fail: (err: Error) => void, to = ''): NodeJS.Timeout {
    const { connectTimeoutMs = CONNECT_TIMEOUT_MS } = this.#options
    const error = () => new Error(`no connection${to} within ${connectTimeoutMs / 1_000} s`)
    return setTimeout(() => fail(Object.assign(error(), { code: 'ETIMEDOUT', syscall: 'connect' })), connectTimeoutMs)
  }

  #open(url: URL, tls: HttpClientOptions['tls'], over: { path?: string; host?: string; socket?: Socket } = {}): Socket {
    const { pool: { keepAlive = false, keepAliveMsecs = 1_000 } = {}, signal } = this.#options
    const host = hostOf(url)
    const address = { host, port: portOf(url), ...over }
    const socket =
      url.protocol === 'https:'
        ? loadTls().connect({ ...address, ...(isIP(host) === 0 && { servername: host }), ...withAuthorities(tls) })
        : connect(address)
    if (signal !== undefined) addAbortSignal(signal, socket)
    return socket.setNoDelay().setKeepAlive(keepAlive, keepAliveMsecs)
  }
}

function withAuthorities({ rejectUnauthorized, ca, cert, key }: HttpClientOptions['tls'] = {}): ConnectionOptions {
  // Even `undefined` would override NODE_TLS_REJECT_UNAUTHORIZED.
  const options = { ...(rejectUnauthorized !== undefined && { rejectUnauthorized }), cert, key }
  if (rejectUnauthorized === false) return options
  if (ca === undefined && cert === undefined) return { ...options, secureContext: trustingContext() }
  return { ...options, ca: ca ?? trustedAuthorities() }
}
