/** Number of leading bytes that show the encoding. */
const START_BYTES = 4

export const notUtf8 = (): SyntaxError =>
  new SyntaxError('the text is not UTF-8: save it in that encoding, or unpack it if it is compressed')

/** `TextDecoder` does not choose an encoding. UTF-16, which PowerShell writes, has a byte order mark or zero bytes. */
function encodingOf([a, b, c, d]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if ((a === 0xff && b === 0xfe) || (a !== 0 && b === 0 && c !== 0 && d === 0)) return 'utf-16le'
  if ((a === 0xfe && b === 0xff) || (a === 0 && b !== 0 && c === 0 && d !== 0)) return 'utf-16be'
  return 'utf-8'
}

/** Decodes UTF-8 or UTF-16. Any other input has `\ufffd` or NUL in the result. */
export const decodeLossy = (bytes: Uint8Array): string => new TextDecoder(encodingOf(bytes)).decode(bytes)

/** Decodes UTF-8 or UTF-16. For any other input, throws a SyntaxError with the line number. */
export function decodeText(bytes: Uint8Array): string {
  try {
    const text = new TextDecoder(encodingOf(bytes), { fatal: true }).decode(bytes)
    if (!text.includes('\0')) return text
  } catch {
    // The error has no position.
  }
  const [before = ''] = decodeLossy(bytes).split(/[\0\ufffd]/, 1)
  throw new SyntaxError(`line ${before.split('\n').length}: ${notUtf8().message}`)
}

/** Transcodes a chunked stream from UTF-16 to UTF-8. Other input passes through unchanged. */
export class Utf8Stream {
  #start: Uint8Array | undefined = new Uint8Array()
  #decoder: InstanceType<typeof TextDecoder> | undefined

  push(chunk: Uint8Array): Uint8Array {
    if (this.#start === undefined) return this.#convert(chunk)
    const start = new Uint8Array(this.#start.length + chunk.length)
    start.set(this.#start)
    start.set(chunk, this.#start.length)
    if (start.length >= START_BYTES) return this.#begin(start)
    this.#start = start
    return new Uint8Array()
  }

  end(): Uint8Array {
    return this.#start === undefined ? new Uint8Array() : this.#begin(this.#start)
  }

  #begin(start: Uint8Array): Uint8Array {
    this.#start = undefined
    const encoding = encodingOf(start)
    if (encoding !== 'utf-8') this.#decoder = new TextDecoder(encoding)
    return this.#convert(start)
  }

  #convert(chunk: Uint8Array): Uint8Array {
    return this.#decoder === undefined ? chunk : new TextEncoder().encode(this.#decoder.decode(chunk, { stream: true }))
  }
}
