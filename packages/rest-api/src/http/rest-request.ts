import type { IncomingMessage, ServerResponse } from 'node:http'
import { type Clock, ClusterError } from '@cluster/interface'
import type { FastifyReply } from 'fastify'
import { BodyChunks } from './body-chunks.ts'
import { parseQuery, type Query } from './query.ts'
import type { WriteParameters } from './write-parameters.ts'

/** Milliseconds for reading the body of a request, except for uploads. */
const BODY_MS = 30_000

/** What fastify knows about a request after it has found the route. */
export interface RouteFacts {
  readonly params?: Readonly<Record<string, string | undefined>>
  readonly user?: string | undefined
  readonly reply?: FastifyReply
}

/** A request for the handlers. Everything is computed only when a handler needs it. */
export class RestRequest {
  readonly params: Readonly<Record<string, string | undefined>>
  /** Who asks, if credentials are configured. */
  readonly user: string | undefined
  readonly #reply: FastifyReply | undefined
  readonly #raw: IncomingMessage
  readonly #res: ServerResponse
  readonly #clock: Clock
  #signal: AbortSignal | undefined
  #query: Query | undefined
  #chunks: BodyChunks | undefined

  constructor(res: ServerResponse, clock: Clock, { params = {}, user, reply }: RouteFacts = {}) {
    this.params = params
    this.user = user
    this.#reply = reply
    this.#raw = res.req
    this.#res = res
    this.#clock = clock
  }

  get query(): Query {
    if (this.#query === undefined) {
      const url = this.#raw.url ?? ''
      const mark = url.indexOf('?')
      this.#query = parseQuery(mark < 0 ? '' : url.slice(mark + 1))
    }
    return this.#query
  }

  /** Replaces the query by its checked form. Throws BAD_REQUEST. */
  checkQuery(parameters: WriteParameters): void {
    this.#query = parameters.read(this.query)
  }

  /** Sets a header that the answer will have, even if it is an error. */
  setHeader(name: string, value: string): void {
    this.#reply?.header(name, value)
  }

  /** The IP address from which the request came. For HTTP over libp2p, the id of the peer. */
  get address(): string | undefined {
    return this.#raw.socket.remoteAddress
  }

  /** Whether the client speaks TLS, with this server or with a proxy before it. */
  get isEncrypted(): boolean {
    return 'encrypted' in this.#raw.socket || this.#raw.headers['x-forwarded-proto'] === 'https'
  }

  /** Fires if the connection is lost before the answer is complete. */
  get signal(): AbortSignal {
    if (this.#signal === undefined) {
      const controller = new AbortController()
      this.#res.once('close', () => {
        if (!this.#res.writableFinished) controller.abort()
      })
      this.#signal = controller.signal
    }
    return this.#signal
  }

  header(name: 'content-type' | 'content-length' | 'last-event-id'): string {
    const value = this.#raw.headers[name]
    return Array.isArray(value) ? (value[0] ?? '') : (value ?? '')
  }

  /** Whether the request has a body. */
  get hasBody(): boolean {
    const { 'content-length': length = '0', 'transfer-encoding': encoding } = this.#raw.headers
    return length !== '0' || encoding !== undefined
  }

  /**
   * The body as it arrives. If an iteration ends early, the request stays open, so that it can be answered, and the
   * next iteration continues there.
   */
  get stream(): AsyncIterable<Uint8Array> {
    const chunks = this.#body()
    return { [Symbol.asyncIterator]: () => ({ next: () => chunks.next() }) }
  }

  #body(): BodyChunks {
    this.#chunks ??= new BodyChunks(this.#raw)
    return this.#chunks
  }

  /**
   * Reads and ignores the rest of the body, up to so many bytes or milliseconds. Many clients read the answer only when
   * they have sent everything.
   */
  async drain(maxBytes: number, maxMs: number, clock: Clock): Promise<void> {
    let left = maxBytes
    const read = async () => {
      for await (const { length } of this.stream) {
        left -= length
        if (left < 0) return
      }
    }
    await new Promise<void>((resolve) => {
      const end = () => {
        left = -1
        timer.cancel()
        resolve()
      }
      const timer = clock.schedule(maxMs, end)
      this.#res.once('close', end)
      read().then(end, end)
    })
  }

  /** Reads the whole body. Throws BAD_REQUEST if it has more than `limit` bytes, or if it takes too long. */
  async body(limit: number): Promise<Uint8Array> {
    const body = this.#body()
    const late = this.#clock.schedule(BODY_MS, () => {
      this.#res.shouldKeepAlive = false
      body.fail(new ClusterError('BAD_REQUEST', { why: `the request body did not come within ${BODY_MS / 1_000} s` }))
    })
    try {
      return await this.#upTo(limit)
    } finally {
      late.cancel()
    }
  }

  async #upTo(limit: number): Promise<Uint8Array> {
    const chunks: Uint8Array[] = []
    let size = 0
    for await (const chunk of this.stream) {
      size += chunk.length
      if (size > limit) {
        // The rest must be read. Otherwise Node would not notice that the client has disconnected.
        this.#chunks?.discard()
        throw new ClusterError('BAD_REQUEST', { why: `request body exceeds ${limit} bytes` })
      }
      chunks.push(chunk)
    }
    return Buffer.concat(chunks)
  }
}
