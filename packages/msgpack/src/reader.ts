import { MsgpackError } from './errors.ts'
import { readShape, type TokenShape } from './tokens.ts'

const utf8 = new TextDecoder('utf-8', { ignoreBOM: true })
const SHORT_TEXT = 24

/**
 * Decodes msgpack values as leniently as Go (docs/internals/go/rpc.md#msgpack): integers of any width, strings as bytes and vice
 * versa, integral floats as integers, 0 and 1 as booleans. `skip` is iterative, so deep nesting cannot overflow the
 * stack.
 */
export class Reader {
  readonly #bytes: Uint8Array
  readonly #view: DataView
  readonly #end: number
  #at: number
  readonly #start: number
  readonly #bodies: ReadonlyMap<number, Uint8Array> | undefined
  /** The buffer and the range of the last string or byte array read by `raw`. */
  #raw: Uint8Array
  rawStart = 0
  rawEnd = 0

  /** `bodies` has the content of the byte arrays of which `bytes` has only the header, by that header's offset from `start`. */
  constructor(bytes: Uint8Array, start = 0, end = bytes.length, bodies?: ReadonlyMap<number, Uint8Array>) {
    // Convert a Buffer to a plain Uint8Array. The reader copies bytes with `slice`, and `Buffer.slice` would return a
    // view instead of a copy.
    this.#bytes = Buffer.isBuffer(bytes) ? new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length) : bytes
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    this.#at = start
    this.#end = end
    this.#start = start
    this.#bodies = bodies
    this.#raw = this.#bytes
  }

  get offset(): number {
    return this.#at
  }

  get remaining(): number {
    return this.#end - this.#at
  }

