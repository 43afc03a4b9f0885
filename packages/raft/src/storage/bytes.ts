/** Malformed data. The file reader converts this to DATA_DAMAGED, adding the file and offset. */
export class FormatError extends Error {
  override readonly name = 'FormatError'
}

/** Maximum size of an unsigned LEB128 number up to 2^53. */
export const VARINT_BYTES_MAX = 8

/** Writes into a buffer, which must be large enough. */
export class ByteWriter {
  readonly bytes: Buffer
  at: number

  constructor(bytes: Buffer, at = 0) {
    this.bytes = bytes
    this.at = at
  }

  byte(value: number): void {
    this.bytes[this.at++] = value
  }

  varint(value: number): void {
    if (!Number.isSafeInteger(value) || value < 0) throw new RangeError(`${value} is not a non-negative safe integer`)
    let rest = value
    while (rest >= 0x80) {
      this.bytes[this.at++] = (rest % 0x80) | 0x80
      rest = Math.floor(rest / 0x80)
    }
    this.bytes[this.at++] = rest
  }

  raw(data: Uint8Array): void {
    this.bytes.set(data, this.at)
    this.at += data.length
  }

  text(value: string): void {
    this.varint(Buffer.byteLength(value))
    this.at += this.bytes.write(value, this.at, 'utf8')
  }
}

/** A bounds-checked reader for the bytes from `at` to `end`. */
export class ByteReader {
  readonly bytes: Buffer
  at: number
  readonly end: number

  constructor(bytes: Buffer, at = 0, end = bytes.length) {
    this.bytes = bytes
    this.at = at
    this.end = end
  }

  get done(): boolean {
    return this.at >= this.end
  }

  byte(): number {
    if (this.at >= this.end) throw new FormatError('a record is truncated')
    return this.bytes[this.at++] ?? 0
  }

  varint(): number {
    let value = this.byte()
    if (value < 0x80) return value
    value -= 0x80
    for (let factor = 0x80; ; factor *= 0x80) {
      const byte = this.byte()
      value += (byte & 0x7f) * factor
      if (!Number.isSafeInteger(value)) throw new FormatError('a number is larger than 2^53')
      if (byte < 0x80) return value
      // Limit a varint to 8 bytes, which is enough for any number that the writer produces. Without the limit, a varint
      // padded with zeros could continue indefinitely.
      if (factor >= 2 ** 49) throw new FormatError('a number is longer than 8 bytes')
    }
  }

  /**
   * Returns a view of the next `length` bytes. The view is a Uint8Array, which takes less memory than a Buffer; that
   * matters for a log with millions of entries.
   */
  view(length: number): Uint8Array {
    const at = this.#skip(length)
    return new Uint8Array(this.bytes.buffer, this.bytes.byteOffset + at, length)
  }

  u32(): number {
    return this.bytes.readUInt32LE(this.#skip(4))
  }

  text(): string {
    const length = this.varint()
    const at = this.#skip(length)
    return this.bytes.toString('utf8', at, at + length)
  }

  /** Skips `length` bytes and returns their offset. */
  #skip(length: number): number {
    const { at } = this
    if (at + length > this.end) throw new FormatError('a log record extends past the end of the frame that contains it')
    this.at = at + length
    return at
  }
}
