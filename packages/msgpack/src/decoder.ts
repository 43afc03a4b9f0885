import { allocateBuffer } from '@cluster/runtime/buffers'
import type { Codec } from './codec.ts'
import { MsgpackError } from './errors.ts'
import { Reader } from './reader.ts'
import { readShape, type TokenShape } from './tokens.ts'

export interface DecoderOptions {
  /** Maximum size of one value in bytes. Larger values fail as soon as their size is known. Default 4 MiB. */
  maxValueBytes?: number
}

/** Bytes in several arrays, such as a `Uint8ArrayList`. */
interface ByteList extends Iterable<Uint8Array> {
  readonly byteLength: number
  subarray(): Uint8Array
}

/** A buffer is at most this many times larger than what has arrived, whatever size a sender declares. */
const GROWTH_MAX = 8
const LARGE_BYTES = 32 * 1024
/** The formats of strings and byte arrays that can be large. */
const RAW_CODES: ReadonlySet<number | undefined> = new Set([0xc5, 0xc6, 0xda, 0xdb])
const NO_BYTES = new Uint8Array(0)

/**
 * Incremental decoder for input that arrives in chunks. The scan for the end of an incomplete value resumes where it
 * stopped, so no byte is scanned twice.
 *
 * A large byte array that has yet to arrive is copied straight into a buffer of its own, from `allocateBuffer`. The caller of
 * `read` owns that buffer, and may release it. Releasing any other bytes that it has read has no effect.
 */
export class Decoder {
  #buffer: Uint8Array = NO_BYTES
  #start = 0
  #end = 0
  /**
   * State of the scan for the end of the next value. `#scanned` is the position reached, and `#pending` is the number
   * of values still to scan, including nested ones.
   */
  #scanned = 0
  #pending = 1
  /** The expected size of the next value, according to its headers so far. */
  #declared = 0
  /** Whether the decoder has allocated the buffer, and so may append to it. */
  #own = false
  /** The large byte arrays of the next value, by the offset in it of their headers, which are all that `#buffer` has of them. */
  #bodies: Map<number, Uint8Array> | undefined
  #bodyBytes = 0
  /** The part of the last of these that has not arrived. */
  #unfilled: Uint8Array = NO_BYTES
  #received = 0
  readonly #maxValueBytes: number
  readonly #shape: TokenShape = { head: 0, body: 0, children: 0 }

  constructor({ maxValueBytes = 4 * 1024 * 1024 }: DecoderOptions = {}) {
    this.#maxValueBytes = maxValueBytes
  }

  /** The number of bytes that were pushed and not read yet. */
  get buffered(): number {
    return this.#end - this.#start + this.#bodyBytes - this.#unfilled.length
  }

  /** The size in bytes of the value that `hasValue` has found. */
  get ready(): number {
    return this.#scanned - this.#start + this.#bodyBytes
  }

  /** Appends received bytes. Do not modify them afterwards: the decoder may keep them without copying. */
  push(chunk: Uint8Array | ByteList): void {
    if (this.#start < this.#end) {
      this.append(chunk)
      return
    }
    this.#buffer = chunk instanceof Uint8Array ? chunk : chunk.subarray()
    this.#end = chunk.byteLength
    this.#own = false
    this.#received += chunk.byteLength
  }

  /** Like `push`, but copies the bytes, so that the caller may reuse their memory. */
  append(chunk: Uint8Array | ByteList): void {
    this.#received += chunk.byteLength
    const surplus = chunk.byteLength - this.#unfilled.length
    if (surplus > 0 && (!this.#own || this.#end + surplus > this.#buffer.length)) this.#grow(surplus)
    for (const part of chunk instanceof Uint8Array ? [chunk] : chunk) {
      const rest = this.#unfilled.length > 0 ? this.#fill(part) : part
      if (rest.length === 0) continue
      this.#buffer.set(rest, this.#end)
      this.#end += rest.length
    }
  }

  /** Copies bytes into the large byte array that is arriving, and returns those that follow it. */
  #fill(bytes: Uint8Array): Uint8Array {
    const unfilled = this.#unfilled
    const fits = bytes.length < unfilled.length
    unfilled.set(fits ? bytes : bytes.subarray(0, unfilled.length))
    this.#unfilled = fits ? unfilled.subarray(bytes.length) : NO_BYTES
    return fits ? NO_BYTES : bytes.subarray(unfilled.length)
  }

  /** Gives the incomplete byte array at `#scanned` a buffer of its own. */
  #setAside({ head, body }: TokenShape): void {
    this.#unfilled = new Uint8Array(allocateBuffer(body).buffer)
    this.#bodies ??= new Map()
    this.#bodies.set(this.#scanned - this.#start, this.#unfilled)
    this.#bodyBytes += body
    this.#declared = 0
    this.#scanned += head
    this.#fill(this.#buffer.subarray(this.#scanned, this.#end))
    this.#end = this.#scanned
  }

