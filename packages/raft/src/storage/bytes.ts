/** The bytes are not in this format. The reader of the file turns this error into DATA_DAMAGED, with the place. */
export class FormatError extends Error {
  override readonly name = 'FormatError'
}

/** Bytes that an unsigned LEB128 number up to 2^53 takes at most. */
export const VARINT_BYTES_MAX = 8

/** Writes into a buffer, which has to be large enough. */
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
    if (!Number.isSafeInteger(value) || value < 0) throw new RangeError(`${value} is no log number`)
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

/** Reads the bytes from `at` to `end`, and none beyond. */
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
    if (this.at >= this.end) throw new FormatError('a record ends too early')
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
      // Only the shortest form is written; a longer one could go on for ever.
      if (factor >= 2 ** 49) throw new FormatError('a number is longer than 8 bytes')
    }
  }

  /** The next `length` bytes, not copied. A log has millions of such views, and a Uint8Array takes less than a Buffer. */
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

  /** Where the skipped bytes began. */
  #skip(length: number): number {
    const { at } = this
    if (at + length > this.end) throw new FormatError('a record is longer than its frame')
    this.at = at + length
    return at
  }
}
