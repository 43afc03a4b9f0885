import timers from 'node:timers/promises'
import { errorText } from '@cluster/interface'
import { createNodeTransport, parseHost, type TransportResponse } from '@cluster/rest-api/client'
import { publicUrl } from '@cluster/runtime/text'
import { ClientError } from '../client-error.ts'

/** Idle timeout. Without it, a host that has disappeared would block the import forever. */
const IDLE_TIMEOUT_MS = 120_000
const ERROR_MAX = 500
/** How often in a row a rate-limited request is repeated. */
const RETRIES_MAX = 10
/** The longest `Retry-After` that is waited for, and the longest wait without one. */
const [WAIT_MAX_S, BACKOFF_MAX_S] = [3_600, 60]

/** The seconds to wait before repeating a request, or undefined if the response is not a rate limit. */
function retryDelay(response: TransportResponse, retries: number): number | undefined {
  const after = response.header('retry-after')
  if (response.status !== 429 && (response.status !== 503 || after === undefined)) return undefined
  const seconds = /^[\d.]+$/.test(after ?? '') ? Number(after) : (Date.parse(after ?? '') - Date.now()) / 1_000
  return Number.isNaN(seconds) ? Math.min(2 ** retries, BACKOFF_MAX_S) : Math.max(Math.ceil(seconds), 1)
}

/** The fields of an unvalidated value. Empty if the value is not an object. */
export const fieldsOf = (value: unknown): Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null ? { ...value } : {}

/** A response with an error status. */
export class HttpStatusError extends ClientError {
  readonly status: number

  constructor(address: string, status: number, text: string) {
    super(`reading ${publicUrl(address)}`, `HTTP status ${status}${text === '' ? '' : `: ${text}`}`)
    this.status = status
  }
}

/** An HTTP server that pins are imported from. Its errors are ClientErrors that include its address. */
export class RemoteSource {
  readonly #address: string
  readonly #headers: Readonly<Record<string, string>>
  readonly #warn: ((text: string) => void) | undefined
  /** Keep-alive is disabled, because the server might close an idle connection just as the next request is sent. */
  readonly #transport = createNodeTransport({ idleConnections: 0 })

  /** `credentials` is either `user:password`, or a bearer token if it contains no colon. */
  constructor(address: string, credentials: string | undefined, warn?: (text: string) => void) {
    this.#warn = warn
    this.#address = address
    this.#headers = credentials ? { authorization: authorization(credentials) } : {}
  }

  fail(why: string): ClientError {
    return new ClientError(`reading ${publicUrl(this.#address)}`, why)
  }

  /** Yields the response body. Rejects on an error status or a truncated response. */
  async *read(method: 'GET' | 'POST', path: string): AsyncGenerator<Uint8Array> {
    const stop = new AbortController()
    try {
      const response = await this.#send(method, path, stop)
      const body = response.body[Symbol.asyncIterator]()
      for (
        let next = await withIdleTimeout(stop, body.next());
        !next.done;
        next = await withIdleTimeout(stop, body.next())
      ) {
        yield next.value
      }
      const errors = response.trailer('x-stream-error').filter((text) => text !== '')
      if (errors.length > 0) throw this.fail(`the listing is incomplete: ${errors.join('; ')}`)
    } catch (err) {
      if (err instanceof ClientError) throw err
      throw this.fail(stop.signal.aborted ? `no data received for ${IDLE_TIMEOUT_MS / 1_000} s` : errorText(err))
    } finally {
      // Cancels the request if the caller has stopped reading.
      stop.abort()
    }
  }

  /** Reads a whole response as one JSON value. */
  async json(method: 'GET' | 'POST', path: string): Promise<unknown> {
    const text = Buffer.concat(await Array.fromAsync(this.read(method, path))).toString()
    try {
      return JSON.parse(text)
    } catch {
      throw this.fail(`the response is not JSON: ${JSON.stringify(text.slice(0, 100))}`)
    }
  }

  async #send(method: string, path: string, stop: AbortController, retries = 0): Promise<TransportResponse> {
    const endpoint = parseHost(this.#address)
    if (endpoint.libp2p !== undefined)
      throw this.fail('libp2p addresses are not supported for a source: use the address of its HTTP API, without /p2p')
    const response = await withIdleTimeout(
      stop,
      this.#transport({ endpoint, method, path, headers: this.#headers, signal: stop.signal }),
    )
    if (response.status < 300) return response
    const location = response.header('location')
    if (location !== undefined)
      throw this.fail(`HTTP status ${response.status}: redirected to ${location}; use that address instead`)
    const text = await withIdleTimeout(stop, startOf(response.body))
    const seconds = retryDelay(response, retries)
    if (seconds === undefined) throw new HttpStatusError(this.#address, response.status, text)
    if (seconds > WAIT_MAX_S || retries === RETRIES_MAX)
      throw this.fail(`HTTP status ${response.status}: the source is limiting requests: try again in ${seconds} s`)
    this.#warn?.(
      `${publicUrl(this.#address)} is limiting requests (HTTP status ${response.status}): waiting ${seconds} s`,
    )
    await timers.setTimeout(seconds * 1_000)
    return this.#send(method, path, stop, retries + 1)
  }
}

const authorization = (credentials: string): string =>
  credentials.includes(':') ? `Basic ${Buffer.from(credentials).toString('base64')}` : `Bearer ${credentials}`

async function startOf(body: AsyncIterable<Uint8Array>): Promise<string> {
  let text = ''
  for await (const bytes of body) {
    text += Buffer.from(bytes).toString()
    if (text.length > ERROR_MAX) break
  }
  return text.slice(0, ERROR_MAX).trim().replaceAll(/\s+/g, ' ')
}

/** Awaits `work`, and aborts the controller `stop` if that takes longer than `IDLE_TIMEOUT_MS`. */
async function withIdleTimeout<T>(stop: AbortController, work: Promise<T>): Promise<T> {
  const timer = setTimeout(() => stop.abort(), IDLE_TIMEOUT_MS)
  try {
    return await work
  } finally {
    clearTimeout(timer)
  }
}
