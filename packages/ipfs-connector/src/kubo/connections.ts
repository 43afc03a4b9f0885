import { Agent, type ClientRequest, request } from 'node:http'
import { connect, isIP, type Socket } from 'node:net'
import { addAbortSignal } from 'node:stream'
import type { Endpoint } from './endpoint.ts'

const CONNECT_TIMEOUT_MS = 10_000
/** A connection without a request is closed after so many milliseconds. */
const IDLE_MS = 30_000
/** After so many milliseconds without data, the system checks whether the host of the daemon is still there. */
const TCP_KEEP_ALIVE_MS = 60_000

/** Opens a connection to the daemon. It takes writes at once, and ends with an error if it is not open within 10 s. */
export function connectTo({ origin, socketPath }: Endpoint, signal: AbortSignal): Socket {
  const { protocol, hostname, port } = new URL(origin)
  const host = hostname.replace(/^\[|\]$/g, '')
  const isSecure = protocol === 'https:'
  // A URL leaves out the usual port.
  const place = socketPath === undefined ? { host, port: Number(port || (isSecure ? 443 : 80)) } : { path: socketPath }
  const socket = isSecure
    ? process.getBuiltinModule('node:tls').connect({ ...place, ...(isIP(host) === 0 && { servername: host }) })
    : connect(place)
  const giveUp = () => socket.destroy(new Error(`no connection to ${origin} within ${CONNECT_TIMEOUT_MS / 1_000} s`))
  const timer = setTimeout(giveUp, CONNECT_TIMEOUT_MS)
  for (const event of [isSecure ? 'secureConnect' : 'connect', 'close']) socket.once(event, () => clearTimeout(timer))
  return addAbortSignal(signal, socket).setNoDelay().setKeepAlive(true, TCP_KEEP_ALIVE_MS)
}

/** Connections to the daemon that are opened when they are needed, and used again. */
export class Pool {
  // The timeout ends only connections without a request. Each request has its own deadline.
  readonly #agent = new Agent({ keepAlive: true, keepAliveMsecs: TCP_KEEP_ALIVE_MS, timeout: IDLE_MS })
  readonly #host: string
  readonly #closed: AbortSignal
  /** Requests wait here for a connection. The queue of Node's agent would open a connection for each cancelled request. */
  readonly #waiting = new Set<() => void>()
  #free: number

  /** When `closed` fires, all requests fail: requests that run or wait, and later ones. */
  constructor(endpoint: Endpoint, connections: number, closed: AbortSignal) {
    this.#host = new URL(endpoint.origin).host
    this.#closed = closed
    this.#free = connections
    this.#agent.createConnection = () => connectTo(endpoint, closed)
  }

  /** Begins a POST request when a connection is free. The caller ends the request. `signal` only ends the wait. */
  async post(path: string, headers: Readonly<Record<string, string>>, signal: AbortSignal): Promise<ClientRequest> {
    if (this.#free > 0) this.#free--
    else await this.#turn(signal)
    try {
      this.#closed.throwIfAborted()
      const options = { agent: this.#agent, method: 'POST', path, headers: { host: this.#host, ...headers } }
      return request(options).once('close', () => this.#release())
    } catch (err) {
      this.#release()
      throw err
    }
  }

  async #turn(signal: AbortSignal): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const leave = () => this.#waiting.delete(resolve) && reject(signal.reason)
    this.#waiting.add(resolve)
    signal.addEventListener('abort', leave, { once: true })
    await promise
    signal.removeEventListener('abort', leave)
  }

  #release(): void {
    const [next] = this.#waiting
    if (next === undefined) this.#free++
    else if (this.#waiting.delete(next)) next()
  }
}
