import { createHash, type Hash, hash } from 'node:crypto'
import { quoted, S3Error } from './errors.ts'
import { type Fields, splitAtFirst } from './request.ts'
import type { SignatureChain } from './signature.ts'

/** Bounds a chunk's header, and the whole trailer. */
const TEXT_MAX = 1_024
const LINE_FEED = 0x0a
const CHUNK_HEADER = /^([\da-f]{1,13})(?:;chunk-signature=([\da-f]{64}))?\r\n$/i
const TRAILER_SIGNATURE = 'x-amz-trailer-signature'

const malformed = (why: string): S3Error => new S3Error('IncompleteBody', `the aws-chunked body is not valid: ${why}`)
const forged = (what: string): S3Error =>
  new S3Error('SignatureDoesNotMatch', `the signature of ${what} does not match: the body has changed on its way`)

/**
 * Decodes `aws-chunked`: chunks of the form `SIZE[;chunk-signature=HEX] CRLF DATA CRLF`, one of size 0, and a trailer.
 * It returns views of its input, and so before the signature of their chunk is known to be right.
 */
export class AwsChunkedDecoder {
  readonly #chain: SignatureChain | undefined
  #state: 'header' | 'data' | 'end of data' | 'trailer' = 'header'
  #text = ''
  #left = 0
  #hash: Hash | undefined
  #signature = ''

  /** With `chain`, the chunks and the trailer must be signed. */
  constructor(chain: SignatureChain | undefined) {
    this.#chain = chain
  }

  *decode(input: Uint8Array): Generator<Uint8Array> {
    for (let at = 0; at < input.length;) {
      const isData = this.#state === 'data'
      const end = isData ? at + this.#left : input.indexOf(LINE_FEED, at) + 1 || input.length
      const piece = input.subarray(at, end)
      at += piece.length
      if (isData) yield this.#takeData(piece)
      else this.#takeText(piece)
    }
  }

  /** Call this at the end of the input. Returns the fields of the trailer. */
  end(): Fields {
    if (this.#state !== 'trailer') throw malformed('it ends before its last chunk')
    // Clients disagree on the line ends, and on the empty lines between the fields.
    const lines = this.#text.split(/\r?\n/).filter((line) => line !== '')
    const fields = new Map(
      lines.map((line) => splitAtFirst(line, ':')).map(([name, value]) => [name.trim().toLowerCase(), value.trim()]),
    )
    if (fields.size < lines.length) throw malformed('its trailer repeats a field')
    const signature = fields.get(TRAILER_SIGNATURE) ?? ''
    fields.delete(TRAILER_SIGNATURE)
    const signed = [...fields].map(([name, value]) => `${name}:${value}\n`).join('')
    if (fields.size > 0 && this.#chain?.acceptsTrailer(hash('sha256', signed), signature) === false)
      throw forged('the trailer')
    return fields
  }

  #takeData(piece: Uint8Array): Uint8Array {
    this.#hash?.update(piece)
    this.#left -= piece.length
    if (this.#left === 0) this.#endChunk('end of data')
    return piece
  }

  #takeText(piece: Uint8Array): void {
    if (this.#text.length + piece.length > TEXT_MAX)
      throw malformed(`a header or its trailer exceeds ${TEXT_MAX} bytes`)
    this.#text += Buffer.from(piece).toString('latin1')
    if (this.#state === 'trailer' || !this.#text.endsWith('\n')) return
    const line = this.#text
    this.#text = ''
    if (this.#state === 'header') this.#beginChunk(line)
    else if (line === '\r\n') this.#state = 'header'
    else throw malformed('a chunk is longer than its header says')
  }

  #beginChunk(line: string): void {
    const [, size, signature = ''] = CHUNK_HEADER.exec(line) ?? []
    if (size === undefined) throw malformed(`${quoted(line)} is not the header of a chunk`)
    this.#left = Number.parseInt(size, 16)
    this.#signature = signature
    this.#hash = this.#chain && createHash('sha256')
    if (this.#left === 0) this.#endChunk('trailer')
    else this.#state = 'data'
  }

  #endChunk(next: 'end of data' | 'trailer'): void {
    if (this.#hash && !this.#chain?.acceptsChunk(this.#hash.digest('hex'), this.#signature)) throw forged('a chunk')
    this.#state = next
  }
}
