import { once } from 'node:events'
import type { ClientRequest, IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { borrowBuffers } from '@cluster/runtime/buffers'
import type { Pool } from './connections.ts'
import { TransportError } from './transport-error.ts'

/** Apply backpressure to the daemon once this many bytes are buffered. */
const HIGH_WATER = 64 * 1024
/**
 * Kubo sends each line of a listing as its own chunk, so buffered chunks are merged up to this size. A merged chunk
 * takes less than 1 ms to parse.
 */
const JOINED_BYTES = 16 * 1024

export interface Request {
  /** Default: POST. */
  method?: 'GET'
  path: string
  headers: Readonly<Record<string, string>>
  /** The owner of a streamed chunk may release it once the next is asked for. */
  body: Uint8Array | AsyncIterable<Uint8Array> | null
}

/**
 * Sends a request and resolves when the headers arrive. Rejects with a `TransportError`, the signal's reason, or
 * the error of the body's source.
 */
export const send = async (
  pool: Pool,
  { method, path, headers, body }: Request,
  signal: AbortSignal,
): Promise<KuboResponse> => {
  const request = await pool.request({ method: method ?? 'POST', path, headers }, signal)
  const response = new KuboResponse(request, signal)
  if (body === null) request.end()
  else if (body instanceof Uint8Array) request.end(body)
  else writeBody(request, body).catch((err: unknown) => response.cancel(err))
  return response.started
}

/** Never settles if the request is destroyed while it is full. */
async function writeBody(request: ClientRequest, body: AsyncIterable<Uint8Array>): Promise<void> {
  for await (const chunk of body) {
    const loan = borrowBuffers([chunk])
    if (!request.write(chunk, () => loan[Symbol.dispose]())) await once(request, 'drain')
  }
  request.end()
}

/** An HTTP response that is read chunk by chunk. */
export class KuboResponse {
  status = 0
  headers: IncomingHttpHeaders = {}
  trailers: IncomingHttpHeaders = {}
  readonly #request: ClientRequest
  readonly #signal: AbortSignal
  readonly #started = Promise.withResolvers<KuboResponse>()
  #response: IncomingMessage | undefined
  #chunks: Buffer[] = []
  #buffered = 0
  #ended = false
  #failure: unknown
  #wake: (() => void) | undefined

  constructor(request: ClientRequest, signal: AbortSignal) {
    this.#request = request
    this.#signal = signal
    signal.addEventListener('abort', this.#abort, { once: true })
    request.on('error', (err) => this.#fail(new TransportError(err))).on('response', (response) => this.#read(response))
    if (signal.aborted) this.#abort()
  }

  get started(): Promise<KuboResponse> {
    return this.#started.promise
  }

  /** Returns the next chunk, or undefined at the end. Throws if the response is truncated. */
  async next(): Promise<Buffer | undefined> {
    for (;;) {
      const chunk = this.#joined()
      if (chunk !== undefined) {
        this.#buffered -= chunk.length
        if (this.#buffered === 0) this.#response?.resume()
        return chunk
      }
      if (this.#failure !== undefined) throw this.#failure
      if (this.#ended) return undefined
      await new Promise<void>((resolve) => {
        this.#wake = resolve
      })
    }
  }

  /** Call when the response is no longer needed. Cancels the request if it is still in progress. */
  close(): void {
    if (this.#ended) return
    this.#end()
    this.#request.destroy()
  }

  /** Cancels the request if it is still in progress. The reader of the response gets `reason`. */
  cancel(reason: unknown): void {
    if (this.#ended) return
    this.#fail(reason)
    this.#request.destroy()
  }

  #read(response: IncomingMessage): void {
    this.#response = response
    this.status = response.statusCode ?? 0
    this.headers = response.headers
    response.on('data', (chunk: Buffer) => this.#push(chunk))
    response.on('error', (cause) =>
      this.#fail(new TransportError(new Error('the connection was closed before the end of the response', { cause }))),
    )
    response.on('end', () => {
      this.trailers = response.trailers
      this.#end()
      // Kubo may reject a request before it has read the whole body.
      if (!this.#request.writableEnded) this.#request.destroy()
    })
    this.#started.resolve(this)
  }

  #joined(): Buffer | undefined {
    let count = 0
    for (let size = 0; size < JOINED_BYTES && count < this.#chunks.length; count++)
      size += this.#chunks[count]?.length ?? 0
    const chunks = this.#chunks.splice(0, count)
    return chunks.length > 1 ? Buffer.concat(chunks) : chunks[0]
  }

  #push(chunk: Buffer): void {
    if (this.#ended) return
    this.#chunks.push(chunk)
    this.#buffered += chunk.length
    if (this.#buffered >= HIGH_WATER) this.#response?.pause()
    this.#wake?.()
  }

  #abort = (): void => this.cancel(this.#signal.reason)

  #fail(err: unknown): void {
    if (this.#ended) return
    this.#failure = err ?? new Error('no response')
    this.#started.reject(this.#failure)
    this.#end()
  }

  #end(): void {
    this.#ended = true
    this.#signal.removeEventListener('abort', this.#abort)
    this.#wake?.()
  }
}
