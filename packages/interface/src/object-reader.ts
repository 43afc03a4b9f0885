import { diagnoseJsonError } from './json-error.ts'
import { ObjectScan } from './object-scan.ts'
import { notUtf8, Utf8Stream } from './text.ts'

const NEWLINE = 10
/**
 * Bytes allowed between objects: whitespace, the brackets and commas of a JSON array (Go's format before 0.11), and the
 * byte order mark that some editors put at the start of a file.
 */
const BETWEEN = new Set([9, 10, 13, 32, 44, 91, 93, 0xef, 0xbb, 0xbf])
/**
 * Matches characters that indicate corrupt input: U+FFFD, which replaces invalid bytes, and NUL, which never occurs in
 * JSON. Most objects contain neither character.
 */
const SUSPECT = /[\0\ufffd]/
/** Maximum object size in bytes, far more than any pin needs. */
const OBJECT_MAX = 16 * 1024 * 1024
/** A parsed value can take 30 times the memory of its text, so the number of values in an object is limited too. */
const VALUES_MAX = 256 * 1024
/** Maximum input length for diagnosing a syntax error, since locating it parses the text many times. */
const DIAGNOSED_MAX = 64 * 1024

/**
 * Parses a stream of JSON objects that may have line breaks anywhere. The reader first tries to parse a whole line as
 * one object. If that fails, it scans byte by byte for the end of the object, which is slower. The total time is linear
 * in the size of the input, regardless of the chunk sizes.
 */
export class ObjectReader {
  readonly #input = new Utf8Stream()
  /** The backing buffer of `#bytes`, with spare capacity for appending. */
  #store: Buffer = Buffer.alloc(0)
  #bytes: Buffer = this.#store
  /** The state of the search for the end of the object that starts at `#at`. It resumes when more bytes arrive. */
  #scan: ObjectScan | undefined
  #at = 0
  /** The offset of `#bytes` in the whole input. */
  #base = 0
  #hasLines = true
  #ended = false
  /** Number of line breaks before `#at`. */
  #linesBefore = 0

  /** Set if the input is not text. `next` throws it. */
  #inputError: unknown

  readonly #parse: (text: string) => unknown

  constructor(parse: (text: string) => unknown = JSON.parse) {
    this.#parse = parse
  }

  /** The line number of the most recently read object, even if it failed to parse. */
  line = 1
  offset = 0

  push(chunk: Uint8Array): void {
    this.#add(() => this.#input.push(chunk))
  }

  /** Call this after the last chunk. From then on, an unterminated object is an error. */
  end(): void {
    this.#add(() => this.#input.end())
    this.#ended = true
  }

  #add(read: () => Uint8Array): void {
    let chunk: Uint8Array = new Uint8Array()
    try {
      chunk = read()
    } catch (err) {
      this.#inputError = err
    }
    let length = this.#bytes.length
    if (length + chunk.length > this.#store.length) {
      length -= this.#at
      // Double the size of the buffer, so that the total copying time stays linear when an object spans many chunks.
      this.#store = Buffer.allocUnsafe(2 * length + chunk.length)
      this.#bytes.copy(this.#store, 0, this.#at)
      this.#base += this.#at
      this.#at = 0
    }
    this.#store.set(chunk, length)
    this.#bytes = this.#store.subarray(0, length + chunk.length)
  }

  /**
   * Returns the next object, or undefined if more bytes are needed. Throws on invalid JSON; the next call then resumes
   * after that line.
   */
  next(): unknown {
    const inputError = this.#inputError
    this.#inputError = undefined
    if (inputError !== undefined) throw inputError
    this.#skipBetween()
    this.line = this.#linesBefore + 1
    this.offset = this.#base + this.#at
    return this.#at === this.#bytes.length ? undefined : (this.#readLine() ?? this.#readObject())
  }

  #skipBetween(): void {
    for (let byte = this.#bytes[this.#at]; byte !== undefined && BETWEEN.has(byte); byte = this.#bytes[++this.#at]) {
      if (byte === NEWLINE) this.#linesBefore++
    }
  }

  #readLine(): unknown {
    const end = this.#hasLines && this.#scan === undefined ? this.#bytes.indexOf(NEWLINE, this.#at) : -1
    // Parse a whole line at once only if it has at most `VALUES_MAX` bytes. A line that short cannot exceed the limit
    // on the number of values.
    if (end < 0 || end - this.#at > VALUES_MAX) return undefined
    try {
      const value = this.#parse(this.#text(end))
      if (value === null) return undefined
      this.#at = end
      return value
    } catch {
      return undefined
    }
  }

  #readObject(): unknown {
    const length = this.#bytes.length - this.#at
    this.#scan ??= new ObjectScan()
    const stop = this.#scan.resume(this.#bytes, this.#at)
    if (stop === undefined && !this.#ended && length <= OBJECT_MAX) return undefined
    const { values } = this.#scan
    this.#scan = undefined
    try {
      if (stop === undefined && length > OBJECT_MAX) throw new RangeError(`object is larger than ${OBJECT_MAX} bytes`)
      if (values > VALUES_MAX) throw new RangeError(`object has more than ${VALUES_MAX} keys and values`)
      return parsed(this.#text(stop?.at ?? this.#bytes.length))
    } finally {
      // A truncated object has no end. Resume after its first line, since the following lines may be complete objects.
      this.#goTo(stop?.isEnd ? stop.at : this.#bytes.indexOf(NEWLINE, this.#at))
    }
  }

  /** Moves the read position to `index` and counts the lines skipped. A negative index means the end of `#bytes`. */
  #goTo(index: number): void {
    const end = index < 0 ? this.#bytes.length : index
    for (let at = this.#at; at < end; at++) if (this.#bytes[at] === NEWLINE) this.#linesBefore++
    this.#at = end
    this.#hasLines = this.#bytes[end] === NEWLINE
  }

  #text(end: number): string {
    const text = this.#bytes.toString('utf8', this.#at, end)
    if (SUSPECT.test(text)) {
      if (text.includes('\0')) throw new SyntaxError('the input contains NUL bytes, probably from an interrupted write')
      if (!isUtf8(this.#bytes.subarray(this.#at, end))) throw notUtf8()
    }
    return text
  }
}

const parsed = (text: string): unknown => {
  try {
    return JSON.parse(text)
  } catch (err) {
    if (text.length > DIAGNOSED_MAX) throw err
    const { mistake } = diagnoseJsonError(text, err)
    throw mistake === undefined ? err : new SyntaxError(`invalid JSON: ${mistake}`, { cause: err })
  }
}

const isUtf8 = (bytes: Uint8Array): boolean => {
  try {
    new TextDecoder('utf-8', { fatal: true }).decode(bytes)
    return true
  } catch {
    return false
  }
}
