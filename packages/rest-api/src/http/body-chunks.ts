import { finished, type Readable } from 'node:stream'
import { yieldToEventLoop } from '@cluster/runtime'

/** How many bytes are read ahead. */
const AHEAD_BYTES = 1024 * 1024

/**
 * Reads the body of a request. All bytes that have arrived are read in one turn of the event loop. Node itself reads
 * only 64 KiB in each turn, which makes an upload a tenth slower.
 *
 * If an iteration ends early, the stream stays open, and the next iteration continues there. `next` throws if the
 * connection is lost. Only one call may run at a time.
 */
export class BodyChunks implements AsyncIterator<Uint8Array> {
  readonly #stream: Readable
  #chunks: Uint8Array[] = []
  #size = 0
  #ended = false
  #failure: unknown
  #wake = () => {}

  constructor(stream: Readable) {
    this.#stream = stream
    stream.on('data', this.#take)
    finished(stream, { writable: false }, (err) => {
      this.#ended = true
      this.#failure = err
      this.#wake()
    })
  }

  readonly #take = (chunk: Uint8Array) => {
    this.#chunks.push(chunk)
    this.#size += chunk.length
    if (this.#size >= AHEAD_BYTES) this.#stream.pause()
    this.#wake()
  }

  async next(): Promise<IteratorResult<Uint8Array, undefined>> {
    while (this.#chunks.length === 0 && !this.#ended) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve
      })
      // Wait until the end of this turn of the event loop, because more chunks come in it.
      await yieldToEventLoop()
    }
    const value = this.#chunks.shift()
    if (value === undefined) {
      if (this.#failure) throw this.#failure
      return { done: true, value }
    }
    this.#size -= value.length
    if (this.#chunks.length === 0) this.#stream.resume()
    return { done: false, value }
  }

  /** Ends the body. The reader gets the error. */
  fail(err: Error): void {
    this.discard()
    this.#failure = err
    this.#wake()
  }

  /** Ignores the rest of the body. */
  discard(): void {
    this.#stream.off('data', this.#take)
    this.#chunks = []
    this.#ended = true
    this.#stream.resume()
  }
}
