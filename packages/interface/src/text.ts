const LINE_END = 10
/** Number of leading bytes needed to detect the encoding. */
const START_BYTES = 4

const saveAs = (what: string): SyntaxError => new SyntaxError(`${what}: save it as UTF-8`)

/** The error for input in a legacy encoding. The exact encoding cannot be determined from the bytes. */
export const notUtf8 = (): SyntaxError => saveAs('the text is in a legacy encoding such as Windows-1252')

/**
 * Detects the text encoding. UTF-16 is recognized by the byte order mark that Windows writes, or by a zero in every
 * second byte. Throws on UTF-32, because `TextDecoder` does not support it. Also throws on compressed archives, which
 * would otherwise be mistaken for text in a legacy encoding.
 */
function encodingOf([a, b, c, d]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if ((a === 0x1f && b === 0x8b) || (a === 0x50 && b === 0x4b && c === 3 && d === 4))
    throw new SyntaxError('the input is compressed: unpack it first')
  if ((a === 0xff && b === 0xfe && c === 0 && d === 0) || (a === 0 && b === 0 && c === 0xfe && d === 0xff))
    throw saveAs('the text is UTF-32')
  if ((a === 0xff && b === 0xfe) || (a !== 0 && b === 0 && c !== 0 && d === 0)) return 'utf-16le'
  if ((a === 0xfe && b === 0xff) || (a === 0 && b !== 0 && c === 0 && d !== 0)) return 'utf-16be'
  return 'utf-8'
}

/** Decodes a UTF-8 or UTF-16 file. For other encodings, throws a SyntaxError with the line number. */
export function decodeText(bytes: Uint8Array): string {
  const encoding = encodingOf(bytes)
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes)
  } catch {
    if (encoding !== 'utf-8') throw saveAs(`the text is invalid ${encoding.toUpperCase()}`)
    const { message } = notUtf8()
    throw new SyntaxError(`line ${firstInvalidLine(bytes)}: ${message}`)
  }
}

/** Like `decodeText`, but decodes invalid bytes as `\ufffd` instead of throwing. */
export const decodeLossy = (bytes: Uint8Array): string => new TextDecoder(encodingOf(bytes)).decode(bytes)

function firstInvalidLine(bytes: Uint8Array): number {
  let line = 1
  for (let from = 0; from < bytes.length; line++) {
    const end = bytes.indexOf(LINE_END, from)
    const to = end < 0 ? bytes.length : end
    try {
      new TextDecoder('utf-8', { fatal: true }).decode(bytes.subarray(from, to))
    } catch {
      return line
    }
    from = to + 1
  }
  return line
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
