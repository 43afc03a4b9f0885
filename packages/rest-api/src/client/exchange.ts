import type { StateAge } from '@cluster/interface'
import { errorText, withToJson } from '@cluster/interface'
import { asList, type Codec, parseJson, ROUTES, type Route, type RouteName, type ValueOf } from '@cluster/interface/api'
import { jsonLines } from '@cluster/runtime/text'
import { parseAge } from '../contract/age-headers.ts'
import { decodeInBandError, NDJSON } from '../contract/in-band-error.ts'
import { type Endpoint, endpointText } from './host.ts'
import { isTransportError, RestError, responseError } from './rest-error.ts'
import { checkType, cutByProxy, foreignError, isCutOff, isEmptySuccess, isThroughProxy } from './reverse-proxy.ts'
import type { Transport, TransportResponse } from './transport.ts'

export interface CallOptions {
  readonly signal?: AbortSignal | undefined
}

export interface RemovalOptions extends CallOptions {
  /** A random text. Removals with the same one are one operation in the history. */
  readonly group?: string | undefined
}

/** Options for requests that a peer answers from its local copy of the pinset. */
export interface ReadOptions extends CallOptions {
  /** If true, the response reflects every write that any peer acknowledged before the call. Go peers ignore this. */
  readonly consistent?: boolean
  /**
   * Receives information on how stale the peer's copy of the pinset was. The callback runs before the method returns or
   * throws. Go peers do not report staleness.
   */
  readonly onAge?: ((age: StateAge) => void) | undefined
}

export interface Call extends CallOptions {
  readonly onAge?: ReadOptions['onAge']
  /** Receives the headers of a list before its first item. */
  readonly onHeaders?: (header: (name: string) => string | undefined) => void
  /** Values for the placeholders (`:name` and `*`) in the route's path. */
  readonly params?: Readonly<Record<string, string>>
  /** The query string, including the `?`. */
  readonly query?: string
  readonly body?: string | AsyncIterable<Uint8Array>
  /** True for a response that never ends, which is exempt from the timeout. */
  readonly isEndless?: boolean
  /**
   * If true, the call fails unless the response is NDJSON. Peers that do not send NDJSON are Go peers, which would
   * silently ignore the filters in the query.
   */
  readonly requiresNdjson?: boolean
  /** If true, a response with any status will do. */
  readonly isProbe?: boolean
  readonly headers?: Readonly<Record<string, string>>
}

export interface ExchangeDeps {
  readonly endpoints: readonly [Endpoint, ...Endpoint[]]
  readonly transport: Transport
  readonly headers: Readonly<Record<string, string>>
  /** Timeout for a request, including reading its response. 0 means no limit. */
  readonly timeoutMs: number
}

const PROBE_TIMEOUT_MS = 2_000

/**
 * Substitutes `params` into the route's path, in a single pass because a value may itself contain `*`. Throws TypeError
 * for an empty value.
 */
const pathOf = (route: Route, params: Readonly<Record<string, string>>): string =>
  route.path.replace(/:(\w+)|\*/g, (_, name?: string) => {
    if (name === undefined) return (params['*'] ?? '').split('/').map(encodeURIComponent).join('/')
    const value = params[name]
    // Reject an empty value, which would produce the path of another route, such as `/pins/` for `/pins/:hash`.
    if (!value) throw new TypeError(`the ${name} of ${route.method} ${route.path} is empty`)
    return encodeURIComponent(value)
  })

const readAll = async (body: AsyncIterable<Uint8Array>): Promise<string> => {
  const decoder = new TextDecoder()
  let text = ''
  for await (const chunk of body) text += decoder.decode(chunk, { stream: true })
  return text + decoder.decode()
}

/** If a result is no JSON, its type tells more about the cause than the parser does. */
function resultOf(text: string, response: TransportResponse, endpoint: Endpoint): ReturnType<typeof parseJson> {
  try {
    return parseJson(text)
  } catch (err) {
    checkType(response, 'application/json', endpointText(endpoint))
    throw err
  }
}

