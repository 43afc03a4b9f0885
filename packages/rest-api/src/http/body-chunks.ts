import { finished, type Readable } from 'node:stream'
import { yieldToEventLoop } from '@cluster/runtime'

/** Maximum bytes of the body that are buffered ahead of the reader. */
const AHEAD_BYTES = 1024 * 1024

/**
 * Reads a request body. Each event-loop iteration consumes all the bytes that are available. Node's own iterator reads
 * only 64 KiB per iteration, which makes uploads 10% slower.
 * Breaking out of a `for await` loop does not close the stream, so a later loop continues with the next chunk. `next`
 * throws if the connection is lost, and must not be called concurrently.
 */
export class BodyChunks implements AsyncIterator<Uint8Array> {
  readonly #stream: Readable
  #chunks: (Uint8Array | undefined)[] = []
  /** The first unread chunk. `shift` would take quadratic time for a body that is sent byte by byte. */
  #next = 0
  #size = 0
  #ended = false
  #failure: unknown
  #wake = () => {}

  constructor(stream: Readable) {
    this.#stream = stream
    stream.on('data', this.#take)
    finished(stream, { writable: false }, (err) => {
      this.#ended = true
      this.#failure ??= err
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
      // Wait for the end of this event-loop iteration, which may deliver more chunks.
      await yieldToEventLoop()
    }
    const value = this.#chunks[this.#next]
    if (value === undefined) {
      if (this.#failure) throw this.#failure
      return { done: true, value }
    }
    this.#size -= value.length
    this.#chunks[this.#next++] = undefined
    if (2 * this.#next >= this.#chunks.length) {
      this.#chunks = this.#chunks.slice(this.#next)
      this.#next = 0
    }
    if (this.#chunks.length === 0) this.#stream.resume()
    return { done: false, value }
  }

  /** Aborts the body, so that the reader throws `err`. */
  fail(err: Error): void {
    this.discard()
    this.#failure = err
    this.#wake()
  }

  /** Ignores the rest of the body. */
  discard(): void {
    this.#stream.off('data', this.#take)
    this.#chunks = []
    this.#next = 0
    this.#ended = true
    this.#stream.resume()
  }
}
