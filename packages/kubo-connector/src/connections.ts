import { Agent, type ClientRequest, request } from 'node:http'
import { connect, isIP, type Socket } from 'node:net'
import { addAbortSignal } from 'node:stream'
import type { Endpoint } from './endpoint.ts'
import { TransportError } from './transport-error.ts'

const CONNECT_TIMEOUT_MS = 10_000
/** Idle connections are closed after this long. */
const IDLE_MS = 30_000
/** Idle time before the operating system sends TCP keep-alive probes. */
const TCP_KEEP_ALIVE_MS = 60_000

/** Opens a connection to the daemon. The socket accepts writes immediately, and fails if not connected within 10 s. */
export function connectTo({ origin, socketPath }: Endpoint, signal: AbortSignal): Socket {
  const { protocol, hostname, port } = new URL(origin)
  const host = hostname.replace(/^\[|\]$/g, '')
  const isSecure = protocol === 'https:'
  // `URL` omits the default port.
  const target = socketPath === undefined ? { host, port: Number(port || (isSecure ? 443 : 80)) } : { path: socketPath }
  const socket = isSecure
    ? process.getBuiltinModule('node:tls').connect({ ...target, ...(isIP(host) === 0 && { servername: host }) })
    : connect(target)
  const onTimeout = () => socket.destroy(new Error(`no connection to ${origin} within ${CONNECT_TIMEOUT_MS / 1_000} s`))
  const timer = setTimeout(onTimeout, CONNECT_TIMEOUT_MS)
  for (const event of [isSecure ? 'secureConnect' : 'connect', 'close']) socket.once(event, () => clearTimeout(timer))
  return addAbortSignal(signal, socket).setNoDelay().setKeepAlive(true, TCP_KEEP_ALIVE_MS)
}

/** A pool of keep-alive connections to the daemon, opened on demand. */
export class Pool {
  // This timeout only closes idle connections. Each request has its own deadline.
  readonly #agent = new Agent({ keepAlive: true, keepAliveMsecs: TCP_KEEP_ALIVE_MS, timeout: IDLE_MS })
  readonly #host: string
  readonly #closed: AbortSignal
  /**
   * Requests waiting for a connection. They are queued here rather than in Node's HTTP agent, which would open a
   * connection even for a cancelled request.
   */
  readonly #waiting = new Set<() => void>()
  #free: number

  /** When `closed` aborts, all running, queued and future requests fail. */
  constructor(endpoint: Endpoint, connections: number, closed: AbortSignal) {
    this.#host = new URL(endpoint.origin).host
    this.#closed = closed
    this.#free = connections
    this.#agent.createConnection = () => connectTo(endpoint, closed)
  }

  /** Starts a POST request once a connection is free. The caller must end it. `signal` only cancels the wait. */
  async post(path: string, headers: Readonly<Record<string, string>>, signal: AbortSignal): Promise<ClientRequest> {
    if (this.#free > 0) this.#free--
    else await this.#acquire(signal)
    try {
      if (this.#closed.aborted) throw new TransportError(this.#closed.reason)
      const options = { agent: this.#agent, method: 'POST', path, headers: { host: this.#host, ...headers } }
      return request(options).once('close', () => this.#release())
    } catch (err) {
      this.#release()
      throw err
    }
  }

  async #acquire(signal: AbortSignal): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const onAbort = () => this.#waiting.delete(resolve) && reject(signal.reason)
    this.#waiting.add(resolve)
    signal.addEventListener('abort', onAbort, { once: true })
    await promise
    signal.removeEventListener('abort', onAbort)
  }

  #release(): void {
    const [next] = this.#waiting
    if (next === undefined) this.#free++
    else if (this.#waiting.delete(next)) next()
  }
}
