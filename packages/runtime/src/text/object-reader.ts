import { errorText } from '@cluster/interface'
import { notUtf8, Utf8Stream } from './decode.ts'

const [NEWLINE, RETURN, SPACE, QUOTE, COMMA, COLON] = [10, 13, 32, 34, 44, 58]
const [OPEN_ARRAY, BACKSLASH, CLOSE_ARRAY, OPEN, CLOSE] = [91, 92, 93, 123, 125]
/** Besides white space: the punctuation of an array, and the byte order marks of concatenated files. */
const BETWEEN: ReadonlySet<number> = new Set([COMMA, OPEN_ARRAY, CLOSE_ARRAY, 0xef, 0xbb, 0xbf])
/** Far more than any pin needs. */
const OBJECT_MAX = 16 * 1024 * 1024
/** A parsed value can take 30 times the memory of its text, so the number of values in an object is limited too. */
const VALUES_MAX = 256 * 1024
const UTF8 = new TextDecoder('utf-8', { fatal: true })

/** An object, or why the text at its place is not one. */
export type ReadObject = {
  /** The line on which it starts, and its position among the objects that start there. Both count from 1. */
  readonly line: number
  readonly position: number
  /** In bytes of UTF-8. */
  readonly offset: number
} & ({ readonly value: Readonly<Record<string, unknown>> } | { readonly error: string })

/**
 * Reads a stream of JSON objects, which may be on one line each, joined, indented or in an array. It yields one error
 * for an invalid object, and goes on with the next. It never holds more than `limit` bytes, and reports a longer object
 * at once, since that may never end. Each list must be read to its end before the next chunk is pushed.
 */
export class ObjectReader {
  readonly #input = new Utf8Stream()
  readonly #limit: number
  readonly #parse: (text: string) => unknown
  /** The first `#size` bytes are the current piece: an object or, if none starts there, the rest of the line. */
  #pending = new Uint8Array()
  #size = 0
  /** The bytes since the last piece or line break. */
  #filler = 0
  /** The bytes before the current chunk. */
  #offset = 0
  #line = 1
  #start = { line: 0, position: 0, offset: 0 }
  /** The numbers of open objects and arrays in the current piece, and an upper bound on its values. */
  #objects = 0
  #arrays = 0
  #values = 0
  #inString = false
  #isEscaped = false
  /** The last byte outside of strings that is not white space, and whether a line break has followed it. */
  #previous = 0
  #hasLineBreak = false

  constructor({ limit = OBJECT_MAX, parse = JSON.parse }: { limit?: number; parse?: (text: string) => unknown } = {}) {
    this.#limit = limit
    this.#parse = parse
  }

  /** Whether the input so far ends with the end of an array. */
  get endsWithArray(): boolean {
    return this.#size === 0 && this.#previous === CLOSE_ARRAY
  }

  push(chunk: Uint8Array): Generator<ReadObject> {
    return this.#read(this.#input.push(chunk))
  }

  /** Call this after the last chunk. */
  *end(): Generator<ReadObject> {
    yield* this.#read(this.#input.end())
    yield* this.#endPiece()
  }

