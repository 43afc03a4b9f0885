import type { IncomingHttpHeaders } from 'node:http'
import type { Readable } from 'node:stream'
import type { Dispatcher } from 'undici'

/** When so many bytes wait to be read, the daemon must wait. */
const HIGH_WATER = 256 * 1024
/** Kubo sends each line of a list as a chunk. Those that wait are joined to so many bytes, which take 1 ms to read. */
const JOINED_BYTES = 32 * 1024

export interface Request {
  path: string
  headers: Readonly<Record<string, string>>
  body: Readable | null
}

/** Sends a POST request. Resolves when the headers have arrived. Rejects if there is no answer, or if the signal fires. */
export const post = (pool: Dispatcher, { path, headers, body }: Request, signal: AbortSignal): Promise<Answer> => {
  const answer = new Answer(signal)
  pool.dispatch({ method: 'POST', path, headers, body, blocking: false }, answer.handler)
  return answer.started
}

/**
 * The answer to a request, which is read in chunks. It uses the events of undici directly: for short calls, a Node
 * stream would take more time than everything else.
 */
export class Answer {
  status = 0
  trailers: IncomingHttpHeaders = {}
  readonly handler: Dispatcher.DispatchHandler
  readonly #signal: AbortSignal
  readonly #started = Promise.withResolvers<Answer>()
  #controller: Dispatcher.DispatchController | undefined
  #chunks: Buffer[] = []
  #waiting = 0
  #ended = false
  #failure: unknown
  #wake: (() => void) | undefined

  constructor(signal: AbortSignal) {
    this.#signal = signal
    signal.addEventListener('abort', this.#abort, { once: true })
    this.handler = {
      onRequestStart: (controller) => {
        this.#controller = controller
        if (this.#ended) controller.abort(new Error('nobody waits for it any more'))
      },
      onResponseStart: (_controller, status) => {
        if (status < 200) return
        this.status = status
        this.#started.resolve(this)
      },
      onResponseData: (_controller, chunk) => this.#take(chunk),
      onResponseEnd: (_controller, trailers) => {
        this.trailers = trailers ?? {}
        this.#end()
      },
      onResponseError: (_controller, err) => this.#fail(err),
    }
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
        // Only when all is read: with each `resume`, undici takes more from the socket, and copies all that it holds.
        if (this.#waiting === 0 && this.#controller?.paused) this.#controller.resume()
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
    this.#controller?.abort(new Error('nobody reads it any more'))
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
    if (this.#waiting >= HIGH_WATER) this.#controller?.pause()
    this.#wake?.()
  }

  #abort = (): void => {
    if (this.#ended) return
    const reason: unknown = this.#signal.reason
    this.#fail(reason)
    this.#controller?.abort(reason instanceof Error ? reason : new Error('aborted'))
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
