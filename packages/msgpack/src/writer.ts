import { MsgpackError } from './errors.ts'

/** Up to this length, looping over a string's characters is faster than TextEncoder. */
const SHORT_TEXT = 64
const encoder = new TextEncoder()

/**
 * Encodes values into a growing buffer. Like Go, it uses the old msgpack spec (docs/internals/go/rpc.md#msgpack): strings and
 * bytes share format codes, while signed and unsigned integers have separate ones.
 */
export class Writer {
  #bytes: Uint8Array<ArrayBuffer>
  #view: DataView<ArrayBuffer>
  #length = 0

  constructor(capacity = 1024) {
    this.#bytes = new Uint8Array(capacity)
    this.#view = new DataView(this.#bytes.buffer)
  }

  get length(): number {
    return this.#length
  }

  /** Returns a copy of the bytes written and resets the writer. */
  take(): Uint8Array<ArrayBuffer> {
    const out = copyOf(this.#bytes, this.#length)
    this.#length = 0
    return out
  }

  /** Removes everything after the first `length` bytes. */
  truncate(length: number): void {
    if (length < this.#length) this.#length = length
  }

  nil(): void {
    this.byte(0xc0)
  }

  bool(value: boolean): void {
    this.byte(value ? 0xc3 : 0xc2)
  }

  /** Writes a signed integer. Throws if `value` is not a safe integer. */
  int(value: number): void {
    if (!Number.isSafeInteger(value)) throw new MsgpackError('range', `${value} is not a safe integer`)
    if (value >= -32 && value <= 127) {
      this.byte(value)
    } else if (value >= -0x8000 && value <= 0x7fff) {
      if (value >= -0x80 && value < 0) {
        this.#reserve(2)
        this.#bytes[this.#length++] = 0xd0
        this.#bytes[this.#length++] = value
        return
      }
      this.#code(0xd1, 2)
      this.#view.setInt16(this.#length - 2, value)
    } else if (value >= -0x80000000 && value <= 0x7fffffff) {
      this.#code(0xd2, 4)
      this.#view.setInt32(this.#length - 4, value)
    } else {
      this.#code(0xd3, 8)
      this.#view.setInt32(this.#length - 8, Math.floor(value / 0x1_0000_0000))
      this.#view.setUint32(this.#length - 4, value >>> 0)
    }
  }

  /** Writes an unsigned integer. Throws if `value` is not a safe integer, or negative. */
  uint(value: number): void {
    if (!Number.isSafeInteger(value) || value < 0) {
      throw new MsgpackError('range', `${value} is not an unsigned safe integer`)
    }
    if (value <= 0x7f) {
      this.byte(value)
    } else if (value <= 0xff) {
      this.#reserve(2)
      this.#bytes[this.#length++] = 0xcc
      this.#bytes[this.#length++] = value
    } else if (value <= 0xffff) {
      this.#code(0xcd, 2)
      this.#view.setUint16(this.#length - 2, value)
    } else if (value <= 0xffffffff) {
      this.#code(0xce, 4)
      this.#view.setUint32(this.#length - 4, value)
    } else {
      this.#code(0xcf, 8)
      this.#view.setUint32(this.#length - 8, Math.floor(value / 0x1_0000_0000))
      this.#view.setUint32(this.#length - 4, value >>> 0)
    }
  }

  int64(value: bigint): void {
    if (value >= BigInt(Number.MIN_SAFE_INTEGER) && value <= BigInt(Number.MAX_SAFE_INTEGER)) {
      this.int(Number(value))
      return
    }
    if (BigInt.asIntN(64, value) !== value) throw new MsgpackError('range', `${value} does not fit into 64 bits`)
    this.#code(0xd3, 8)
    this.#view.setBigInt64(this.#length - 8, value)
  }

  uint64(value: bigint): void {
    if (value >= 0n && value <= BigInt(Number.MAX_SAFE_INTEGER)) {
      this.uint(Number(value))
      return
    }
    if (BigInt.asUintN(64, value) !== value) {
      throw new MsgpackError('range', `${value} does not fit into 64 unsigned bits`)
    }
    this.#code(0xcf, 8)
    this.#view.setBigUint64(this.#length - 8, value)
  }

  float64(value: number): void {
    this.#code(0xcb, 8)
    this.#view.setFloat64(this.#length - 8, value)
  }

  /** Writes text as UTF-8. Unpaired surrogates become U+FFFD. */
  text(value: string): void {
    const size = asciiLength(value)
    if (size >= 0) {
      this.#rawHeader(size)
      const bytes = this.#bytes
      let at = this.#length
      for (let i = 0; i < size; i++) bytes[at++] = value.charCodeAt(i)
      this.#length = at
      return
    }
    const length = Buffer.byteLength(value)
    this.#rawHeader(length)
    encoder.encodeInto(value, this.#bytes.subarray(this.#length, this.#length + length))
    this.#length += length
  }

  bytes(value: Uint8Array): void {
    this.#rawHeader(value.length)
    this.#bytes.set(value, this.#length)
    this.#length += value.length
  }

  /** Like `bytes`, for a value that will not change. A subclass may refer to it instead of copying it. */
  immutableBytes(value: Uint8Array): void {
    this.bytes(value)
  }

  arrayHeader(length: number): void {
    this.#header(length, 0x90, 0xdc)
  }

  mapHeader(size: number): void {
    this.#header(size, 0x80, 0xde)
  }

  /** Writes bytes without a header. */
  verbatim(value: Uint8Array): void {
    this.#reserve(value.length)
    // Copy short values in a loop. They are mostly struct keys, and for so few bytes a loop is faster than `set`.
    if (value.length <= 24) {
      for (let i = 0; i < value.length; i++) this.#bytes[this.#length + i] = value[i] ?? 0
    } else {
      this.#bytes.set(value, this.#length)
    }
    this.#length += value.length
  }

  /** Writes one byte without a header. */
  byte(value: number): void {
    this.#reserve(1)
    this.#bytes[this.#length++] = value
  }

  /** Overwrites the byte at `offset`, for headers whose value is only known later. */
  patch(offset: number, value: number): void {
    this.#bytes[offset] = value
  }

  #header(count: number, fix: number, code16: number): void {
    if (count < 16) {
      this.byte(fix | count)
    } else if (count <= 0xffff) {
      this.#code(code16, 2)
      this.#view.setUint16(this.#length - 2, count)
    } else {
      this.#code(code16 + 1, 4)
      this.#view.setUint32(this.#length - 4, count)
    }
  }

  /** Writes a string or bytes header and reserves space for the `size` bytes that follow. */
  #rawHeader(size: number): void {
    this.#reserve(size + 5)
    if (size < 32) {
      this.#bytes[this.#length++] = 0xa0 | size
    } else if (size <= 0xffff) {
      this.#bytes[this.#length++] = 0xda
      this.#bytes[this.#length++] = size >>> 8
      this.#bytes[this.#length++] = size
    } else {
      this.#bytes[this.#length] = 0xdb
      this.#view.setUint32(this.#length + 1, size)
      this.#length += 5
    }
  }

  #code(code: number, size: number): void {
    this.#reserve(size + 1)
    this.#bytes[this.#length] = code
    this.#length += size + 1
  }

