import { errorText } from '@cluster/interface'
import { createNodeTransport, parseHost, type TransportResponse } from '@cluster/rest-api/client'
import { ClientError } from '../client-error.ts'

/** Without a limit, a host that has vanished would hold the import forever. */
const SILENCE_MS = 120_000
const ERROR_MAX = 500

/** The fields of an unchecked value. Empty if the value is not an object. */
export const fieldsOf = (value: unknown): Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null ? { ...value } : {}

/** An answer with an error status. */
export class Refusal extends ClientError {
  readonly status: number

  constructor(address: string, status: number, text: string) {
    super(`reading ${address}`, `HTTP status ${status}${text === '' ? '' : `: ${text}`}`)
    this.status = status
  }
}

/** A server that pins come from. Its errors are ClientErrors that name its address. */
export class Place {
  readonly #address: string
  readonly #headers: Readonly<Record<string, string>>
  /** Connections are not kept: much later, a server may close one just as the next request is sent. */
  readonly #transport = createNodeTransport({ idleConnections: 0 })

  /** `credentials` are `user:password`, or a token, which has no colon. */
  constructor(address: string, credentials: string | undefined) {
    this.#address = address
    this.#headers = credentials ? { authorization: authorization(credentials) } : {}
  }

  fail(why: string): ClientError {
    return new ClientError(`reading ${this.#address}`, why)
  }

  /** Yields the bytes of an answer. Rejects if the answer is an error, or ends too early. */
  async *read(method: 'GET' | 'POST', path: string): AsyncGenerator<Uint8Array> {
    const stop = new AbortController()
    try {
      const answer = await inTime(stop, this.#send(method, path, stop.signal))
      const body = answer.body[Symbol.asyncIterator]()
      for (let next = await inTime(stop, body.next()); !next.done; next = await inTime(stop, body.next())) {
        yield next.value
      }
      const errors = answer.trailer('x-stream-error').filter((text) => text !== '')
      if (errors.length > 0) throw this.fail(`the list is not whole: ${errors.join('; ')}`)
    } catch (err) {
      if (err instanceof ClientError) throw err
      throw this.fail(stop.signal.aborted ? `nothing came for ${SILENCE_MS / 1_000} s` : errorText(err))
    } finally {
      // Ends the request if the caller has stopped reading.
      stop.abort()
    }
  }

  /** A whole answer of one JSON value. */
  async json(method: 'GET' | 'POST', path: string): Promise<unknown> {
    const text = Buffer.concat(await Array.fromAsync(this.read(method, path))).toString()
    try {
      return JSON.parse(text)
    } catch {
      throw this.fail(`the answer is not JSON: ${JSON.stringify(text.slice(0, 100))}`)
    }
  }

  async #send(method: string, path: string, signal: AbortSignal): Promise<TransportResponse> {
    const endpoint = parseHost(this.#address)
    if (endpoint.libp2p !== undefined) throw this.fail('name the address of its HTTP API, without /p2p')
    const answer = await this.#transport({ endpoint, method, path, headers: this.#headers, signal })
    if (answer.status < 300) return answer
    const moved = answer.header('location')
    if (moved !== undefined) throw this.fail(`HTTP status ${answer.status}: use the address it names, ${moved}`)
    throw new Refusal(this.#address, answer.status, await startOf(answer.body))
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

/** Aborts `stop` if the promise takes too long. */
async function inTime<T>(stop: AbortController, work: Promise<T>): Promise<T> {
  const timer = setTimeout(() => stop.abort(), SILENCE_MS)
  try {
    return await work
  } finally {
    clearTimeout(timer)
  }
}