  /**
   * Grows by at least an extra 50%, so that small chunks do not each cause a copy. If the value is known to be larger,
   * it makes room for all of it and for the rest of its last chunk.
   */
  #grow(chunkBytes: number): void {
    const held = this.#end - this.#start
    const size = held + chunkBytes
    const expected = Math.min(this.#declared + chunkBytes, GROWTH_MAX * size)
    // Only the bytes that have been pushed are ever read, so the rest need not be zeroed.
    const grown = new Uint8Array(Buffer.allocUnsafeSlow(Math.max(Math.ceil(size * 1.5), expected)).buffer)
    grown.set(this.#buffer.subarray(this.#start, this.#end))
    this.#buffer = grown
    this.#scanned -= this.#start
    this.#start = 0
    this.#end = held
    this.#own = true
  }

  /** Whether a complete value is buffered. Throws if the value is larger than `maxBytes`. */
  hasValue(maxBytes = this.#maxValueBytes): boolean {
    const shape = this.#shape
    while (this.#pending > 0) {
      const room = maxBytes - this.ready
      // Fail early if more values remain to be scanned than bytes remain within the size limit. Each value takes at
      // least one byte.
      if (this.#pending > room) throw tooLarge(maxBytes)
      if (!readShape(this.#buffer, this.#scanned, this.#end, shape)) return false
      const size = shape.head + shape.body
      if (size > room) throw tooLarge(maxBytes)
      const isLarge = shape.body >= LARGE_BYTES && RAW_CODES.has(this.#buffer[this.#scanned])
      if (this.#scanned + size <= this.#end) this.#scanned += size
      else if (isLarge && shape.body <= GROWTH_MAX * this.#received) this.#setAside(shape)
      else {
        // The values that follow, such as the other blocks of an array, are likely to be as large as this one.
        this.#declared = Math.min(this.#scanned + this.#pending * size - this.#start, maxBytes)
        return false
      }
      this.#pending += shape.children - 1
    }
    return this.#unfilled.length === 0
  }

  /** Reads the next value. Throws `truncated` if it is incomplete. The decoder is unusable after an error. */
  read<T>(codec: Codec<T>): T {
    if (!this.hasValue()) throw new MsgpackError('truncated', 'the value is incomplete')
    const reader = new Reader(this.#buffer, this.#start, this.#scanned, this.#bodies)
    const value = codec.read(reader)
    if (reader.remaining > 0)
      throw new MsgpackError('invalid', 'the codec did not consume the entire value', reader.offset)
    this.#consume(this.#scanned)
    return value
  }

  /** Consumes and returns up to `max` buffered bytes without decoding them. */
  take(max: number): Uint8Array {
    if (this.#bodies !== undefined) throw new MsgpackError('invalid', 'raw bytes were asked for inside a value')
    const end = Math.min(this.#end, this.#start + max)
    const out = this.#buffer.subarray(this.#start, end)
    this.#consume(end)
    return out
  }

  #consume(to: number): void {
    this.#start = to
    this.#scanned = to
    this.#pending = 1
    this.#declared = 0
    this.#bodies = undefined
    this.#bodyBytes = 0
    if (this.#start === this.#end) {
      this.#buffer = NO_BYTES
      this.#start = 0
      this.#end = 0
      this.#scanned = 0
      this.#own = false
    }
  }
}

const tooLarge = (maxBytes: number): MsgpackError =>
  new MsgpackError('too-large', `value exceeds the limit of ${maxBytes} bytes`)
