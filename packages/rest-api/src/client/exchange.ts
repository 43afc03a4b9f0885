import type { AddedOutput, StateAge } from '@cluster/interface'
import { errorText, jsonList } from '@cluster/interface'
import { parseAge } from '../contract/age-headers.ts'
import type { Codec } from '../contract/codec.ts'
import { decodeInBandError, NDJSON } from '../contract/in-band-error.ts'
import { parseJson } from '../contract/json-values.ts'
import type { Route } from '../contract/route.ts'
import { ROUTES, type RouteName, type ValueOf } from '../contract/routes.ts'
import { type Endpoint, endpointText } from './host.ts'
import { jsonLines } from './lines.ts'
import { isTransportError, RestError, responseError } from './rest-error.ts'
import type { Transport, TransportResponse } from './transport.ts'

export interface CallOptions {
  readonly signal?: AbortSignal | undefined
}

/** Options for calls that a peer serves from its local pinset. */
export interface ReadOptions extends CallOptions {
  /** If true, the response reflects every write that any peer acknowledged before the call. Go peers ignore this. */
  readonly consistent?: boolean
  /** Receives the staleness of the response, before its first value or its error. Go peers do not report it. */
  readonly onAge?: ((age: StateAge) => void) | undefined
}

export interface Call extends CallOptions {
  readonly onAge?: ReadOptions['onAge']
  /** Values for the `:names` and the `*` of the route's path. */
  readonly params?: Readonly<Record<string, string>>
  /** The query string, including the `?`. */
  readonly query?: string
  readonly body?: string | AsyncIterable<Uint8Array>
  /** True for a response that never ends, which is exempt from the timeout. */
  readonly isEndless?: boolean
  /** Fail unless the response is NDJSON. This detects older peers, which silently ignore the query. */
  readonly requiresNdjson?: boolean
  readonly headers?: Readonly<Record<string, string>>
}

export interface ExchangeDeps {
  readonly endpoints: readonly [Endpoint, ...Endpoint[]]
  readonly transport: Transport
  readonly headers: Readonly<Record<string, string>>
  /** Timeout for a request, including reading its response. 0 means no limit. */
  readonly timeoutMs: number
}

/** Fills in the route's path, in one pass because a value may contain `*`. Throws TypeError for an empty value. */
const pathOf = (route: Route, params: Readonly<Record<string, string>>): string =>
  route.path.replace(/:(\w+)|\*/g, (_, name?: string) => {
    if (name === undefined) return (params['*'] ?? '').split('/').map(encodeURIComponent).join('/')
    const value = params[name]
    // An empty value would yield the path of another route, such as the one that lists all items.
    if (!value) throw new TypeError(`the ${name} of ${route.method} ${route.path} is empty`)
    return encodeURIComponent(value)
  })

const readAll = async (body: AsyncIterable<Uint8Array>): Promise<string> => {
  const decoder = new TextDecoder()
  let text = ''
  for await (const chunk of body) text += decoder.decode(chunk, { stream: true })
  return text + decoder.decode()
}

const transportError = (endpoint: Endpoint, err: unknown): RestError =>
  err instanceof RestError
    ? err
    : new RestError(0, `${endpointText(endpoint)}: ${textOf(err)}`, undefined, { cause: err })

/**
 * The message for a network error. Node's own is empty for a host with several addresses, and a misleading "wrong
 * version number" for a server without TLS.
 */
const textOf = (err: unknown): string => {
  if (err instanceof AggregateError) return err.errors.map(textOf).join('; ')
  if (err instanceof Error && /wrong version number/.test(err.message)) return 'the server does not speak https'
  if (err instanceof Error && err.cause instanceof Error && err.cause.name === 'TimeoutError')
    return 'timeout: the response took too long'
  return errorText(err)
}

/** Attaches the timeout as the cause when it interrupts a body, which would otherwise fail with a bare "aborted". */
async function* timed(body: AsyncIterable<Uint8Array>, timeout: AbortSignal): AsyncIterable<Uint8Array> {
  try {
    yield* body
  } catch (err) {
    throw timeout.aborted ? new Error('aborted', { cause: timeout.reason }) : err
  }
}

/** Wraps an upload so that `failure` returns the error, if any, that reading it threw. */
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

/** Sends each call to the first reachable host, and decodes the response with the route's codec. */
export class Exchange {
  readonly #deps: ExchangeDeps
  /** Index of the host that responded last, which is tried first. */
  #current = 0

  constructor(deps: ExchangeDeps) {
    this.#deps = deps
  }

