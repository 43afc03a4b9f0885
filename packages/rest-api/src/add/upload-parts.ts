import { type BlockRef, type CidText, ClusterError, errorText, type UploadPart } from '@cluster/interface'
import { addedOutput, parseJson } from '@cluster/interface/api'
import { allocateBuffer, releaseBuffer } from '@cluster/runtime/buffers'
import { canonicalCid, cidFromBytes } from '@cluster/runtime/forms'
import { CID } from 'multiformats/cid'
import { UPLOAD_SAMPLE } from '../contract/content-types.ts'
import { FRAMES, HEADER_BYTES } from '../contract/upload-frames.ts'

/** The roots are kept in memory until the upload ends. This is room for 900,000 usual CIDs. */
const ROOT_BYTES_MAX = 32 * 1024 * 1024

type FrameName = keyof typeof FRAMES
// The cast is safe: these are the keys of `FRAMES`.
const NAMES = new Map<number, FrameName>(Object.entries(FRAMES).map(([name, { type }]) => [type, name as FrameName]))

const malformed = (why: string, cause?: unknown) =>
  new ClusterError('BAD_REQUEST', { why: `the upload is malformed: ${why}` }, { cause })

class FrameReader {
  readonly #chunks: AsyncIterator<Uint8Array>
  #rest: Buffer = Buffer.alloc(0)

  constructor(stream: AsyncIterable<Uint8Array>) {
    this.#chunks = stream[Symbol.asyncIterator]()
  }

  async next(): Promise<{ name: FrameName; payload: Buffer }> {
    const header = this.#take(HEADER_BYTES) ?? (await this.#gather(HEADER_BYTES))
    const name = NAMES.get(header.readUInt8())
    if (name === undefined) throw malformed(`unknown frame type ${header.readUInt8()}`)
    const length = header.readUInt32BE(1)
    const { bytesMax } = FRAMES[name]
    if (length > bytesMax) throw malformed(`a frame of type ${name} has ${length} bytes: the maximum is ${bytesMax}`)
    return { name, payload: this.#take(length) ?? (await this.#gather(length)) }
  }

  /** Returns the next bytes without copying them, if the current chunk has them all. */
  #take(length: number): Buffer | undefined {
    const rest = this.#rest
    if (rest.length < length) return undefined
    this.#rest = rest.subarray(length)
    return rest.subarray(0, length)
  }

  async #gather(length: number): Promise<Buffer> {
    const all = allocateBuffer(length)
    let filled = this.#rest.copy(all)
    while (filled < length) {
      const { done, value } = await this.#chunks.next()
      if (done) throw new ClusterError('BAD_REQUEST', { why: 'the upload is cut short: it has no end frame' })
      const chunk = Buffer.from(value.buffer, value.byteOffset, value.length)
      const copied = chunk.copy(all, filled)
      filled += copied
      this.#rest = chunk.subarray(copied)
    }
    return all
  }
}

const DECODERS = {
  block(payload: Buffer): UploadPart {
    const { size } = CID.inspectBytes(payload)
    const cid = cidFromBytes(payload.subarray(0, size))
    // This leaves a view of the body's chunk alone.
    return { type: 'block', cid, data: payload.subarray(size), release: () => releaseBuffer(payload) }
  },
  skipped(payload: Buffer): UploadPart {
    const bytes = Number(payload.readBigUInt64BE())
    if (!Number.isSafeInteger(bytes)) throw new RangeError(`${bytes} bytes are too many`)
    return { type: 'skipped', bytes }
  },
  output(payload: Buffer): UploadPart {
    const { name, cid, bytes, size } = addedOutput.decode(parseJson(payload.toString()))
    // The JSON omits a zero, but a progress report always has `bytes`.
    const output = cid === undefined ? { cid, bytes: bytes ?? 0n } : { cid: canonicalCid(cid), bytes }
    return { type: 'output', output: { name, ...output, size } }
  },
}

function decoded<T>(name: FrameName, decode: (payload: Buffer) => T, payload: Buffer): T {
  try {
    return decode(payload)
  } catch (err) {
    throw malformed(`a frame of type ${name} is invalid: ${errorText(err)}`, err)
  }
}

const parseSample = (header: string): readonly BlockRef[] =>
  header.split(',', UPLOAD_SAMPLE.blocksMax).map((item) => {
    const [, cid, size] = /^ *(\w+):(\d{1,9})$/.exec(item) ?? []
    try {
      return { cid: canonicalCid(cid ?? '?'), size: Number(size) }
    } catch (err) {
      throw malformed(`${UPLOAD_SAMPLE.header} has ${JSON.stringify(item)}: each item must be CID:SIZE`, err)
    }
  })

/**
 * Yields the parts of an incremental upload as they arrive, from its `start` to its `end`. Throws BAD_REQUEST if the
 * body is malformed or truncated. The chunks of `stream` must not be modified later.
 */
export async function* parseUploadParts(stream: AsyncIterable<Uint8Array>, sample = ''): AsyncIterable<UploadPart> {
  const reader = new FrameReader(stream)
  const roots: CidText[] = []
  let rootBytes = 0
  for (let isFirst = true; ; isFirst = false) {
    const { name, payload } = await reader.next()
    if (isFirst !== (name === 'start')) throw malformed('the first frame, and no other, must be of type start')
    if (name === 'invalid') throw new ClusterError('BAD_REQUEST', { why: payload.toString() })
    if (name === 'end') return yield { type: 'end', roots }
    if (name === 'start')
      yield { type: name, key: payload.toString(), ...(sample !== '' && { sample: parseSample(sample) }) }
    else if (name !== 'root') yield decoded(name, DECODERS[name], payload)
    else {
      // A very short CID takes as much memory as a usual one.
      rootBytes += Math.max(payload.length, 32)
      if (rootBytes > ROOT_BYTES_MAX)
        throw new ClusterError('BAD_REQUEST', {
          why: `the upload has more than ${roots.length} top-level entries: wrap them in a directory`,
        })
      roots.push(decoded(name, cidFromBytes, payload))
    }
  }
}
