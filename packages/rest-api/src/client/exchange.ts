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
import { answeredError, isTransportError, RestError } from './rest-error.ts'
import type { Transport, TransportResponse } from './transport.ts'

export interface CallOptions {
  readonly signal?: AbortSignal | undefined
}

/** Options of calls that one peer answers from its own pinset. */
export interface ReadOptions extends CallOptions {
  /** If true, the answer has everything that any peer has acknowledged before. Go peers ignore this. */
  readonly consistent?: boolean
  /** Called with the age of the answer, before its first value, and also for an error. Go peers do not tell it. */
  readonly onAge?: ((age: StateAge) => void) | undefined
}

export interface Call extends CallOptions {
  readonly onAge?: ReadOptions['onAge']
  /** Values for the `:names` and the `*` of the route's path. */
  readonly params?: Readonly<Record<string, string>>
  /** The query with its `?`. */
  readonly query?: string
  readonly body?: string | AsyncIterable<Uint8Array>
  /** True if the answer has no end. Then it also has no time limit. */
  readonly isEndless?: boolean
  /** True if the query must not be sent to older peers, which would ignore it. They do not answer with NDJSON. */
  readonly mustBeLines?: boolean
  readonly headers?: Readonly<Record<string, string>>
}

export interface ExchangeDeps {
  readonly endpoints: readonly [Endpoint, ...Endpoint[]]
  readonly transport: Transport
  readonly headers: Readonly<Record<string, string>>
  /** Milliseconds for a whole request with its answer. 0 means no limit. */
  readonly timeoutMs: number
}

/** All parts are replaced in one step, because a value may contain `*`. Throws TypeError for an empty value. */
const pathOf = (route: Route, params: Readonly<Record<string, string>>): string =>
  route.path.replace(/:(\w+)|\*/g, (_, name?: string) => {
    if (name === undefined) return (params['*'] ?? '').split('/').map(encodeURIComponent).join('/')
    const value = params[name]
    // It would be the path of another route, such as that of the whole list.
    if (!value) throw new TypeError(`the ${name} of ${route.method} ${route.path} is empty`)
    return encodeURIComponent(value)
  })

const readAll = async (body: AsyncIterable<Uint8Array>): Promise<string> => {
  const decoder = new TextDecoder()
  let text = ''
  for await (const chunk of body) text += decoder.decode(chunk, { stream: true })
  return text + decoder.decode()
}

const lost = (endpoint: Endpoint, err: unknown): RestError =>
  err instanceof RestError
    ? err
    : new RestError(0, `${endpointText(endpoint)}: ${textOf(err)}`, undefined, { cause: err })

/**
 * The text of a network error. Node's error for a host with several addresses has no text. Its error for a server
 * without TLS is about a wrong version, which would be misleading.
 */
const textOf = (err: unknown): string => {
  if (err instanceof AggregateError) return err.errors.map(textOf).join('; ')
  if (err instanceof Error && /wrong version number/.test(err.message)) return 'the server does not speak https'
  if (err instanceof Error && err.cause instanceof Error && err.cause.name === 'TimeoutError')
    return 'timeout: the answer took too long'
  return errorText(err)
}

/** A body that the timeout cuts off fails with a bare "aborted". This names the cause. */
async function* timed(body: AsyncIterable<Uint8Array>, timeout: AbortSignal): AsyncIterable<Uint8Array> {
  try {
    yield* body
  } catch (err) {
    throw timeout.aborted ? new Error('aborted', { cause: timeout.reason }) : err
  }
}

/** Passes the content on. `failure` gives the error if reading it has failed. */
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

/** Sends calls to the first host that answers, and reads answers by the codec of their route. */
export class Exchange {
  readonly #deps: ExchangeDeps
  /** The host that has answered last. It is tried first. */
  #current = 0

  constructor(deps: ExchangeDeps) {
    this.#deps = deps
  }

  async one<N extends RouteName>(name: N, call: Call = {}): Promise<ValueOf<N>> {
    const { answer: kind } = ROUTES[name] satisfies Route
    const { answer, endpoint } = await this.#send(name, call)
    try {
      const text = await readAll(answer.body)
      // TypeScript does not infer that the codec of a route gives the value of that route.
      const codec = 'codec' in kind ? (kind.codec as Codec<ValueOf<N>>) : undefined
      return codec === undefined ? (undefined as ValueOf<N>) : codec.decode(parseJson(text))
    } catch (err) {
      throw lost(endpoint, err)
    }
  }

