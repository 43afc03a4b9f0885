const [NEWLINE, SPACE, QUOTE, COMMA, COLON] = [10, 32, 34, 44, 58]
const [OPEN_ARRAY, BACKSLASH, CLOSE_ARRAY, OPEN, CLOSE] = [91, 92, 93, 123, 125]
/** Besides white space: the punctuation of an array, and the byte order marks of concatenated files. */
const BETWEEN: ReadonlySet<number> = new Set([COMMA, OPEN_ARRAY, CLOSE_ARRAY, 0xef, 0xbb, 0xbf])

/** A JSON object or, if the text at this place does not start like one, the rest of its line. */
export interface Piece {
  /** Valid until the next piece is read. Undefined if the piece exceeds the limit. */
  readonly bytes: Uint8Array | undefined
  /** The line on which it starts, and its position among the pieces that start there. Both count from 1. */
  readonly line: number
  readonly position: number
  /** Whether it is an object that lacks its end. */
  readonly isCut: boolean
}

/**
 * Splits a stream into JSON objects, which may be on one line each, joined, indented or in an array. An object that
 * lacks its end stops before the next one. Unlike `ObjectReader`, it never holds more than `limit` bytes, and yields
 * exactly one piece for an object that is too long: as soon as it exceeds the limit, since it may never end.
 */
export class ObjectSplitter {
  readonly #pending: Uint8Array
  /** The length of the current piece so far. 0 between pieces. */
  #size = 0
  /** The bytes since the last piece or line break. */
  #filler = 0
  #line = 1
  #start = { line: 0, position: 0 }
  /** The numbers of open objects and arrays in the current piece. */
  #objects = 0
  #arrays = 0
  #inString = false
  #isEscaped = false
  /** The last byte outside of strings that is not white space, and whether a line break has followed it. */
  #previous = 0
  #hasLineBreak = false

  constructor(limit: number) {
    this.#pending = new Uint8Array(limit)
  }

  /** Whether the input so far ends with the end of an array. */
  get endsWithArray(): boolean {
    return this.#size === 0 && this.#previous === CLOSE_ARRAY
  }

  *push(chunk: Uint8Array): Generator<Piece> {
    for (let at = 0; at < chunk.length; ) {
      if (this.#size === 0) at = this.#skipBetween(chunk, at)
      const end = this.#endIn(chunk, at)
      const part = chunk.subarray(at, end)
      const before = this.#size
      this.#size += part.length
      if (this.#size <= this.#pending.length) this.#pending.set(part, before)
      else if (before <= this.#pending.length) yield { ...this.#start, bytes: undefined, isCut: false }
      if (end === undefined) return
      yield* this.end()
      at = end
    }
  }

  /** Ends the current piece. Call this after the last chunk. */
  *end(): Generator<Piece> {
    const [size, isCut] = [this.#size, this.#objects > 0]
    this.#size = this.#objects = this.#arrays = 0
    this.#inString = this.#isEscaped = false
    if (size > 0 && size <= this.#pending.length)
      yield { ...this.#start, bytes: this.#pending.subarray(0, size), isCut }
  }

  #skipBetween(chunk: Uint8Array, from: number): number {
    for (let at = from; at < chunk.length; at++) {
      const byte = chunk[at] ?? 0
      if (byte === NEWLINE) this.#line++
      const isBlank = byte <= SPACE && byte !== 0
      if (!isBlank) this.#previous = byte
      const isFiller = isBlank || BETWEEN.has(byte)
      this.#filler = isFiller && byte !== NEWLINE ? this.#filler + 1 : 0
      if (isFiller && this.#filler <= this.#pending.length) continue
      // A line of nothing but filler may never end either, so it becomes a piece that is too long.
      if (isFiller) this.#size = this.#pending.length
      this.#filler = 0
      this.#start = { line: this.#line, position: this.#start.line === this.#line ? this.#start.position + 1 : 1 }
      this.#objects = byte === OPEN ? 1 : 0
      this.#hasLineBreak = false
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
    return byte === OPEN && this.#hasLineBreak && this.#previous !== COLON && this.#arrays <= 0
  }

  /** Takes a byte outside of strings, and returns whether it is the end of the object. */
  #closes(byte: number): boolean {
    this.#previous = byte
    this.#hasLineBreak = false
    if (byte === QUOTE) this.#inString = true
    else if (byte === OPEN_ARRAY) this.#arrays++
    else if (byte === CLOSE_ARRAY) this.#arrays--
    else if (byte === OPEN) this.#objects++
    else if (byte === CLOSE) this.#objects--
    return this.#objects === 0
  }
}
