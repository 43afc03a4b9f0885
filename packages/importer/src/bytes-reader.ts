const NOTHING = new Uint8Array()

/** Reads a stream in chunks of a requested size. The stream may reuse its buffer once the next piece is requested. */
export class BytesReader {
  readonly #source: AsyncIterator<Uint8Array>
  #piece: Uint8Array = NOTHING
  /** Holds a chunk that spans pieces. It is reused, since allocating a buffer costs more than filling it. */
  #joined: Uint8Array = NOTHING
  #ended = false

  constructor(source: AsyncIterable<Uint8Array>) {
    this.#source = source[Symbol.asyncIterator]()
  }

  /** Returns the next `size` bytes, and fewer at the end of the stream. They are valid only until the next call. */
  async read(size: number): Promise<Uint8Array> {
    let filled = 0
    while (filled < size && (this.#piece.length > 0 || (await this.#pull()))) {
      const part = this.#piece.subarray(0, size - filled)
      this.#piece = this.#piece.subarray(part.length)
      if (part.length === size) return part
      if (filled + part.length > this.#joined.length) this.#grow(filled, filled === 0 ? part.length : size)
      this.#joined.set(part, filled)
      filled += part.length
    }
    return this.#joined.subarray(0, filled)
  }

  /** Closes the source if it has not been read to the end. */
  async close(): Promise<void> {
    if (!this.#ended) await this.#source.return?.()
  }

  async #pull(): Promise<boolean> {
    if (this.#ended) return false
    const next = await this.#source.next()
    if (next.done) this.#ended = true
    else this.#piece = next.value
    return !this.#ended
  }

  #grow(filled: number, size: number): void {
    const larger = Buffer.allocUnsafe(size)
    larger.set(this.#joined.subarray(0, filled))
    this.#joined = larger
  }
}
