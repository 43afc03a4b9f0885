import { ClusterError } from '@cluster/interface'
import { buzhash } from './buzhash.ts'
import { BytesReader } from './bytes-reader.ts'
import { type RabinSizes, rabin } from './rabin.ts'

/** Each chunk is valid only until the next one is requested. */
export type Chunker = (source: AsyncIterable<Uint8Array>) => AsyncIterable<Uint8Array>

const DEFAULT_SIZE = 262_144
/** Maximum chunk size. A Bitswap block is limited to 2 MiB, which includes the framing around the chunk. */
const SIZE_MAX = 2 * 1024 * 1024 - 256
const TOO_BIG = `chunker parameters may not exceed the maximum chunk size of ${SIZE_MAX}`

/**
 * A file with more chunks than this must average at least 32 bytes per chunk. A tiny chunk costs as much time as a
 * normal one, so `size-1` would keep a peer busy for minutes.
 */
const TINY_MAX = 4096
const TINY = 32

const refuse = (why: string): never => {
  throw new ClusterError('BAD_REQUEST', { why })
}

/**
 * Parses Kubo's syntax: `size-N`, `rabin`, `rabin-AVG`, `rabin-MIN-AVG-MAX`, `buzhash`. Throws BAD_REQUEST with Kubo's
 * messages.
 */
export function parseChunker(text: string): Chunker {
  const [name, ...parameters] = text.split('-')
  if (name === 'size') {
    const size = sizeOf(parameters)
    return size > TINY ? fixedSize(size) : rejectingTinyChunks(text, fixedSize(size))
  }
  if (name === 'buzhash') return buzhash
  if (name !== 'rabin')
    return refuse(
      `unrecognized chunker option: ${text}: use size-BYTES (e.g. size-${DEFAULT_SIZE}), rabin, rabin-MIN-AVG-MAX or buzhash`,
    )
  const sizes = rabinSizes(parameters)
  return rejectingTinyChunks(text, (source) => rabin(source, sizes))
}

/** Rejects a file that is split into too many tiny chunks. */
const rejectingTinyChunks = (text: string, chunker: Chunker): Chunker =>
  async function* (source) {
    let chunks = 0
    let bytes = 0
    for await (const chunk of chunker(source)) {
      chunks++
      bytes += chunk.length
      if (chunks > TINY_MAX && bytes < chunks * TINY)
        refuse(
          `chunker ${text} splits the file into more than ${TINY_MAX} chunks of ${Math.round(bytes / chunks)} bytes: ` +
            `use a larger chunk size, such as size-${DEFAULT_SIZE}`,
        )
      yield chunk
    }
  }

const fixedSize = (size: number): Chunker =>
  async function* (source) {
    const reader = new BytesReader(source)
    try {
      for (let chunk = await reader.read(size); chunk.length > 0; chunk = await reader.read(size)) yield chunk
    } finally {
      await reader.close()
    }
  }

function sizeOf(parameters: readonly string[]): number {
  if (parameters.length !== 1) refuse('incorrect chunker string format (expected size-{size})')
  const size = integer(parameters[0])
  if (size <= 0) refuse('chunker size must be greater than 0')
  if (size > SIZE_MAX) refuse(TOO_BIG)
  return size
}

function rabinSizes(parameters: readonly string[]): RabinSizes {
  if (parameters.length <= 1) {
    const avg = parameters[0] === undefined ? DEFAULT_SIZE : integer(parameters[0])
    const sizes = { min: Math.floor(avg / 3), avg, max: avg + Math.floor(avg / 2) }
    if (sizes.max > SIZE_MAX) refuse(TOO_BIG)
    return checked(sizes)
  }
  if (parameters.length !== 3) refuse("incorrect format (expected 'rabin' 'rabin-[avg]' or 'rabin-[min]-[avg]-[max]'")
  const [min = 0, avg = 0, max = 0] = parameters.map((part, i) =>
    integer(part.replace(new RegExp(`^${['min', 'avg', 'max'][i]}:`), '')),
  )
  if (min >= avg) refuse('incorrect format: rabin-min must be smaller than rabin-avg')
  if (avg >= max) refuse('incorrect format: rabin-avg must be smaller than rabin-max')
  if (max > SIZE_MAX) refuse(TOO_BIG)
  return checked({ min, avg, max })
}

const checked = (sizes: RabinSizes): RabinSizes =>
  sizes.min < 16 ? refuse('rabin min must be greater than 16') : sizes

const integer = (text = ''): number =>
  /^[+-]?\d+$/.test(text)
    ? Number(text)
    : refuse(`chunker: ${JSON.stringify(text)} is not a size in bytes, such as ${DEFAULT_SIZE}`)