  *#read(chunk: Uint8Array): Generator<ReadObject> {
    for (let at = 0; at < chunk.length;) {
      if (this.#size === 0) at = this.#skipBetween(chunk, at)
      const whole = this.#size === 0 ? this.#wholeLine(chunk, at) : undefined
      if (whole !== undefined) {
        at = whole.end
        yield whole.object
        continue
      }
      const end = this.#endIn(chunk, at)
      if (this.#overflows(chunk.subarray(at, end)))
        yield { ...this.#start, error: `the line exceeds ${this.#limit} bytes` }
      if (end === undefined) break
      yield* this.#endPiece()
      at = end
    }
    this.#offset += chunk.length
  }

  /** Most input has one object per line, which needs no scan. A line this short cannot have too many values. */
  #wholeLine(chunk: Uint8Array, at: number): { object: ReadObject; end: number } | undefined {
    const { line, position, offset } = this.#start
    const end = chunk[at] === OPEN && position === 1 ? chunk.indexOf(NEWLINE, at) : -1
    if (end < 0 || end - at > Math.min(this.#limit, VALUES_MAX)) return undefined
    if (chunk[chunk[end - 1] === RETURN ? end - 2 : end - 1] !== CLOSE) return undefined
    try {
      return { object: { line, position, offset, value: this.#objectOf(UTF8.decode(chunk.subarray(at, end))) }, end }
    } catch {
      // The line may have several objects. Otherwise the scan finds the same error.
      return undefined
    }
  }

  /** Adds to the current piece. Returns true once: when the piece passes the limit. */
  #overflows(part: Uint8Array): boolean {
    const before = this.#size
    this.#size += part.length
    if (this.#size > this.#limit) return before <= this.#limit
    if (this.#size > this.#pending.length) {
      const larger = new Uint8Array(Math.min(2 * this.#size, this.#limit))
      larger.set(this.#pending)
      this.#pending = larger
    }
    if (part.length > 0) this.#pending.set(part, before)
    return false
  }

  *#endPiece(): Generator<ReadObject> {
    const size = this.#size
    this.#size = 0
    if (size > 0 && size <= this.#limit) yield { ...this.#start, ...this.#parsed(this.#pending.subarray(0, size)) }
  }

  #parsed(bytes: Uint8Array): { value: Record<string, unknown> } | { error: string } {
    let text: string
    try {
      text = UTF8.decode(bytes)
    } catch {
      return { error: notUtf8().message }
    }
    if (text.includes('\0')) return { error: 'the input has NUL bytes: a write was interrupted, or it is not UTF-8' }
    if (bytes[0] !== OPEN) return { error: 'the line is not a JSON object, such as {"cid":"bafy…"}' }
    if (this.#values > VALUES_MAX) return { error: `the object has more than ${VALUES_MAX} keys and values` }
    if (this.#objects > 0) {
      const lines = text.trimEnd().split('\n').length
      const where = lines > 1 ? ` by line ${this.#start.line + lines - 1}` : ''
      return { error: `the object is not closed${where}: a quotation mark or a brace is missing` }
    }
    try {
      return { value: this.#objectOf(text) }
    } catch (err) {
      // V8 counts lines from the start of the object, and may quote several.
      const why = errorText(err).replace(/ \(line \d+ column \d+\)$/, '')
      return { error: `invalid JSON: ${why.replaceAll(/\s+/g, ' ')}` }
    }
  }

  #objectOf(text: string): Record<string, unknown> {
    // Valid JSON that starts with a brace is an object.
    return this.#parse(text) as Record<string, unknown>
  }

  /** Returns the index at which the next piece starts. */
  #skipBetween(chunk: Uint8Array, from: number): number {
    for (let at = from; at < chunk.length; at++) {
      const byte = chunk[at] ?? 0
      if (byte === NEWLINE) this.#line++
      const isBlank = byte <= SPACE && byte !== 0
      if (!isBlank) this.#previous = byte
      const isFiller = isBlank || (byte !== OPEN && BETWEEN.has(byte))
      this.#filler = isFiller && byte !== NEWLINE ? this.#filler + 1 : 0
      if (isFiller && this.#filler <= this.#limit) continue
      // A line of nothing but filler may never end either, so it becomes a piece that is too long.
      if (isFiller) this.#size = this.#limit
      const position = this.#start.line === this.#line ? this.#start.position + 1 : 1
      this.#start = { line: this.#line, position, offset: this.#offset + at }
      this.#objects = byte === OPEN ? 1 : 0
      this.#filler = this.#arrays = this.#values = 0
      this.#inString = this.#isEscaped = this.#hasLineBreak = false
      return at
    }
    return chunk.length
  }

  /** Returns the index at which the current piece ends, or undefined if it goes on in the next chunk. */
  #endIn(chunk: Uint8Array, from: number): number | undefined {
    // `#skipBetween` has seen the first byte of a piece.
    for (let at = this.#size === 0 ? from + 1 : from; at < chunk.length; at++) {
      const byte = chunk[at] ?? 0
      if (byte === NEWLINE) {
        if (this.#inString || this.#objects === 0) return at
        this.#line++
        this.#hasLineBreak = true
      } else if (this.#inString) {
        this.#inString = this.#isEscaped || byte !== QUOTE
        this.#isEscaped = !this.#isEscaped && byte === BACKSLASH
      } else if (byte > SPACE && this.#objects > 0) {
        if (this.#startsNext(byte)) return at
        if (this.#closes(byte)) return at + 1
      }
    }
    return undefined
  }

  /** Whether a line starts with an object where the current one cannot have a value. */
  #startsNext(byte: number): boolean {
    if (byte !== OPEN || !this.#hasLineBreak) return false
    const previous = this.#previous
    return previous !== COLON && previous !== OPEN_ARRAY && (previous !== COMMA || this.#arrays <= 0)
  }

  /** Takes a byte outside of strings, and returns whether it is the end of the object. */
  #closes(byte: number): boolean {
    this.#previous = byte
    this.#hasLineBreak = false
    if (byte === COMMA || byte === COLON || byte === OPEN_ARRAY) this.#values++
    if (byte === QUOTE) this.#inString = true
    else if (byte === OPEN_ARRAY) this.#arrays++
    else if (byte === CLOSE_ARRAY) this.#arrays--
    else if (byte === OPEN) this.#objects++
    else if (byte === CLOSE) this.#objects--
    return this.#objects === 0
  }
}
