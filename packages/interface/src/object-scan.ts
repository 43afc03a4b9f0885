const [NEWLINE, SPACE, QUOTE, COMMA, COLON, OPEN_ARRAY, BACKSLASH, OPEN, CLOSE] = [10, 32, 34, 44, 58, 91, 92, 123, 125]
/**
 * Maximum nesting depth of JSON objects. The limit also bounds how often a byte can be scanned again: after an error,
 * parsing restarts on the next line, which may be inside the object that was just scanned.
 */
const DEPTH_MAX = 64

export interface ScanStop {
  /** The index after the last byte that was scanned. */
  readonly at: number
  /**
   * True if the scan reached the end of the object or line. False if it stopped early because the object is malformed.
   */
  readonly isEnd: boolean
}

/** Finds the end of one JSON object, or of the line if no object starts there. Each byte is scanned once. */
export class ObjectScan {
  #scanned = 0
  #depth = 0
  #inString = false
  /** The last byte outside of strings that is not white space. */
  #previous = 0
  #hasLineEnd = false
  #values = 0

  /** An upper bound on the nested values scanned so far. */
  get values(): number {
    return this.#values
  }

  /** `from` is where the object starts in `bytes`. Returns undefined if more bytes are needed. */
  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: a state machine that runs once per byte of an import
  resume(bytes: Uint8Array, from: number): ScanStop | undefined {
    let at = from + this.#scanned
    for (; at < bytes.length; at++) {
      const byte = bytes[at] ?? 0
      if (byte === NEWLINE) {
        if (this.#inString || this.#depth === 0) return { at, isEnd: true }
        this.#hasLineEnd = true
      } else if (this.#inString) {
        if (byte === BACKSLASH) at++
        else if (byte === QUOTE) this.#inString = false
      } else if (byte > SPACE) {
        if (byte === COMMA || byte === COLON || byte === OPEN_ARRAY) this.#values++
        else if (byte === QUOTE) this.#inString = true
        else if (byte === CLOSE && --this.#depth === 0) return { at: at + 1, isEnd: true }
        else if (byte === OPEN && !this.#opens()) return { at: at + 1, isEnd: false }
        this.#previous = byte
      }
    }
    this.#scanned = at - from
    return undefined
  }

  /**
   * Handles a `{`, and returns false if it shows that the current object was truncated. Truncation is assumed only
   * after the scan has passed a line break. The `{` must also be nested too deeply, or appear where JSON allows no
   * value.
   */
  #opens(): boolean {
    const previous = this.#previous
    const isValue = previous === COLON || previous === COMMA || previous === OPEN_ARRAY
    this.#depth++
    return !this.#hasLineEnd || (isValue && this.#depth <= DEPTH_MAX)
  }
}
