import type { IncomingMessage, ServerResponse } from 'node:http'
import { type AccessToken, type AccountView, type ChangeOptions, type Clock, ClusterError } from '@cluster/interface'
import { GROUP } from '@cluster/interface/api'
import type { FastifyReply } from 'fastify'
import type { Caller } from './authorization.ts'
import { BodyChunks } from './body-chunks.ts'
import type { ListParameters } from './list-parameters.ts'
import { type KnownPeers, NO_KNOWN_PEERS, parsePeer } from './peer-parameters.ts'
import { copyOf, parseQuery, type Query } from './query.ts'
import type { WriteParameters } from './write-parameters.ts'

/** Timeout for reading a request body, except for uploads. */
const BODY_TIMEOUT_MS = 30_000
const UNUSED_BODY_LIMIT = 64 * 1024

/** The results of fastify's routing and hooks. */
export interface RouteContext {
  readonly params?: Readonly<Record<string, string | undefined>>
  readonly caller?: Caller | undefined
  readonly reply?: FastifyReply
  readonly knownPeers?: KnownPeers
}

/** The request as the handlers see it. All properties are computed lazily. */
export class RestRequest implements Caller {
  readonly params: Readonly<Record<string, string | undefined>>
  /** The authenticated user, if credentials are configured. */
  readonly user: string | undefined
  readonly token: AccessToken | undefined
  readonly view: AccountView | undefined
  readonly revoked: AbortSignal | undefined
  readonly knownPeers: KnownPeers
  readonly #reply: FastifyReply | undefined
  readonly #raw: IncomingMessage
  readonly #res: ServerResponse
  readonly #clock: Clock
  #signal: AbortSignal | undefined
  #query: Query | undefined
  #chunks: BodyChunks | undefined

  constructor(res: ServerResponse, clock: Clock, { params = {}, caller, reply, knownPeers }: RouteContext = {}) {
    this.params = params
    this.user = caller?.user
    this.token = caller?.token
    this.view = caller?.view
    this.revoked = caller?.revoked
    this.knownPeers = knownPeers ?? NO_KNOWN_PEERS
    this.#reply = reply
    this.#raw = res.req
    this.#res = res
    this.#clock = clock
  }

  get raw(): IncomingMessage {
    return this.#raw
  }

  get #search(): string {
    const url = this.#raw.url ?? ''
    const mark = url.indexOf('?')
    return mark < 0 ? '' : url.slice(mark + 1)
  }

  get query(): Query {
    this.#query ??= parseQuery(this.#search)
    return this.#query
  }

  /** Validates the filters of a list, and replaces the query with its canonical form. Throws BAD_REQUEST. */
  async checkFilters(parameters: ListParameters): Promise<void> {
    this.#query = parameters.read(this.#search)
    if (this.hasBody) parameters.rejectInBody(new TextDecoder().decode(await this.body(UNUSED_BODY_LIMIT)))
  }

  /** Validates the query and replaces it with its canonical form. Throws BAD_REQUEST. */
  checkQuery(parameters: WriteParameters): void {
    this.#query = parameters.read(this.query)
  }

  /** Replaces the peer in a query parameter with its full ID. Throws BAD_REQUEST, PEER_AMBIGUOUS. */
  resolvePeerIn(parameter: string): void {
    const text = this.query.get(parameter)
    if (!text) return
    this.#query = copyOf(this.query).set(parameter, parsePeer(`parameter ${parameter} invalid`, text, this.knownPeers))
  }

  /** Like `resolvePeerIn`, for a list. */
  resolvePeersIn(parameter: string): void {
    const texts = this.query.get(parameter)?.split(',')
    if (texts === undefined) return
    const peers = texts.map((text) => parsePeer(`parameter ${parameter} invalid`, text, this.knownPeers))
    this.#query = copyOf(this.query).set(parameter, peers.join())
  }

  /** Sets a response header. The header is also sent if the request fails. */
  setHeader(name: string, value: string): void {
    this.#reply?.header(name, value)
  }

  /** The client's IP address, or its peer id for HTTP over libp2p. */
  get address(): string | undefined {
    return this.#raw.socket.remoteAddress
  }

  get group(): string | undefined {
    return (this.#raw.method === 'DELETE' && this.query.get(GROUP.name)) || undefined
  }

  /** Whether the client uses TLS, either directly or to a reverse proxy. */
  get isEncrypted(): boolean {
    return 'encrypted' in this.#raw.socket || this.#raw.headers['x-forwarded-proto'] === 'https'
  }

  /** A signal that is aborted if the connection is lost before the response is complete, or with `revoked`. */
  get signal(): AbortSignal {
    if (this.#signal === undefined) {
      const controller = new AbortController()
      const { revoked } = this
      const onRevoked = () => controller.abort(revoked?.reason)
      if (revoked?.aborted) onRevoked()
      else if (!this.#res.destroyed) revoked?.addEventListener('abort', onRevoked)
      this.#res.once('close', () => {
        revoked?.removeEventListener('abort', onRevoked)
        if (!this.#res.writableFinished) controller.abort()
      })
      this.#signal = controller.signal
    }
    return this.#signal
  }

  /** The options of a write that goes on if the client disconnects, since it may be committed already. */
  get write(): ChangeOptions {
    return this.revoked === undefined ? { by: this } : { by: this, signal: this.revoked }
  }

  header(name: 'accept' | 'content-type' | 'content-length' | 'last-event-id' | 'x-upload-sample'): string {
    const value = this.#raw.headers[name]
    return Array.isArray(value) ? (value[0] ?? '') : (value ?? '')
  }

  get hasBody(): boolean {
    const { 'content-length': length = '0', 'transfer-encoding': encoding } = this.#raw.headers
    return length !== '0' || encoding !== undefined
  }

  /**
   * The body as a stream. Breaking out of a `for await` loop does not close the request. A response can still be sent,
   * and a later loop continues with the next chunk.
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
   * Discards the rest of the body, up to `maxBytes` or `maxMs`. Many clients only read the response once they have sent
   * the whole request.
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

  /** Reads the whole body. Throws BAD_REQUEST if it exceeds `limit` bytes or times out. */
  async body(limit: number): Promise<Uint8Array> {
    const body = this.#body()
    const timer = this.#clock.schedule(BODY_TIMEOUT_MS, () => {
      this.#res.shouldKeepAlive = false
      body.fail(
        new ClusterError('BAD_REQUEST', { why: `the request body did not arrive within ${BODY_TIMEOUT_MS / 1_000} s` }),
      )
    })
    try {
      return await this.#upTo(limit)
    } finally {
      timer.cancel()
    }
  }

  async #upTo(limit: number): Promise<Uint8Array> {
    const chunks: Uint8Array[] = []
    let size = 0
    for await (const chunk of this.stream) {
      size += chunk.length
      if (size > limit) {
        // Keep consuming the body, or Node would not notice when the client disconnects.
        this.#chunks?.discard()
        throw new ClusterError('BAD_REQUEST', { why: `request body exceeds ${limit} bytes` })
      }
      chunks.push(chunk)
    }
    return Buffer.concat(chunks)
  }
}
