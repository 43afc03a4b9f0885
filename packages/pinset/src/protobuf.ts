/**
 * The subset of protobuf that pin records need. It is optimized for speed, since an import decodes and encodes millions
 * of records.
 */

const VARINT = 0
const FIXED_64 = 1
const BYTES = 2
const FIXED_32 = 5
/** The longest varint, in 7-bit bytes, that fits into a `number` without rounding. */
const EXACT_BYTES = 7
const VARINT_BYTES_MAX = 10

/** Throws RangeError if the input is truncated. */
export class ProtoReader {
  readonly #bytes: Uint8Array
  #at = 0
  #end: number

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes
    this.#end = bytes.length
  }

  /** Whether this message has more fields. */
  get more(): boolean {
    return this.#at < this.#end
  }

  /** The low 32 bits of a varint. */
  uint32(): number {
    const first = this.#byte()
    if (first < 0x80) return first
    let value = first & 0x7f
    for (let shift = 7; shift < 7 * VARINT_BYTES_MAX; shift += 7) {
      const byte = this.#byte()
      if (shift < 32) value |= (byte & 0x7f) << shift
      if (byte < 0x80) return value >>> 0
    }
    throw new RangeError('a varint is too long')
  }

  sint32(): number {
    const value = this.uint32()
    return (value >>> 1) ^ -(value & 1)
  }

  uint64(): bigint {
    let low = 0
    let scale = 1
    for (let i = 0; i < EXACT_BYTES; i++) {
      const byte = this.#byte()
      low += (byte & 0x7f) * scale
      if (byte < 0x80) return BigInt(low)
      scale *= 0x80
    }
    let value = BigInt(low)
    for (let i = EXACT_BYTES; i < VARINT_BYTES_MAX; i++) {
      const byte = this.#byte()
      value |= BigInt(byte & 0x7f) << BigInt(7 * i)
      if (byte < 0x80) return BigInt.asUintN(64, value)
    }
    throw new RangeError('a varint is too long')
  }

  /** Reads a length-prefixed field, and returns a view of the input rather than a copy. */
  bytes(): Uint8Array {
    const end = this.#endOfField()
    const bytes = this.#bytes.subarray(this.#at, end)
    this.#at = end
    return bytes
  }

  text(): string {
    const end = this.#endOfField()
    const { buffer, byteOffset } = this.#bytes
    const text = Buffer.from(buffer, byteOffset + this.#at, end - this.#at).toString()
    this.#at = end
    return text
  }

  /** Reads a nested message, calling `readField` with the tag of each field. */
  message(readField: (tag: number) => void): void {
    const outer = this.#end
    this.#end = this.#endOfField()
    while (this.more) readField(this.uint32())
    this.#end = outer
  }

  /** Skips the field that has this tag. */
  skip(tag: number): void {
    switch (tag & 7) {
      case VARINT:
        this.uint32()
        break
      case FIXED_64:
        this.#pass(8)
        break
      case BYTES:
        this.#at = this.#endOfField()
        break
      case FIXED_32:
        this.#pass(4)
        break
      default:
        throw new RangeError(`unknown wire type ${tag & 7}`)
    }
  }

  #byte(): number {
    if (this.#at >= this.#end) throw new RangeError('the record ends in the middle of a field')
    return this.#bytes[this.#at++] ?? 0
  }

  #endOfField(): number {
    const end = this.uint32() + this.#at
    if (end > this.#end) throw new RangeError('a field extends past the end of its message')
    return end
  }

  #pass(count: number): void {
    if (this.#at + count > this.#end) throw new RangeError('the record ends in the middle of a field')
    this.#at += count
  }
}

/** Small records share a buffer of this size. Allocating one per record would take half of the encoding time. */
const SHARED = 16 * 1024
const EMPTY = Buffer.alloc(0)
/** For strings shorter than this, a loop over the characters is faster than a call to the native encoder. */
const SHORT_TEXT = 64

/** A protobuf encoder that can be reused for many records. Start each record with `reset` and finish it with `take`. */
export class ProtoWriter {
  #bytes = EMPTY
  /** The offset in the buffer at which the current record starts. */
  #start = 0
  #at = 0

  reset(): void {
    this.#at = this.#start
  }

  /** Returns the finished record. Later writes do not change its bytes. */
  take(): Uint8Array {
    const record = this.#bytes.subarray(this.#start, this.#at)
    this.#start = this.#at
    // Drop a buffer that has grown for a large record. Any small record written into it would keep the whole buffer
    // alive.
    if (this.#bytes.length > SHARED) this.#forget()
    return record
  }

  /** Writes an unsigned integer below 2^53 as a varint. */
  uint(value: number): void {
    this.#reserve(VARINT_BYTES_MAX)
    this.#varint(value)
  }

  sint32(value: number): void {
    this.uint(((value << 1) ^ (value >> 31)) >>> 0)
  }

  uint64(value: bigint): void {
    if (value <= BigInt(Number.MAX_SAFE_INTEGER)) {
      this.uint(Number(value))
      return
    }
    this.#reserve(VARINT_BYTES_MAX)
    let rest = value
    while (rest >= 0x80n) {
      this.#bytes[this.#at++] = Number(rest & 0x7fn) | 0x80
      rest >>= 7n
    }
    this.#bytes[this.#at++] = Number(rest)
  }

  bytes(value: Uint8Array): void {
    this.uint(value.length)
    this.#reserve(value.length)
    this.#bytes.set(value, this.#at)
    this.#at += value.length
  }

  text(value: string): void {
    if (value.length < SHORT_TEXT && this.#ascii(value)) return
    const length = Buffer.byteLength(value)
    this.uint(length)
    this.#reserve(length)
    this.#at += this.#bytes.write(value, this.#at)
  }

  /** Writes a nested message, whose fields are written by `write`. */
  message(write: () => void): void {
    // The length precedes the message, but is known only afterwards. Reserve one byte, which is almost always enough.
    this.uint(0)
    const offset = this.#at - this.#start
    write()
    const length = this.#at - this.#start - offset
    let more = 0
    for (let rest = length; rest >= 0x80; rest = Math.floor(rest / 0x80)) more++
    if (more > 0) this.#reserve(more)
    const start = this.#start + offset
    if (more > 0) this.#bytes.copyWithin(start + more, start, start + length)
    this.#at = start - 1
    this.#varint(length)
    this.#at += length
  }

  /** Writes a varint. The caller must have made room for it in the buffer. */
  #varint(value: number): void {
    let rest = value
    while (rest >= 0x80) {
      this.#bytes[this.#at++] = (rest % 0x80) | 0x80
      rest = Math.floor(rest / 0x80)
    }
    this.#bytes[this.#at++] = rest
  }

  #forget(): void {
    this.#bytes = EMPTY
    this.#start = 0
    this.#at = 0
  }

  /** Writes the string if it is ASCII. Otherwise writes nothing and returns false. */
  #ascii(value: string): boolean {
    this.#reserve(1 + value.length)
    let at = this.#at
    this.#bytes[at++] = value.length
    for (let i = 0; i < value.length; i++) {
      const code = value.charCodeAt(i)
      if (code >= 0x80) return false
      this.#bytes[at++] = code
    }
    this.#at = at
    return true
  }

  #reserve(count: number): void {
    if (this.#at + count <= this.#bytes.length) return
    const length = this.#at - this.#start
    const larger = Buffer.allocUnsafeSlow(Math.max(SHARED, 2 * (length + count)))
    this.#bytes.copy(larger, 0, this.#start, this.#at)
    this.#bytes = larger
    this.#start = 0
    this.#at = length
  }
}
