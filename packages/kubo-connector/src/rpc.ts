import type { IncomingHttpHeaders } from 'node:http'
import { writeErrorOf } from '@cluster/connector-kit'
import { type Clock, ClusterError, formatGoDuration, type Logger } from '@cluster/interface'
import { Deadline, yieldToEventLoop } from '@cluster/runtime'
import { allocateBuffer } from '@cluster/runtime/buffers'
import { HttpClient } from '@cluster/runtime/http'
import { jsonLines } from '@cluster/runtime/text'
import * as z from 'zod'
import { burstsTo, type SendBurst } from './burst.ts'
import { Circuit } from './circuit.ts'
import { Pool } from './connections.ts'
import type { Endpoint } from './endpoint.ts'
import { type KuboResponse, send } from './response.ts'
import { TransportError } from './transport-error.ts'

/**
 * Maximum number of connections for each kind of call. Each kind has its own pool, so that a short call such as `id`
 * never waits behind a pin request or a lookup of hundreds of CIDs. Connections are opened on demand.
 */
const POOLS = { long: 512, short: 32, lookup: 4 }
const BURST_TIMEOUT_MS = 2_000
/** How long pipelining stays disabled after pipelined requests fail. A proxy in front of Kubo may not support it. */
const NO_BURSTS_MS = 60_000
const PROBE_TIMEOUT_MS = 10_000
const COMMAND_LINE_TIMEOUT_MS = 2_000
/** Maximum size of a buffered response. Any block is smaller, and so is a list of 100,000 swarm peers. */
const MAX_RESPONSE_BYTES = 64 * 1024 * 1024
/** Yield to the event loop after this many bytes of a list. Node reads up to 2 MiB from a socket without yielding. */
const YIELD_BYTES = 16 * 1024

export interface KuboRpcOptions {
  endpoint: Endpoint
  /** The configured multiaddress, for logs and errors. */
  address: string
  authorization: string
  clock: Clock
  log: Logger
}

export interface Body {
  type: string
  /** After a stream, Kubo may close the connection: it does so unless it has read the last, empty chunk. */
  content: Uint8Array | AsyncIterable<Uint8Array>
}

export interface Call {
  /** The path after `/api/v0/`, with the query. */
  path: string
  /**
   * The call is aborted when this deadline expires. To get an idle timeout instead of a limit on the total time,
   * restart the deadline whenever the call makes progress.
   */
  deadline: Deadline
  kind: keyof typeof POOLS
  body?: Body
  /**
   * Kubo has only one error code, so expected errors such as `… is not pinned` are recognized by their message. The
   * call does not throw for those.
   */
  isExpectedError?: (message: string) => boolean
  onHeaders?: (headers: IncomingHttpHeaders) => void
}

/** A cluster's proxy answers `require-stored` in this header (docs/reference/apis.md#the-ipfs-proxy). */
export const STORED_HEADER = 'x-cluster-stored'

/** A reverse proxy may replace the `Server` header. */
export const isFromClusterProxy = (headers: IncomingHttpHeaders): boolean =>
  STORED_HEADER in headers || String(headers.server).startsWith('ipfs-cluster/')

const kuboError = z.object({ Message: z.string() })

/** Status codes that a proxy returns when Kubo is unreachable. Kubo never sends them itself. */
const PROXY_FAILURES = new Set([407, 502, 503, 504])

/** An HTTP client for Kubo's RPC API. Handles connection pooling, Kubo's error formats and daemon outages. */
export class KuboRpc {
  /** Whether any response has come from the IPFS proxy of another cluster. */
  isClusterProxy = false
  readonly #options: KuboRpcOptions
  readonly #pools: Readonly<Record<Call['kind'], Pool>>
  readonly #headers: Readonly<Record<string, string>>
  readonly #circuit: Circuit
  readonly #sendBurst: SendBurst
  /** Names the proxy of HTTP_PROXY or HTTPS_PROXY, for messages. */
  readonly #via: string
  readonly #closed = new AbortController()
  #failures = 0
  #noBurstsUntil = Number.NEGATIVE_INFINITY

