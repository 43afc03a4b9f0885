// Files that a site stores compressed, and declares with `Content-Encoding`.
import { isUtf8 } from 'node:buffer'
import { pipeline, type Transform } from 'node:stream'
import * as zlib from 'node:zlib'
import { ClusterError } from '@cluster/interface'
import { streamOf } from '@cluster/rest-api/serving'
import { isBinary } from './media-type.ts'

/** How much of a file `isEncoded` needs. */
export const ENCODED_HEAD_BYTES = 1024
/** Each may hold a window of 16 MiB. */
const DECODERS_MAX = 16
/** A few bytes of Brotli can stand for gigabytes. */
const DECODED_BYTES_MAX = 1 << 30

function isBrotli(head: Uint8Array): boolean {
  try {
    zlib.brotliDecompressSync(head, { finishFlush: zlib.constants.BROTLI_OPERATION_FLUSH, maxOutputLength: 1 << 16 })
  } catch (err) {
    return err instanceof RangeError
  }
  // Brotli has no signature, and some texts happen to be the start of a valid stream.
  return head.some(isBinary) || (head.length < ENCODED_HEAD_BYTES && !isUtf8(head))
}

const startsWith =
  (...signature: number[]) =>
  (head: Uint8Array) =>
    signature.every((byte, index) => head[index] === byte)

const CODINGS = {
  gzip: { test: startsWith(0x1f, 0x8b), decoder: () => zlib.createGunzip() },
  br: { test: isBrotli, decoder: () => zlib.createBrotliDecompress() },
  zstd: {
    test: startsWith(0x28, 0xb5, 0x2f, 0xfd),
    // RFC 9659 limits the window to 8 MiB.
    decoder: () => zlib.createZstdDecompress({ params: { [zlib.constants.ZSTD_d_windowLogMax]: 23 } }),
  },
} satisfies Record<string, { test: (head: Uint8Array) => boolean; decoder: () => Transform }>

export type Coding = keyof typeof CODINGS
export const CODING_NAMES = Object.keys(CODINGS)

export const isCoding = (name: string | undefined): name is Coding => CODING_NAMES.includes(name ?? '')

/** Sites also declare a coding for plain files, in the hope that the server compresses them. */
export const isEncoded = (coding: Coding, head: Uint8Array): boolean => CODINGS[coding].test(head)

/** Decompresses files for the clients that do not accept their coding. */
export class Decompressor {
  #running = 0

  /** Throws BUSY before its first chunk. */
  async *decode(coding: Coding, name: string, chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
    if (this.#running >= DECODERS_MAX) throw new ClusterError('BUSY', { queue: 'download', limit: DECODERS_MAX })
    this.#running++
    try {
      let size = 0
      // An error also destroys the decoder, whose iterator then throws it.
      for await (const chunk of pipeline(streamOf(chunks), CODINGS[coding].decoder(), () => {})) {
        size += chunk.length
        if (size > DECODED_BYTES_MAX)
          throw new ClusterError('BAD_REQUEST', {
            why: `${name} has more than ${DECODED_BYTES_MAX} bytes: send "Accept-Encoding: ${coding}"`,
          })
        yield chunk
      }
    } finally {
      this.#running--
    }
  }
}