/** Reads an error response. One that is not the API's may be the page of a proxy, which says nothing about the cluster. */
async function failureOf(endpoint: Endpoint, response: TransportResponse): Promise<RestError> {
  const { status, via } = response
  const body = await readAll(response.body)
  const code = response.header('x-cluster-error')
  if (code !== undefined || response.header('content-type')?.includes('json')) return responseError(status, body, code)
  if (!via) return foreignError(status, body)
  return new RestError(status, `${endpointText(endpoint)}: HTTP status ${status}${via}`)
}

/**
 * Returns why a response from an HTTP proxy cannot be relied on. Lists and archives have no end marker, so only HTTP's
 * framing shows that they are whole.
 */
function proxyFault({ via, status, header }: TransportResponse, { answer }: Route): string | undefined {
  if (!via || status === 204 || answer.kind === 'one') return undefined
  if (header('content-type') === undefined && status === 200) return 'the response is not from the API'
  if (header('content-length') === undefined && header('transfer-encoding') === undefined)
    return 'the response has neither a length nor chunks, so a part of it would pass for the whole'
  return undefined
}

const MAY_BE_APPLIED = 'The request may or may not have been applied: check before you repeat it'

/** Whether the connection broke or timed out, as opposed to being refused. `fetch` nests the cause one level deeper. */
function isLostResponse(err: unknown): err is RestError {
  if (!isTransportError(err)) return false
  for (let { cause } = err; cause instanceof Error; cause = cause.cause)
    if (cause.name === 'TimeoutError' || ('code' in cause && LOST_CODES.includes(`${cause.code}`))) return true
  return false
}
const LOST_CODES = ['ECONNRESET', 'EPIPE', 'UND_ERR_SOCKET']

const transportError = (endpoint: Endpoint, err: unknown): RestError =>
  err instanceof RestError
    ? err
    : new RestError(0, `${endpointText(endpoint)}: ${textOf(err)}`, undefined, { cause: err })

/**
 * Returns a readable message for a network error. Node's own message is empty if the host has several addresses. If the
 * server does not use TLS, Node misleadingly reports "wrong version number".
 */
const textOf = (err: unknown): string => {
  if (err instanceof AggregateError) return err.errors.map(textOf).join('; ')
  if (err instanceof Error && /wrong version number/.test(err.message)) return 'the server does not speak https'
  if (err instanceof Error && err.cause instanceof Error && err.cause.name === 'TimeoutError')
    return 'timeout: the response took too long'
  return errorText(err)
}

/**
 * Yields the chunks of a response body. If the timeout interrupts the body, the thrown error has the timeout as its
 * cause. Without that cause, the error would only say "aborted".
 */
async function* timed(body: AsyncIterable<Uint8Array>, timeout: AbortSignal): AsyncIterable<Uint8Array> {
  try {
    yield* body
  } catch (err) {
    throw timeout.aborted ? new Error('aborted', { cause: timeout.reason }) : err
  }
}

/**
 * Wraps the content of an upload. If reading the content throws, the returned `failure` function reports that error.
 */
const watched = (content: AsyncIterable<Uint8Array>) => {
  let failure: unknown
  const body = async function* (): AsyncIterable<Uint8Array> {
    try {
      yield* content
    } catch (err) {
      failure = err
      throw err
    }
  }
  return { body: body(), failure: () => failure }
}

/** Returns the codec of a route. TypeScript cannot infer that it decodes that route's value type, so callers cast. */
const codecOf = (name: RouteName): Codec<unknown> | undefined => {
  const { answer }: Route = ROUTES[name]
  return 'codec' in answer ? answer.codec : undefined
}

/** Sends each call to the first reachable host, and decodes the response with the route's codec. */
export class Exchange {
  readonly #deps: ExchangeDeps
  /** Index of the host that responded last, which is tried first. */
  #current = 0

  constructor(deps: ExchangeDeps) {
    this.#deps = deps
  }

  async one<N extends RouteName>(name: N, call: Call = {}): Promise<ValueOf<N>> {
    const { response, endpoint } = await this.#send(name, call)
    try {
      const text = await readAll(response.body)
      return withToJson(codecOf(name)?.decode(resultOf(text, response, endpoint))) as ValueOf<N>
    } catch (err) {
      throw transportError(endpoint, err)
    }
  }

