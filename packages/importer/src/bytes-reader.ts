/**
 * The bytes of one chunk of a file. They stay in the buffers they arrived in, so that the file's data is copied only
 * once, when its blocks are built.
 */
export type Chunk = readonly Uint8Array[]

/** Reads a stream in chunks of a requested size. */
export class BytesReader {
  readonly #source: AsyncIterator<Uint8Array>
  readonly #pending: Uint8Array[] = []
  #available = 0
  #ended = false

  constructor(source: AsyncIterable<Uint8Array>) {
    this.#source = source[Symbol.asyncIterator]()
  }

  /** Returns the next `size` bytes, fewer at the end of the stream, and an empty chunk after that. */
  async read(size: number): Promise<Chunk> {
    while (this.#available < size && !this.#ended) await this.#pull()
    return this.#take(Math.min(size, this.#available))
  }

  /** Closes the source if it has not been read to the end. */
  async close(): Promise<void> {
    if (!this.#ended) await this.#source.return?.()
  }

  async #pull(): Promise<void> {
    const next = await this.#source.next()
    if (next.done) {
      this.#ended = true
    } else if (next.value.length > 0) {
      this.#pending.push(next.value)
      this.#available += next.value.length
    }
  }

  #take(size: number): Chunk {
    this.#available -= size
    const taken: Uint8Array[] = []
    for (let left = size; left > 0; ) {
      const [piece = new Uint8Array()] = this.#pending
      const part = piece.subarray(0, left)
      taken.push(part)
      left -= part.length
      if (part.length === piece.length) this.#pending.shift()
      else this.#pending[0] = piece.subarray(part.length)
    }
    return taken
  }
}