  constructor(options: KuboRpcOptions) {
    this.#options = options
    const { clock, log, address } = options
    this.#pools = {
      short: new Pool(options.endpoint, POOLS.short, this.#closed.signal),
      long: new Pool(options.endpoint, POOLS.long, this.#closed.signal),
      lookup: new Pool(options.endpoint, POOLS.lookup, this.#closed.signal),
    }
    this.#headers = options.authorization === '' ? {} : { authorization: options.authorization }
    this.#sendBurst = burstsTo(options.endpoint, this.#headers)
    this.#via = new HttpClient(options.endpoint.origin, { socketPath: options.endpoint.socketPath }).via
    // Proxies time out on long pins, and drop the trailer in which Kubo reports errors.
    if (this.#via !== '')
      log.warn('requests to IPFS go through a proxy: add its host to NO_PROXY, unless that is intended', {
        address: address + this.#via,
      })
    this.#circuit = new Circuit({ address, clock, log, probe: () => this.#probe() })
  }

  get clock(): Clock {
    return this.#options.clock
  }

  /** Only an open connection shows that Kubo has not restarted between two calls. A peer's regular calls keep one open. */
  get outages(): number {
    return this.#failures + this.#pools.short.disconnects
  }

  close(): void {
    this.#closed.abort()
  }

  /** Creates a deadline for a call. Restart it on each chunk to get an idle timeout. 0 means no limit. */
  deadline(path: string, ms: number, outer?: AbortSignal): Deadline {
    const expired = () =>
      new ClusterError('IPFS_FAILED', { why: `IPFS did not respond (${path}) within ${formatGoDuration(ms)}` })
    return new Deadline(this.#options.clock, ms, { signal: outer, expired })
  }

  /** Returns the whole response, parsed as JSON and validated against the schema. */
  async json<S extends z.ZodType>(schema: S, call: Call, reviver?: Reviver): Promise<z.output<S>> {
    const text = new TextDecoder().decode(await this.bytes(call))
    const parsed = schema.safeParse(parseJson(text, reviver))
    if (!parsed.success) {
      throw new ClusterError('IPFS_FAILED', {
        why: `IPFS request (${call.path}) got an unexpected response: ${text.slice(0, 200)}`,
      })
    }
    return parsed.data
  }

  /** Returns the whole response body, or an empty one for an error that `isExpectedError` accepts. */
  async bytes(call: Call): Promise<Uint8Array> {
    const response = await this.#open(call)
    if (response === undefined) return new Uint8Array()
    try {
      const bytes = await readAll(call.path, response)
      this.#checkEnd(call, response)
      return bytes
    } catch (err) {
      throw this.#failureOf(call, err)
    } finally {
      response.close()
    }
  }

  /**
   * Yields a response's objects as they arrive, one array per chunk. Throws on errors in the stream or its trailer.
   * Yields nothing for an error that `isExpectedError` accepts.
   */
  async *objects<S extends z.ZodType>(schema: S, call: Call): AsyncGenerator<z.output<S>[]> {
    const response = await this.#open(call)
    if (response === undefined) return
    try {
      for await (const values of jsonLines(this.#chunks(call, response), JSON.parse))
        yield values.map((value) => checked(schema, call, value))
      this.#checkEnd(call, response)
    } catch (cause) {
      if (!(cause instanceof SyntaxError)) throw cause
      throw new ClusterError('IPFS_FAILED', { why: `IPFS sent invalid JSON: ${cause.message}` }, { cause })
    } finally {
      response.close()
    }
  }

  async *#chunks(call: Call, response: KuboResponse): AsyncGenerator<Buffer> {
    let bytes = 0
    for (let chunk = await this.#next(call, response); chunk; chunk = await this.#next(call, response)) {
      yield chunk
      bytes += chunk.length
      if (bytes < YIELD_BYTES) continue
      bytes = 0
      await yieldToEventLoop()
    }
  }

  /**
   * The daemon's arguments, or none if they are not served. No RPC command reports `--repo-dir`: even `RepoPath` in
   * `repo/stat` ignores it. A failure is no outage, since a reverse proxy may drop all requests outside `/api/v0`.
   */
  async commandLine(signal: AbortSignal | undefined): Promise<readonly string[]> {
    const path = '/debug/pprof/cmdline'
    using deadline = this.deadline(path, COMMAND_LINE_TIMEOUT_MS, signal)
    try {
      const request = { method: 'GET', path, headers: this.#headers, body: null } as const
      const response = await send(this.#pools.long, request, deadline.signal)
      const text = new TextDecoder().decode(await readAll(path, response))
      return response.status === 200 ? text.split('\0') : []
    } catch (err) {
      signal?.throwIfAborted()
      this.#options.log.debug('cannot read the command line of the IPFS daemon', { err })
      return []
    }
  }

  /** Pipelines many requests (see burst.ts). Returns the raw responses, or an empty string on any failure. */
  async burst(paths: readonly string[]): Promise<string> {
    const { clock, log } = this.#options
    if (clock.monotonic() < this.#noBurstsUntil) return ''
    using deadline = this.deadline(`${paths.length} pipelined requests`, BURST_TIMEOUT_MS, this.#closed.signal)
    try {
      return await this.#sendBurst(
        paths.map((path) => `/api/v0/${path}`),
        deadline.signal,
      )
    } catch (err) {
      log.debug('pipelined IPFS requests failed: sending them one by one', { err })
      this.#noBurstsUntil = clock.monotonic() + NO_BURSTS_MS
      return ''
    }
  }

  /** Sends the request. Returns undefined for an error that `isExpectedError` accepts. */
  async #open(call: Call): Promise<KuboResponse | undefined> {
    const { signal } = call.deadline
    if (!this.#circuit.closed) await this.#circuit.pass(signal)
    signal.throwIfAborted()
    const headers = call.body === undefined ? this.#headers : { ...this.#headers, 'content-type': call.body.type }
    const request = { path: `/api/v0/${call.path}`, headers, body: call.body?.content ?? null }
    let response: KuboResponse
    let failure: ErrorResponse | undefined
    try {
      response = await send(this.#pools[call.kind], request, signal)
      failure = await readError(call.path, response, this.#via)
    } catch (err) {
      throw this.#failureOf(call, err)
    }
    this.#circuit.answered()
    this.isClusterProxy ||= isFromClusterProxy(response.headers)
    call.onHeaders?.(response.headers)
    if (failure === undefined) return response
    const { message, text } = failure
    if (message !== undefined && call.isExpectedError?.(message)) return undefined
    if (message !== undefined) throw ipfsError(call, response.status, message)
    const why = `IPFS request failed (is it running?) (${call.path}). Code ${response.status}${this.#via}: ${text.slice(0, 1_000)}`
    throw new ClusterError('IPFS_FAILED', { why })
  }

  async #next(call: Call, response: KuboResponse): Promise<Buffer | undefined> {
    try {
      return await response.next()
    } catch (err) {
      throw this.#failureOf(call, err)
    }
  }

  /** Throws if the `X-Stream-Error` trailer is set. Apart from that trailer, an aborted response looks complete. */
  #checkEnd(call: Call, response: KuboResponse): void {
    const failure = response.trailers['x-stream-error']
    if (failure === undefined || call.isExpectedError?.(String(failure))) return
    throw ipfsError(call, response.status, String(failure))
  }

  /**
   * Returns the error to throw for a failed call. Only a `TransportError` opens the circuit. Any other error is the
   * caller's own, and must not fail the calls of others.
   */
  #failureOf(call: Call, err: unknown): unknown {
    if (call.deadline.signal.aborted) return call.deadline.signal.reason
    if (!(err instanceof TransportError)) return err
    this.#failures++
    return this.#circuit.failed(err)
  }

  async #probe(): Promise<void> {
    using deadline = this.deadline('version', PROBE_TIMEOUT_MS)
    const request = { path: '/api/v0/version', headers: this.#headers, body: null }
    try {
      const response = await send(this.#pools.short, request, deadline.signal)
      await readError('version', response, this.#via)
      response.close()
    } catch (err) {
      throw deadline.hasPassed ? new TransportError(err) : err
    }
  }
}

interface ErrorResponse {
  text: string
  /** The error message, if it came from Kubo. */
  message: string | undefined
}

/** Reads an error response; returns undefined for a successful one. Throws if a proxy could not reach the daemon. */
async function readError(path: string, response: KuboResponse, via: string): Promise<ErrorResponse | undefined> {
  const { status } = response
  if (status === 200) return undefined
  const text = new TextDecoder().decode(await readAll(path, response))
  const message = kuboError.safeParse(parseJson(text)).data?.Message
  if (message !== undefined || !PROXY_FAILURES.has(status)) return { text, message }
  throw new TransportError(new Error(`a proxy returned status ${status}${via}: ${text.slice(0, 200)}`))
}

async function readAll(path: string, response: KuboResponse): Promise<Uint8Array> {
  const chunks: Buffer[] = []
  let size = 0
  for (let chunk = await response.next(); chunk; chunk = await response.next()) {
    size += chunk.length
    chunks.push(chunk)
    if (size <= MAX_RESPONSE_BYTES) continue
    response.close()
    throw new ClusterError('IPFS_FAILED', { why: `IPFS request (${path}): response too large` })
  }
  const [only] = chunks
  if (chunks.length === 1 && only !== undefined) return only
  // The owner of a run of blocks can free such a buffer.
  const bytes = allocateBuffer(size)
  chunks.reduce((at, chunk) => at + chunk.copy(bytes, at), 0)
  return bytes
}

/**
 * Builds the error for a failed request. The message is the same as in the Go implementation of IPFS Cluster, since
 * users and dashboards may search for that text. Kubo has only one error code, so the message decides ours.
 */
function ipfsError(call: Call, status: number, message: string): ClusterError {
  const why = `IPFS error (${call.path}). Code: ${status}. Message: ${message}`
  // Kubo repeats the path that it cannot resolve, and a client chooses that text.
  const typed = call.path.startsWith('resolve?') ? undefined : writeErrorOf(why)
  return typed ?? new ClusterError('IPFS_FAILED', { why })
}

const checked = <S extends z.ZodType>(schema: S, call: Call, value: unknown): z.output<S> => {
  if (typeof value === 'object' && value !== null && Reflect.get(value, 'Type') === 'error') {
    throw ipfsError(call, 200, String(Reflect.get(value, 'Message')))
  }
  const parsed = schema.safeParse(value)
  if (parsed.success) return parsed.data
  throw new ClusterError('IPFS_FAILED', {
    why: `IPFS request (${call.path}) got an unexpected response: ${JSON.stringify(value).slice(0, 200)}`,
  })
}

type Reviver = Parameters<typeof JSON.parse>[1]

const parseJson = (text: string, reviver?: Reviver): unknown => {
  try {
    return JSON.parse(text, reviver)
  } catch {
    return undefined
  }
}