  /** The first byte of the next value. */
  peek(): number {
    if (this.#at >= this.#end) throw this.#truncated()
    return this.#bytes[this.#at] ?? 0
  }

  /** Consumes the next value if it is nil. */
  takeNil(): boolean {
    if (this.peek() !== 0xc0) return false
    this.#at++
    return true
  }

  bool(): boolean {
    const at = this.#at
    const code = this.peek()
    if (code === 0xc3 || code === 0xc2 || code === 0 || code === 1) {
      this.#at++
      return code === 0xc3 || code === 1
    }
    throw this.mismatch('a boolean', at)
  }

  /** Reads any number that is a safe integer. */
  integer(): number {
    const at = this.#at
    const code = this.peek()
    if (code <= 0x7f) {
      this.#at++
      return code
    }
    if (code >= 0xe0) {
      this.#at++
      return code - 0x100
    }
    const value = this.#number(code, at)
    if (!Number.isSafeInteger(value)) throw new MsgpackError('range', `${value} is not a safe integer`, at)
    return value
  }

  unsigned(): number {
    const at = this.#at
    const value = this.integer()
    if (value < 0) throw new MsgpackError('range', `expected an unsigned integer, found ${value}`, at)
    return value
  }

  /** Reads a signed 64-bit integer. An unsigned value of 2^63 or more wraps around to a negative number, as in Go. */
  int64(): bigint {
    return BigInt.asIntN(64, this.#big())
  }

  uint64(): bigint {
    const at = this.#at
    const value = this.#big()
    if (value < 0n) throw new MsgpackError('range', `expected an unsigned integer, found ${value}`, at)
    return value
  }

  float(): number {
    const at = this.#at
    const code = this.peek()
    if (code <= 0x7f || code >= 0xe0) return this.integer()
    return this.#number(code, at)
  }

  /** Reads a string or byte array of any format and stores the range of its content in `rawStart` and `rawEnd`. */
  raw(): void {
    const at = this.#at
    const code = this.peek()
    let head = 1
    let size: number
    if (code >= 0xa0 && code <= 0xbf) size = code & 0x1f
    else if (code === 0xd9 || code === 0xc4) {
      head = 2
      size = this.#ensure(2) ? this.#view.getUint8(at + 1) : 0
    } else if (code === 0xda || code === 0xc5) {
      head = 3
      size = this.#ensure(3) ? this.#view.getUint16(at + 1) : 0
    } else if (code === 0xdb || code === 0xc6) {
      head = 5
      size = this.#ensure(5) ? this.#view.getUint32(at + 1) : 0
    } else throw this.mismatch('a string', at)
    const body = this.#bodies?.get(at - this.#start)
    const length = body === undefined ? head + size : head
    this.#ensure(length)
    this.#raw = body ?? this.#bytes
    this.rawStart = body === undefined ? at + head : 0
    this.rawEnd = this.rawStart + size
    this.#at += length
  }

  /** Reads a UTF-8 string. Invalid bytes become U+FFFD. */
  text(): string {
    this.raw()
    const start = this.rawStart
    const end = this.rawEnd
    if (end - start <= SHORT_TEXT) {
      let text = ''
      for (let i = start; i < end; i++) {
        const byte = this.#raw[i] ?? 0
        if (byte > 0x7f) return utf8.decode(this.#raw.subarray(start, end))
        text += String.fromCharCode(byte)
      }
      return text
    }
    return utf8.decode(this.#raw.subarray(start, end))
  }

  /** Reads bytes that share their memory with no others, so that the input can be freed. */
  bytes(): Uint8Array {
    const view = this.view()
    return this.#raw === this.#bytes ? new Uint8Array(view) : view
  }

  /** Reads bytes without copying. The view keeps the entire input in memory. */
  view(): Uint8Array {
    this.raw()
    return this.#raw.subarray(this.rawStart, this.rawEnd)
  }

  /**
   * Reads an array header and returns the element count. Throws if the count exceeds the remaining bytes, since each
   * element takes at least one byte.
   */
  arrayHeader(): number {
    return this.#count('an array', 0x90, 0xdc, 1)
  }

  mapHeader(): number {
    return this.#count('a map', 0x80, 0xde, 2)
  }

  isArray(): boolean {
    const code = this.peek()
    return (code >= 0x90 && code <= 0x9f) || code === 0xdc || code === 0xdd
  }

  /**
   * Reads the data of a msgpack extension value of the given `type`. If the next value is not an extension, returns
   * undefined and consumes nothing.
   */
  extension(type: number): Uint8Array<ArrayBuffer> | undefined {
    const at = this.#at
    const code = this.peek()
    if (!((code >= 0xc7 && code <= 0xc9) || (code >= 0xd4 && code <= 0xd8))) return undefined
    const shape: TokenShape = { head: 0, body: 0, children: 0 }
    if (!readShape(this.#bytes, at, this.#end, shape)) throw this.#truncated()
    this.#ensure(shape.head + shape.body)
    const found = this.#view.getInt8(at + shape.head)
    if (found !== type) throw new MsgpackError('type', `extension ${found} instead of ${type}`, at)
    this.#at = at + shape.head + shape.body
    return this.#bytes.slice(at + shape.head + 1, this.#at)
  }

  /** Skips the next value, whatever its type. */
  skip(): void {
    const shape: TokenShape = { head: 0, body: 0, children: 0 }
    for (let pending = 1; pending > 0; pending--) {
      if (!readShape(this.#bytes, this.#at, this.#end, shape)) throw this.#truncated()
      const length = this.#bodies?.has(this.#at - this.#start) ? shape.head : shape.head + shape.body
      this.#ensure(length)
      this.#at += length
      pending += shape.children
    }
  }

  /** Consumes `bytes` if the input continues with exactly those bytes. */
  takeExactly(bytes: Uint8Array): boolean {
    const size = bytes.length
    if (this.#at + size > this.#end) return false
    for (let i = 0; i < size; i++) if (this.#bytes[this.#at + i] !== bytes[i]) return false
    this.#at += size
    return true
  }

  /** Whether the content last read by `raw` equals `content`. */
  rawEquals(content: Uint8Array): boolean {
    if (this.rawEnd - this.rawStart !== content.length) return false
    for (let i = 0; i < content.length; i++) if (this.#raw[this.rawStart + i] !== content[i]) return false
    return true
  }

  mismatch(expected: string, at = this.#at): MsgpackError {
    const code = this.#bytes[at] ?? 0
    return new MsgpackError('type', `expected ${expected}, found code 0x${code.toString(16).padStart(2, '0')}`, at)
  }

  #number(code: number, at: number): number {
    switch (code) {
      case 0xca:
        return this.#ensure(5) ? this.#view.getFloat32(this.#step(5)) : 0
      case 0xcb:
        return this.#ensure(9) ? this.#view.getFloat64(this.#step(9)) : 0
      case 0xcc:
        return this.#ensure(2) ? this.#view.getUint8(this.#step(2)) : 0
      case 0xcd:
        return this.#ensure(3) ? this.#view.getUint16(this.#step(3)) : 0
      case 0xce:
        return this.#ensure(5) ? this.#view.getUint32(this.#step(5)) : 0
      case 0xcf:
        return this.#ensure(9) ? Number(this.#view.getBigUint64(this.#step(9))) : 0
      case 0xd0:
        return this.#ensure(2) ? this.#view.getInt8(this.#step(2)) : 0
      case 0xd1:
        return this.#ensure(3) ? this.#view.getInt16(this.#step(3)) : 0
      case 0xd2:
        return this.#ensure(5) ? this.#view.getInt32(this.#step(5)) : 0
      case 0xd3:
        return this.#ensure(9) ? Number(this.#view.getBigInt64(this.#step(9))) : 0
      default:
        throw this.mismatch('a number', at)
    }
  }

  #big(): bigint {
    const at = this.#at
    const code = this.peek()
    if (code === 0xcf && this.#ensure(9)) return this.#view.getBigUint64(this.#step(9))
    if (code === 0xd3 && this.#ensure(9)) return this.#view.getBigInt64(this.#step(9))
    const value = this.float()
    if (!Number.isInteger(value)) throw new MsgpackError('range', `${value} is not an integer`, at)
    const big = BigInt(value)
    if (big < -(2n ** 63n) || big >= 2n ** 64n) throw new MsgpackError('range', `${value} does not fit in 64 bits`, at)
    return big
  }

  #count(expected: string, fix: number, code16: number, valuesEach: number): number {
    const at = this.#at
    const code = this.peek()
    let count: number
    if (code >= fix && code <= fix + 15) {
      this.#at++
      count = code & 0x0f
    } else if (code === code16) {
      this.#ensure(3)
      count = this.#view.getUint16(this.#step(3))
    } else if (code === code16 + 1) {
      this.#ensure(5)
      count = this.#view.getUint32(this.#step(5))
    } else throw this.mismatch(expected, at)
    if (count * valuesEach > this.remaining) throw this.#truncated()
    return count
  }

  /** Skips `size` bytes, including the format code. Returns the offset just after the code. */
  #step(size: number): number {
    const at = this.#at + 1
    this.#at += size
    return at
  }

  #ensure(size: number): true {
    if (this.#at + size > this.#end) throw this.#truncated()
    return true
  }

  #truncated(): MsgpackError {
    return new MsgpackError('truncated', 'the value is incomplete', this.#at)
  }
}