  #reserve(size: number): void {
    const needed = this.#length + size
    if (needed <= this.#bytes.length) return
    const grown = new Uint8Array(Math.max(needed, this.#bytes.length * 2))
    grown.set(this.#bytes.subarray(0, this.#length))
    this.#bytes = grown
    this.#view = new DataView(grown.buffer)
  }
}

/**
 * V8 stores typed arrays of up to this many bytes on its own heap. Larger ones need a system allocation, which is ten
 * times slower.
 */
const INLINE_MAX = 64
const SHARED = 8_192
let shared = new Uint8Array(SHARED)
let used = 0

/** Copies the first `length` bytes. Small copies are carved from a shared pool, like small Buffers. */
const copyOf = (bytes: Uint8Array<ArrayBuffer>, length: number): Uint8Array<ArrayBuffer> => {
  if (length <= INLINE_MAX || length > SHARED / 4) return bytes.slice(0, length)
  if (used + length > SHARED) {
    shared = new Uint8Array(SHARED)
    used = 0
  }
  const out = shared.subarray(used, used + length)
  used += length
  out.set(bytes.subarray(0, length))
  return out
}

/** The length of a short ASCII string, or -1 for any other string. */
const asciiLength = (value: string): number => {
  if (value.length > SHORT_TEXT) return -1
  for (let i = 0; i < value.length; i++) if (value.charCodeAt(i) > 0x7f) return -1
  return value.length
}
