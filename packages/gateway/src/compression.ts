import { promisify } from 'node:util'
import { constants, crc32, deflateRaw, deflateRawSync, gzip, gzipSync, type ZlibOptions } from 'node:zlib'
import { borrowBuffers } from '@cluster/runtime/buffers'
import { lru } from '@cluster/runtime/lru'
import { bytesOf, type Content } from './answer.ts'

/** A smaller file fits into one packet anyway. */
const BYTES_MIN = 1024
/** A larger file is a download, whose client wants to know its length and to resume it. */
const BYTES_MAX = 32 << 20
const PIECE_BYTES = 256 << 10
const CACHE_BYTES = 8 << 20
const ENTRY_OVERHEAD_BYTES = 512
const WAITING_MAX = 32

const COMPRESSIBLE =
  /^(text\/[^;]*|[^;]*[/+](json|xml)|application\/(javascript|wasm|toml|yaml)|font\/[ot]tf|image\/vnd\.microsoft\.icon) *(;|$)/i

/** RFC 1952: deflate, without a name or a time. */
const GZIP_HEADER = Uint8Array.of(0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff)
const LAST_DEFLATE_BLOCK = [3, 0]

export const isCompressible = ({ type, size = 0 }: Content): boolean =>
  size >= BYTES_MIN && size <= BYTES_MAX && COMPRESSIBLE.test(type)

export function acceptsCoding(wanted: string, header = ''): boolean {
  const weights = new Map<string, number>()
  for (const item of header.toLowerCase().split(',')) {
    const [coding = '', weight = 'q=1'] = item.split(';')
    weights.set(coding.trim(), Number(weight.split('=')[1]))
  }
  const weight = weights.get(wanted) ?? weights.get('*') ?? 0
  return weight > 0 && weight >= (weights.get('identity') ?? 0)
}

/** Compresses one input at a time, since the peer's disk writes need the same thread pool. Caches the results. */
function createQueue(compress: typeof gzip, compressSync: typeof gzipSync, options: ZlibOptions) {
  const compressAsync = promisify(compress)
  const waiting = new Map<string, Promise<Uint8Array>>()
  const results = lru<Uint8Array>(CACHE_BYTES, {
    weightOf: (bytes, key) => bytes.length + key.length + ENTRY_OVERHEAD_BYTES,
  })
  let last: Promise<unknown> = Promise.resolve()
  return (key: string, bytes: Uint8Array): Uint8Array | Promise<Uint8Array> => {
    const known = results.get(key) ?? waiting.get(key)
    if (known !== undefined) return known
    // Level 0 only frames the bytes, so an overload costs bandwidth, and neither memory nor time.
    if (waiting.size >= WAITING_MAX) return compressSync(bytes, { ...options, level: 0 })
    const loan = borrowBuffers([bytes])
    const job = last.then(async () => {
      using _ = loan
      // A copy, because zlib returns a slice of a larger buffer.
      const result = new Uint8Array(await compressAsync(bytes, options))
      results.set(key, result)
      return result
    })
    waiting.set(key, job)
    const forget = () => waiting.delete(key)
    last = job.then(forget, forget)
    return job
  }
}

/** Yields pieces of `PIECE_BYTES`, however the file was chunked. The last one may be shorter. */
async function* piecesOf(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  let piece: Uint8Array | undefined
  let filled = 0
  for await (let chunk of chunks) {
    while (chunk.length > 0) {
      const part = chunk.subarray(0, PIECE_BYTES - filled)
      chunk = chunk.subarray(part.length)
      piece ??= part.length === PIECE_BYTES ? part : new Uint8Array(PIECE_BYTES)
      if (piece !== part) piece.set(part, filled)
      filled = (filled + part.length) % PIECE_BYTES
      if (filled > 0) continue
      yield piece
      piece = undefined
    }
  }
  if (piece !== undefined) yield piece.subarray(0, filled)
}

/** Its cache saves compressing, and nothing else: the blocks are still read, and checked against the denylist. */
export class Compressor {
  /** Two queues, so that large files neither delay pages nor evict them. */
  readonly #compressFile = createQueue(gzip, gzipSync, {})
  readonly #compressPiece = createQueue(deflateRaw, deflateRawSync, { finishFlush: constants.Z_SYNC_FLUSH })

  /** Returns the gzip form of a file, which has no ranges. */
  async compress(cid: string, file: Content): Promise<Content> {
    const isSmall = file.size !== undefined && file.size <= PIECE_BYTES
    const bytes = isSmall ? await this.#compressFile(cid, await bytesOf(file, PIECE_BYTES)) : undefined
    return {
      name: file.name,
      type: file.type,
      encoding: 'gzip',
      // Weak, because the bytes depend on the load and on the version of zlib.
      etag: `W/${file.etag.slice(0, -1)}.gzip"`,
      ...(bytes && { bytes, size: bytes.length }),
      read: () => this.#stream(cid, file),
    }
  }

  /** Deflates each piece on its own, so that clients share the work, and a slow one holds no state of zlib. */
  async *#stream(cid: string, file: Content): AsyncIterable<Uint8Array> {
    let [checksum, size] = [0, 0]
    yield GZIP_HEADER
    for await (const piece of piecesOf(file.read())) {
      yield await this.#compressPiece(`${cid}@${size}`, piece)
      checksum = crc32(piece, checksum)
      size += piece.length
    }
    const trailer = Buffer.alloc(8)
    trailer.writeUInt32LE(checksum)
    trailer.writeUInt32LE(size, 4)
    yield Uint8Array.of(...LAST_DEFLATE_BLOCK, ...trailer)
  }
}