  /**
   * Yields the items of a streamed response. The request is sent when the iteration starts, and is cancelled if the
   * iteration ends early.
   */
  async *stream<N extends RouteName>(name: N, call: Call = {}): AsyncIterable<ValueOf<N>> {
    const codec = codecOf(name) as Codec<ValueOf<N>>
    // Ask for NDJSON, so that the server reports errors in the body. Otherwise it would use HTTP trailers, which carry
    // no error code and which some transports cannot read. Go peers always use trailers.
    const headers = { ...call.headers, accept: NDJSON }
    const { response, endpoint } = await this.#send(name, { ...call, headers })
    if (call.requiresNdjson && response.status === 200 && response.header('content-type') !== NDJSON) {
      // Cancel the request, by starting to iterate over the body and leaving the loop immediately.
      for await (const _ of response.body) break
      throw new RestError(
        501,
        `${endpointText(endpoint)} does not support selecting pins: it would ignore the filters and list all pins`,
      )
    }
    call.onHeaders?.(response.header)
    try {
      for await (const batch of jsonLines(response.body, parseJson))
        for (const json of batch) {
          const error = decodeInBandError(json)
          if (error !== undefined) throw new RestError(error.status, error.message, error.code, error)
          // With `stream-channels=false`, an upload sends all its items as one list, which Go writes as `null` if empty.
          if (ROUTES[name].answer.kind === 'add' && (json === null || Array.isArray(json)))
            yield* withToJson(asList(json).map(codec.decode))
          else yield withToJson(codec.decode(json))
        }
    } catch (err) {
      throw transportError(endpoint, err)
    }
    const errors = response.trailer('x-stream-error').filter((text) => text !== '')
    if (errors.length > 0) throw new RestError(500, errors.join('; '))
  }

  /** Yields the bytes of a text response as they arrive. Throws if the response is truncated. */
  async *text(name: RouteName, call: Call = {}): AsyncIterable<Uint8Array> {
    const { response, endpoint } = await this.#send(name, call)
    try {
      yield* response.body
    } catch (err) {
      throw transportError(endpoint, err)
    }
  }

  /** Yields the bytes of a download, unless `check` throws for its headers. Throws if the response is truncated. */
  async *download(
    call: Call,
    check: (response: TransportResponse) => void,
    name: 'file' | 'tar' = 'file',
  ): AsyncIterable<Uint8Array> {
    const { response, endpoint } = await this.#send(name, call)
    let bytes = 0
    try {
      for await (const chunk of response.body) {
        // Check inside the loop, because leaving it is what cancels the request.
        if (bytes === 0) check(response)
        bytes += chunk.length
        yield chunk
      }
      if (bytes === 0) check(response)
    } catch (cause) {
      if (cause instanceof RestError) throw cause
      const why = `the download was cut short after ${bytes} bytes (${textOf(cause)})`
      const hint = "The connection broke, or the peer could not read the content: the peer's log has the cause"
      throw new RestError(0, `${endpointText(endpoint)}: ${why}. ${hint}`, undefined, { cause })
    }
  }

  /** Sends an upload and yields the items of the response. */
  async *uploaded<N extends RouteName>(
    name: N,
    call: Call & { body: AsyncIterable<Uint8Array> },
  ): AsyncIterable<ValueOf<N>> {
    const upload = this.#prepareUpload(call)
    try {
      yield* this.stream(name, { ...call, body: upload.body })
    } catch (err) {
      throw await upload.explain(err)
    }
  }

  /** Like `uploaded`, for a response with one value. */
  async uploadedOne<N extends RouteName>(
    name: N,
    call: Call & { body: AsyncIterable<Uint8Array> },
  ): Promise<ValueOf<N>> {
    const upload = this.#prepareUpload(call)
    try {
      return await this.one(name, { ...call, body: upload.body })
    } catch (err) {
      throw await upload.explain(err)
    }
  }

