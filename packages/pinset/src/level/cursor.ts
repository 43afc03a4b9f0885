/** Reads integers and byte strings from LevelDB's files. Throws RangeError if the input is truncated. */
export class Cursor {
  readonly #bytes: Buffer
  at: number

  constructor(bytes: Buffer, at = 0) {
    this.#bytes = bytes
    this.at = at
  }

  get isAtEnd(): boolean {
    return this.at >= this.#bytes.length
  }

  /** Reads a varint. The result is exact up to 2 ** 53, far above any offset, size or file number. */
  varint(): number {
    let value = 0
    for (let scale = 1; ; scale *= 0x80) {
      const byte = this.#bytes.readUInt8(this.at++)
      value += (byte & 0x7f) * scale
      if (byte < 0x80) return value
    }
  }

  /** Reads a little-endian integer of up to 6 bytes. */
  number(length: number): number {
    const value = this.#bytes.readUIntLE(this.at, length)
    this.at += length
    return value
  }

  /** Returns the next `length` bytes as a view of the input, without copying them. */
  take(length: number): Buffer {
    const end = this.at + length
    if (end > this.#bytes.length) throw new RangeError(`${length} bytes at ${this.at} extend past the end`)
    const taken = this.#bytes.subarray(this.at, end)
    this.at = end
    return taken
  }
}
