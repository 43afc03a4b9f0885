import type { ClientRequest } from 'node:http'
import type { Socket } from 'node:net'
import { Semaphore } from '@cluster/runtime'
import { HttpClient, type HttpRequest } from '@cluster/runtime/http'
import type { Endpoint } from './endpoint.ts'
import { TransportError } from './transport-error.ts'

const CONNECT_TIMEOUT_MS = 10_000
/** Idle connections are closed after this long. */
const IDLE_MS = 30_000
/** Idle time before the operating system sends TCP keep-alive probes. */
const TCP_KEEP_ALIVE_MS = 60_000

/** `signal` destroys the client's connections. */
export const clientOf = ({ origin, socketPath }: Endpoint, signal: AbortSignal): HttpClient =>
  new HttpClient(origin, {
    socketPath,
    signal,
    connectTimeoutMs: CONNECT_TIMEOUT_MS,
    // This timeout only closes idle connections. Each request has its own deadline.
    pool: { keepAlive: true, keepAliveMsecs: TCP_KEEP_ALIVE_MS, timeout: IDLE_MS },
  })

/** A pool of keep-alive connections to the daemon, opened on demand. */
export class Pool {
  /** How often the last open connection has closed. */
  disconnects = 0
  readonly #sockets = new Set<Socket>()
  readonly #client: HttpClient
  readonly #closed: AbortSignal
  /**
   * One permit per connection. Requests wait here rather than in Node's HTTP agent, which would open a
   * connection even for a cancelled request.
   */
  readonly #permits: Semaphore

  /** When `closed` aborts, all running, queued and future requests fail. */
  constructor(endpoint: Endpoint, connections: number, closed: AbortSignal) {
    this.#client = clientOf(endpoint, closed)
    this.#closed = closed
    this.#permits = new Semaphore(connections)
  }

  /** Starts a request once a connection is free. The caller must end it. `signal` only cancels the wait. */
  async request(head: Pick<HttpRequest, 'method' | 'path' | 'headers'>, signal: AbortSignal): Promise<ClientRequest> {
    if (!this.#permits.tryAcquire()) await this.#permits.acquire(signal)
    try {
      if (this.#closed.aborted) throw new TransportError(this.#closed.reason)
      const request = this.#client.request(head)
      if (!request.reusedSocket) request.once('socket', (socket) => this.#track(socket))
      return request.once('close', () => this.#permits.release())
    } catch (err) {
      this.#permits.release()
      throw err
    }
  }

  #track(socket: Socket): void {
    this.#sockets.add(socket)
    socket.once('close', () => {
      if (this.#sockets.delete(socket) && this.#sockets.size === 0) this.disconnects++
    })
  }
}