  /** Yields the items of a list. The request is sent when the iteration starts, and cancelled if it ends early. */
  async *stream<T>(name: RouteName, codec: Codec<T>, call: Call = {}): AsyncIterable<T> {
    // With NDJSON, errors come in the body. Trailers cannot be read by all transports, and have no code. Go peers
    // always use them.
    const headers = { ...call.headers, accept: NDJSON }
    const { answer, endpoint } = await this.#send(name, { ...call, headers })
    if (call.mustBeLines && answer.status === 200 && answer.header('content-type') !== NDJSON) {
      // Leaving the loop cancels the request.
      for await (const _ of answer.body) break
      throw new RestError(501, `${endpointText(endpoint)} does not know how to select pins: it would list all`)
    }
    try {
      for await (const batch of jsonLines(answer.body))
        for (const json of batch) {
          const error = decodeInBandError(json)
          if (error !== undefined) throw new RestError(error.status, error.message, error.code)
          yield codec.decode(json)
        }
    } catch (err) {
      throw lost(endpoint, err)
    }
    const errors = answer.trailer('x-stream-error').filter((text) => text !== '')
    if (errors.length > 0) throw new RestError(500, errors.join('; '))
  }

  /** Yields the bytes of a text as they come. Throws if it is cut off. */
  async *text(name: RouteName, call: Call = {}): AsyncIterable<Uint8Array> {
    const { answer, endpoint } = await this.#send(name, call)
    try {
      yield* answer.body
    } catch (err) {
      throw lost(endpoint, err)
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

  /** Yields the items of a list that answers an upload. */
  async *uploaded<T>(
    name: RouteName,
    codec: Codec<T>,
    call: Call & { body: AsyncIterable<Uint8Array> },
  ): AsyncIterable<T> {
    // The upload can be read only once, and not be sent again to another host. So first find a host that answers.
    if (this.#deps.endpoints.length > 1) await this.one('version', { signal: call.signal })
    const upload = watched(call.body)
    try {
      yield* this.stream(name, codec, { ...call, body: upload.body })
    } catch (err) {
      // If the source could not be read, its error is the real cause, and not the broken connection.
      throw upload.failure() ?? err
    }
  }

  async #send(name: RouteName, call: Call): Promise<{ answer: TransportResponse; endpoint: Endpoint }> {
    const { endpoints } = this.#deps
    // A stream can be read only once, so that it cannot be sent to another host.
    const tries = call.body === undefined || typeof call.body === 'string' ? endpoints.length : 1
    for (let i = 0; ; i++) {
      const index = (this.#current + i) % endpoints.length
      const endpoint = endpoints[index] ?? endpoints[0]
      try {
        const answer = await this.#try(endpoint, ROUTES[name], call)
        this.#current = index
        return { answer, endpoint }
      } catch (err) {
        if (!isTransportError(err) || i + 1 >= tries || call.signal?.aborted) throw err
      }
    }
  }

  async #try(endpoint: Endpoint, route: Route, call: Call): Promise<TransportResponse> {
    const { transport, headers, timeoutMs } = this.#deps
    const { params = {}, query = '', body, signal } = call
    const timeout = timeoutMs > 0 && !call.isEndless ? AbortSignal.timeout(timeoutMs) : undefined
    const limits = [signal, timeout].filter((limit) => limit !== undefined)
    try {
      const answer = await transport({
        endpoint,
        method: route.method,
        path: pathOf(route, params) + query,
        headers: { ...headers, ...call.headers },
        ...(body === undefined ? {} : { body }),
        signal: limits.length > 1 ? AbortSignal.any(limits) : limits[0],
      })
      const age = call.onAge === undefined ? undefined : parseAge(answer.header)
      if (age !== undefined) call.onAge?.(age)
      const expected = route.answer.kind === 'one' && route.answer.status !== undefined ? [200, 503] : [200, 202, 204]
      if (expected.includes(answer.status)) return timeout ? { ...answer, body: timed(answer.body, timeout) } : answer
      throw answeredError(answer.status, await readAll(answer.body), answer.header('x-cluster-error'))
    } catch (err) {
      throw lost(endpoint, err)
    }
  }
}
