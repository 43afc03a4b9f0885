import type { ClientRequest, IncomingHttpHeaders, IncomingMessage } from 'node:http'
import type { Readable } from 'node:stream'
import type { Pool } from './connections.ts'

/** When so many bytes wait to be read, the daemon must wait. */
const HIGH_WATER = 64 * 1024
/** Kubo sends each line of a list as a chunk. Waiting chunks are joined up to this size, which takes under 1 ms to read. */
const JOINED_BYTES = 16 * 1024

export interface Request {
  path: string
  headers: Readonly<Record<string, string>>
  body: Readable | null
}

/** Sends a POST request. Resolves when the headers have arrived. Rejects if there is no answer, or if the signal fires. */
export const post = async (pool: Pool, { path, headers, body }: Request, signal: AbortSignal): Promise<Answer> => {
  const request = await pool.post(path, headers, signal)
  const answer = new Answer(request, signal)
  if (body === null) request.end()
  else body.on('error', (err) => request.destroy(err)).pipe(request)
  return answer.started
}

/** The answer to a request, which is read in chunks. */
export class Answer {
  status = 0
  trailers: IncomingHttpHeaders = {}
  readonly #request: ClientRequest
  readonly #signal: AbortSignal
  readonly #started = Promise.withResolvers<Answer>()
  #response: IncomingMessage | undefined
  #chunks: Buffer[] = []
  #waiting = 0
  #ended = false
  #failure: unknown
  #wake: (() => void) | undefined

  constructor(request: ClientRequest, signal: AbortSignal) {
    this.#request = request
    this.#signal = signal
    signal.addEventListener('abort', this.#abort, { once: true })
    request.on('error', (err) => this.#fail(err)).on('response', (response) => this.#read(response))
    if (signal.aborted) this.#abort()
  }

  get started(): Promise<Answer> {
    return this.#started.promise
  }

  /** The next chunk; undefined at the end. Throws if the answer is not complete. */
  async next(): Promise<Buffer | undefined> {
    for (;;) {
      const chunk = this.#joined()
      if (chunk !== undefined) {
        this.#waiting -= chunk.length
        if (this.#waiting === 0) this.#response?.resume()
        return chunk
      }
      if (this.#failure !== undefined) throw this.#failure
      if (this.#ended) return undefined
      await new Promise<void>((resolve) => {
        this.#wake = resolve
      })
    }
  }

  /** Call this when the answer is not needed any more. If it has not ended yet, the request is cancelled. */
  close(): void {
    if (this.#ended) return
    this.#end()
    this.#request.destroy()
  }

  #read(response: IncomingMessage): void {
    this.#response = response
    this.status = response.statusCode ?? 0
    response.on('data', (chunk: Buffer) => this.#take(chunk))
    response.on('error', (cause) =>
      this.#fail(new Error('the connection was closed before the end of the answer', { cause })),
    )
    response.on('end', () => {
      this.trailers = response.trailers
      this.#end()
      // Kubo may refuse a request before it has read all of its body.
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

  #take(chunk: Buffer): void {
    if (this.#ended) return
    this.#chunks.push(chunk)
    this.#waiting += chunk.length
    if (this.#waiting >= HIGH_WATER) this.#response?.pause()
    this.#wake?.()
  }

  #abort = (): void => {
    if (this.#ended) return
    this.#fail(this.#signal.reason)
    this.#request.destroy()
  }

  #fail(err: unknown): void {
    if (this.#ended) return
    this.#failure = err ?? new Error('no answer')
    this.#started.reject(this.#failure)
    this.#end()
  }

  #end(): void {
    this.#ended = true
    this.#signal.removeEventListener('abort', this.#abort)
    this.#wake?.()
  }
}
