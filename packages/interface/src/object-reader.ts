import { diagnoseJsonError } from './json-fault.ts'
import { ObjectScan } from './object-scan.ts'
import { notUtf8, Utf8Stream } from './text.ts'

const NEWLINE = 10
/**
 * What can be between objects: white space; the brackets and commas of a JSON array, as Go wrote before 0.11; and the
 * three bytes of the byte order mark that some editors write at the start of a file.
 */
const BETWEEN = new Set([9, 10, 13, 32, 44, 91, 93, 0xef, 0xbb, 0xbf])
/** Signs of a damaged text: wrong bytes are decoded as U+FFFD, and JSON has no zeros. Most objects have neither. */
const SUSPECT = /[\0\ufffd]/
/** Bytes. No pin is this large. */
const OBJECT_MAX = 16 * 1024 * 1024
/** A parsed value can take 30 times the memory of its text, so the number of values in an object is limited too. */
const VALUES_MAX = 256 * 1024
/** Characters. Locating a syntax error parses the text many times, so it is not done for longer ones. */
const DIAGNOSED_MAX = 64 * 1024

/**
 * Reads JSON objects one after the other, with any line breaks. First it tries to parse a whole line. Only if that
 * fails does it search for the end of the object byte by byte, which takes longer than parsing. The work is linear in
 * the input, however it is chunked.
 */
export class ObjectReader {
  readonly #input = new Utf8Stream()
  /** Starts with `#bytes`, and has room to append. */
  #store: Buffer = Buffer.alloc(0)
  #bytes: Buffer = this.#store
  /** The search for the end of the object at `#at`. It resumes when more bytes arrive. */
  #scan: ObjectScan | undefined
  #at = 0
  /** The offset of `#bytes` in the whole input. */
  #base = 0
  #hasLines = true
  #ended = false
  /** How many lines end before `#at`. */
  #passed = 0

  /** The input is no text. `next` throws this. */
  #fault: unknown

  readonly #parse: (text: string) => unknown

  constructor(parse: (text: string) => unknown = JSON.parse) {
    this.#parse = parse
  }

  /** Where the last object starts, also if it could not be read. */
  line = 1
  offset = 0

  push(chunk: Uint8Array): void {
    this.#add(() => this.#input.push(chunk))
  }

  /** Call this after the last chunk: then an object without an end is an error. */
  end(): void {
    this.#add(() => this.#input.end())
    this.#ended = true
  }

  #add(read: () => Uint8Array): void {
    let chunk: Uint8Array = new Uint8Array()
    try {
      chunk = read()
    } catch (err) {
      this.#fault = err
    }
    let length = this.#bytes.length
    if (length + chunk.length > this.#store.length) {
      length -= this.#at
      // Doubling keeps the copying linear for an object that spans many chunks.
      this.#store = Buffer.allocUnsafe(2 * length + chunk.length)
      this.#bytes.copy(this.#store, 0, this.#at)
      this.#base += this.#at
      this.#at = 0
    }
    this.#store.set(chunk, length)
    this.#bytes = this.#store.subarray(0, length + chunk.length)
  }

  /**
   * The next object; undefined if more bytes are needed. Throws if it is not JSON. The next call then starts after that
   * line.
   */
  next(): unknown {
    const fault = this.#fault
    this.#fault = undefined
    if (fault !== undefined) throw fault
    this.#skipBetween()
    this.line = this.#passed + 1
    this.offset = this.#base + this.#at
    return this.#at === this.#bytes.length ? undefined : (this.#readLine() ?? this.#readObject())
  }

  #skipBetween(): void {
    for (let byte = this.#bytes[this.#at]; byte !== undefined && BETWEEN.has(byte); byte = this.#bytes[++this.#at]) {
      if (byte === NEWLINE) this.#passed++
    }
  }

  #readLine(): unknown {
    const end = this.#hasLines && this.#scan === undefined ? this.#bytes.indexOf(NEWLINE, this.#at) : -1
    // A shorter line cannot have too many values.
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
      if (stop === undefined && length > OBJECT_MAX) throw new RangeError(`an object of more than ${OBJECT_MAX} bytes`)
      if (values > VALUES_MAX) throw new RangeError(`an object with more than ${VALUES_MAX} keys and values`)
      return parsed(this.#text(stop?.at ?? this.#bytes.length))
    } finally {
      // An object that was cut off has no end. The lines after its first one may be whole objects again.
      this.#goTo(stop?.isEnd ? stop.at : this.#bytes.indexOf(NEWLINE, this.#at))
    }
  }

  /** An index below 0 means the end of `#bytes`. */
  #goTo(index: number): void {
    const end = index < 0 ? this.#bytes.length : index
    for (let at = this.#at; at < end; at++) if (this.#bytes[at] === NEWLINE) this.#passed++
    this.#at = end
    this.#hasLines = this.#bytes[end] === NEWLINE
  }

  #text(end: number): string {
    const text = this.#bytes.toString('utf8', this.#at, end)
    if (SUSPECT.test(text)) {
      if (text.includes('\0')) throw new SyntaxError('it has zero bytes, as a write leaves that was cut off')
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
    throw mistake === undefined ? err : new SyntaxError(`no JSON: ${mistake}`, { cause: err })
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