  async one<N extends RouteName>(name: N, call: Call = {}): Promise<ValueOf<N>> {
    const { answer: kind } = ROUTES[name] satisfies Route
    const { response, endpoint } = await this.#send(name, call)
    try {
      const text = await readAll(response.body)
      // TypeScript cannot infer that a route's codec returns that route's value type.
      const codec = 'codec' in kind ? (kind.codec as Codec<ValueOf<N>>) : undefined
      return codec === undefined ? (undefined as ValueOf<N>) : codec.decode(parseJson(text))
    } catch (err) {
      throw transportError(endpoint, err)
    }
  }

  /** Yields the items of a list. The request is sent when the iteration starts, and cancelled if it ends early. */
  async *stream<T>(name: RouteName, codec: Codec<T>, call: Call = {}): AsyncIterable<T> {
    // With NDJSON, errors arrive in the body. That beats trailers, which carry no error code and which some transports
    // cannot read. Go peers always use trailers.
    const headers = { ...call.headers, accept: NDJSON }
    const { response, endpoint } = await this.#send(name, { ...call, headers })
    if (call.requiresNdjson && response.status === 200 && response.header('content-type') !== NDJSON) {
      // Leaving the loop cancels the request.
      for await (const _ of response.body) break
      throw new RestError(501, `${endpointText(endpoint)} does not support selecting pins, and would list all of them`)
    }
    try {
      for await (const batch of jsonLines(response.body))
        for (const json of batch) {
          const error = decodeInBandError(json)
          if (error !== undefined) throw new RestError(error.status, error.message, error.code)
          yield codec.decode(json)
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

  /** Yields the output of an add. A server may also send it as a single list. */
  async *added(
    codec: Codec<AddedOutput>,
    call: Call & { body: AsyncIterable<Uint8Array> },
  ): AsyncIterable<AddedOutput> {
    const listed: Codec<readonly AddedOutput[]> = {
      name: codec.name,
      encode: (list) => jsonList(list, codec.encode),
      decode: (json) => (Array.isArray(json) ? json.map(codec.decode) : json === null ? [] : [codec.decode(json)]),
    }
    for await (const lines of this.uploaded('add', listed, call)) yield* lines
  }

  /** Sends an upload and yields the items of the response. */
  async *uploaded<T>(
    name: RouteName,
    codec: Codec<T>,
    call: Call & { body: AsyncIterable<Uint8Array> },
  ): AsyncIterable<T> {
    // An upload can only be read once, so it cannot fail over to another host. Find a reachable host first.
    if (this.#deps.endpoints.length > 1) await this.one('version', { signal: call.signal })
    const upload = watched(call.body)
    try {
      yield* this.stream(name, codec, { ...call, body: upload.body })
    } catch (err) {
      // If reading the source failed, that is the root cause, not the broken connection.
      throw upload.failure() ?? err
    }
  }

  async #send(name: RouteName, call: Call): Promise<{ response: TransportResponse; endpoint: Endpoint }> {
    const { endpoints } = this.#deps
    // A stream can only be read once, so it cannot be retried on another host.
    const maxAttempts = call.body === undefined || typeof call.body === 'string' ? endpoints.length : 1
    for (let i = 0; ; i++) {
      const index = (this.#current + i) % endpoints.length
      const endpoint = endpoints[index] ?? endpoints[0]
      try {
        const response = await this.#try(endpoint, ROUTES[name], call)
        this.#current = index
        return { response, endpoint }
      } catch (err) {
        if (!isTransportError(err) || i + 1 >= maxAttempts || call.signal?.aborted) throw err
      }
    }
  }

  async #try(endpoint: Endpoint, route: Route, call: Call): Promise<TransportResponse> {
    const { transport, headers, timeoutMs } = this.#deps
    const { params = {}, query = '', body, signal } = call
    const timeout = timeoutMs > 0 && !call.isEndless ? AbortSignal.timeout(timeoutMs) : undefined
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
      const age = call.onAge === undefined ? undefined : parseAge(response.header)
      if (age !== undefined) call.onAge?.(age)
      const expected = route.answer.kind === 'one' && route.answer.status !== undefined ? [200, 503] : [200, 202, 204]
      if (expected.includes(response.status))
        return timeout ? { ...response, body: timed(response.body, timeout) } : response
      throw responseError(response.status, await readAll(response.body), response.header('x-cluster-error'))
    } catch (err) {
      throw transportError(endpoint, err)
    }
  }
}