  #prepareUpload({ body, signal }: CallOptions & { body: AsyncIterable<Uint8Array> }) {
    const content = watched(body)
    const startedAt = performance.now()
    const explain = async (err: unknown): Promise<unknown> => {
      // If reading the content to upload failed, report that error. The broken connection is only its consequence.
      const failure = content.failure()
      if (failure !== undefined || signal?.aborted || !isCutOff(err)) return failure ?? err
      const elapsedMs = performance.now() - startedAt
      return (await this.#answersThroughProxy()) ? cutByProxy(err, elapsedMs) : err
    }
    return { body: content.body, explain }
  }

  /** Tells a peer that has gone away from a reverse proxy that has ended one request. */
  async #answersThroughProxy(): Promise<boolean> {
    const { endpoints } = this.#deps
    try {
      const signal = AbortSignal.timeout(PROBE_TIMEOUT_MS)
      const response = await this.#try(endpoints[this.#current] ?? endpoints[0], ROUTES.version, { signal })
      await readAll(response.body)
      return !response.via && isThroughProxy(response)
    } catch {
      // The upload's own error is the one to report.
      return false
    }
  }

  async #send(name: RouteName, call: Call): Promise<{ response: TransportResponse; endpoint: Endpoint }> {
    const { endpoints } = this.#deps
    // A write without a response may have been applied, so it is sent only once, to a host that has just responded.
    const isRead = ROUTES[name].method === 'GET'
    if (!isRead && endpoints.length > 1) {
      const { response } = await this.#send('version', { signal: call.signal, isProbe: true })
      await readAll(response.body)
    }
    const maxAttempts = isRead ? endpoints.length : 1
    for (let i = 0; ; i++) {
      const index = (this.#current + i) % endpoints.length
      const endpoint = endpoints[index] ?? endpoints[0]
      try {
        const response = await this.#try(endpoint, ROUTES[name], call)
        this.#current = index
        return { response, endpoint }
      } catch (err) {
        // An upload has advice of its own.
        if (!isRead && typeof call.body !== 'object' && isLostResponse(err) && !call.signal?.aborted)
          throw new RestError(0, `${err.message}. ${MAY_BE_APPLIED}`, undefined, { cause: err.cause })
        if (!isTransportError(err) || i + 1 >= maxAttempts || call.signal?.aborted) throw err
      }
    }
  }

  async #try(endpoint: Endpoint, route: Route, call: Call): Promise<TransportResponse> {
    const { transport, headers, timeoutMs } = this.#deps
    const { params = {}, query = '', body, signal } = call
    const timeout = timeoutMs > 0 && !call.isEndless ? timeoutSignal(timeoutMs) : undefined
    const signals = [signal, timeout].filter((limit) => limit !== undefined)
    try {
      const response = await transport({
        endpoint,
        method: route.method,
        path: pathOf(route, params) + query,
        headers: { ...headers, ...call.headers },
        ...(body === undefined ? {} : { body }),
        signal: signals.length > 1 ? AbortSignal.any(signals) : signals[0],
      })
      if (call.isProbe) return response
      const age = call.onAge === undefined ? undefined : parseAge(response.header)
      if (age !== undefined) call.onAge?.(age)
      const expected =
        route.answer.kind === 'one' && route.answer.status !== undefined ? [200, 503] : [200, 202, 204, 206]
      if (!expected.includes(response.status)) throw await failureOf(endpoint, response)
      if (typeof body === 'object' && !response.via && isEmptySuccess(response)) {
        await readAll(response.body)
        throw new RestError(502, `${endpointText(endpoint)}: the response is empty, and not from the API`)
      }
      const fault = proxyFault(response, route)
      if (fault === undefined) return timeout ? { ...response, body: timed(response.body, timeout) } : response
      // Leaving the loop cancels the request.
      for await (const _ of response.body) break
      const fix = 'Fix: use HTTPS, or add the host to NO_PROXY'
      throw new RestError(502, `${endpointText(endpoint)}: ${fault}${response.via}. ${fix}`)
    } catch (err) {
      throw transportError(endpoint, err)
    }
  }
}

/** `AbortSignal.timeout` rejects fractions, and fires at once after more than 2^31 - 1 ms, which is 24 days. */
const timeoutSignal = (ms: number): AbortSignal => AbortSignal.timeout(Math.min(Math.ceil(ms), 2 ** 31 - 1))
