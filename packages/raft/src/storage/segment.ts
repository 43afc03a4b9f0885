import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { ClusterError } from '@cluster/interface'
import { ByteReader, ByteWriter, FormatError } from './bytes.ts'
import type { OpenFile } from './file-system.ts'
import { aligned, findFrameAbove, frameAt } from './frame.ts'

/** Version 1 cannot store the group ID. A version 1 segment stays in use until there is an ID to store. */
export type SegmentVersion = 1 | 2

/** The header of each log segment. Layout: packages/raft/docs/wal-format.md. */
export interface SegmentHeader {
  readonly version: SegmentVersion
  /** The segment's number: 1, 2, 3 … without gaps. */
  readonly sequence: number
  readonly salt: number
  /** The size with which the file was created. */
  readonly size: number
  readonly nodeId: string
}

const MAGIC = Buffer.from('RAFT-WAL')
const FIXED_BYTES = 32
const NODE_ID_BYTES_MAX = 255
const HEADER_BYTES_MAX = aligned(FIXED_BYTES + 2 + NODE_ID_BYTES_MAX + 4)

export const segmentName = (sequence: number): string => `${String(sequence).padStart(12, '0')}.wal`
export const sequenceOf = (name: string): number | undefined => {
  const match = /^(\d{12})\.wal$/.exec(name)
  return match ? Number(match[1]) : undefined
}

/** Returns DATA_DAMAGED if a segment is missing before the `i`th of the sorted `sequences` in `folder`. */
export function gapBefore(folder: string, sequences: readonly number[], i: number): ClusterError | undefined {
  const [sequence = 0, expected] = [sequences[i], (sequences[0] ?? 0) + i]
  if (sequence === expected) return undefined
  const file = join(folder, segmentName(sequence))
  return new ClusterError('DATA_DAMAGED', { file, offset: 0, why: `${segmentName(expected)} is missing` })
}

export function encodeSegmentHeader({ version, sequence, salt, size, nodeId }: SegmentHeader): Buffer {
  const idBytes = Buffer.byteLength(nodeId)
  if (idBytes === 0 || idBytes > NODE_ID_BYTES_MAX)
    throw new RangeError(`a node ID must have 1 to 255 bytes, not ${idBytes}`)
  const writer = new ByteWriter(Buffer.alloc(HEADER_BYTES_MAX))
  writer.raw(MAGIC)
  writer.bytes.writeUInt32LE(version, 8)
  writer.bytes.writeUInt32LE(salt, 12)
  writer.bytes.writeBigUInt64LE(BigInt(sequence), 16)
  writer.bytes.writeBigUInt64LE(BigInt(size), 24)
  writer.at = FIXED_BYTES
  writer.text(nodeId)
  writer.bytes.writeUInt32LE(crc32(writer.bytes.subarray(0, writer.at)), writer.at)
  return writer.bytes.subarray(0, aligned(writer.at + 4))
}

/** Decodes the header at the start of a segment. Throws FormatError if it is invalid. */
export function decodeSegmentHeader(bytes: Buffer): SegmentHeader & { readonly bytes: number } {
  if (bytes.length < FIXED_BYTES || !bytes.subarray(0, MAGIC.length).equals(MAGIC)) {
    throw new FormatError('it is not a log segment')
  }
  const version = bytes.readUInt32LE(8)
  if (version !== 1 && version !== 2) {
    throw new FormatError(`its format has version ${version}, but this program reads only versions 1 and 2`)
  }
  const reader = new ByteReader(bytes, FIXED_BYTES)
  const nodeId = reader.text()
  const end = reader.at
  const padding = bytes.subarray(end + 4, aligned(end + 4))
  if (crc32(bytes.subarray(0, end)) !== reader.u32() || padding.some((byte) => byte !== 0)) {
    throw new FormatError('its header is damaged')
  }
  const sequence = Number(bytes.readBigUInt64LE(16))
  const size = Number(bytes.readBigUInt64LE(24))
  return { version, sequence, salt: bytes.readUInt32LE(12), size, nodeId, bytes: aligned(end + 4) }
}

export interface SegmentScan {
  readonly header: SegmentHeader
  /** The offset for the next frame. */
  readonly end: number
  readonly frames: number
  /** The end of a torn write, whose remains start at `end`. Undefined if there is none. */
  readonly tornEnd: number | undefined
}

export interface SegmentScanOptions {
  readonly path: string
  /** The sequence number in the file name. */
  readonly sequence: number
  /** Only the last segment may end in a torn write. */
  readonly isLast: boolean
  /** The expected number of the first frame; undefined accepts any. */
  readonly firstFrame: number | undefined
  readonly onFrame: (number: number, payload: Buffer, offset: number) => void
}

/** Bytes per read; small enough that parsing them does not block the event loop. */
const READ_BYTES = 1 << 20

/**
 * Reads and verifies one segment. Payloads are views into a single buffer the size of the file. A torn write at the end
 * is tolerated; any other corruption throws DATA_DAMAGED with the file and offset.
 */
export async function scanSegment(file: OpenFile, options: SegmentScanOptions): Promise<SegmentScan> {
  const source = new ReadAhead(file, Buffer.allocUnsafeSlow(await file.size()))
  try {
    return await scan(source, options)
  } finally {
    await source.stop()
  }
}

/** Reads a file in chunks, prefetching the next chunk while the current one is processed. */
class ReadAhead {
  readonly bytes: Buffer
  filled = 0
  readonly #file: OpenFile
  #next: Promise<number>

  constructor(file: OpenFile, bytes: Buffer) {
    this.#file = file
    this.bytes = bytes
    this.#next = this.#read()
  }

  /**
   * Waits for the next chunk of the file. Returns false at the end of the file. `filled` does not advance if the file
   * has shrunk.
   */
  async more(): Promise<boolean> {
    if (this.filled === this.bytes.length) return false
    this.filled += await this.#next
    this.#next = this.#read()
    return true
  }

  async stop(): Promise<void> {
    await this.#next.catch(() => undefined)
  }

  #read(): Promise<number> {
    const read = this.#file.read(this.bytes.subarray(this.filled, this.filled + READ_BYTES), this.filled)
    // Avoid an unhandled rejection if the prefetch fails. The next call of `more` throws the error.
    read.catch(() => undefined)
    return read
  }
}

async function scan(
  source: ReadAhead,
  { path, sequence, isLast, firstFrame, onFrame }: SegmentScanOptions,
): Promise<SegmentScan> {
  const damaged = (offset: number, why: string) => new ClusterError('DATA_DAMAGED', { file: path, offset, why })
  const { bytes } = source
  const more = async () => {
    const before = source.filled
    if (!(await source.more())) return false
    if (source.filled === before) throw damaged(before, 'the file became shorter while it was read')
    return true
  }

  await more()
  const header = parse(damaged, 0, () => decodeSegmentHeader(bytes.subarray(0, source.filled)))
  let at = header.bytes
  let number = firstFrame
  let frames = 0
  let why: string | undefined
  for (;;) {
    const frame = frameAt(bytes, at, source.filled, header.salt)
    if (frame.kind === 'beyond' && (await more())) continue
    if (frame.kind !== 'whole') {
      why = frame.kind === 'bad' ? frame.why : 'unexpected data after the last frame'
      break
    }
    if (number !== undefined && frame.number !== number) {
      throw damaged(at, `found frame ${frame.number}, expected frame ${number}`)
    }
    parse(damaged, at, () => onFrame(frame.number, frame.payload, at))
    number = frame.number + 1
    frames++
    at = frame.next
  }
  while (await more());

  const tornEnd = lastNonZero(bytes, at)
  if (tornEnd !== undefined) {
    if (!isLast) throw damaged(at, why)
    // Distinguish corruption from a torn write. A write starts only after the previous one is durable. So if an intact
    // frame follows the unreadable one, the unreadable frame was once durable and got corrupted later.
    const later = findFrameAbove(bytes, aligned(at + 8), bytes.length, header.salt, number ?? 0)
    if (later) throw damaged(at, `${why}, but frame ${later.number} at byte ${later.offset} is intact`)
  }
  if (header.sequence !== sequence) throw damaged(16, `its header says it is segment ${header.sequence}`)
  // Treat the file as corrupt if it is shorter than the size in its header. A torn write cannot cause this, because a
  // segment is preallocated to its full size before it is used.
  if (bytes.length < header.size) {
    throw damaged(bytes.length, `the file is truncated: it was created with ${header.size} bytes`)
  }
  return { header, end: at, frames, tornEnd }
}

function parse<T>(damaged: (offset: number, why: string) => Error, offset: number, read: () => T): T {
  try {
    return read()
  } catch (err) {
    if (err instanceof FormatError) throw damaged(offset, err.message)
    throw err
  }
}

const ZEROS = Buffer.alloc(64 << 10)

/** The offset just past the last non-zero byte after `from`. */
function lastNonZero(bytes: Buffer, from: number): number | undefined {
  for (let end = bytes.length; end > from;) {
    const start = Math.max(from, end - ZEROS.length)
    if (bytes.compare(ZEROS, 0, end - start, start, end) !== 0) {
      for (let at = end; at > start; at--) if (bytes[at - 1] !== 0) return at
    }
    end = start
  }
  return undefined
}

/**
 * Writes zeros in chunks, and syncs the file after each chunk. One large sync would delay concurrent writes to the log.
 */
export async function writeZeros(file: OpenFile, from: number, to: number): Promise<void> {
  const chunk = Buffer.alloc(Math.min(READ_BYTES, Math.max(0, to - from)))
  for (let at = from; at < to; at += chunk.length) {
    await file.write(chunk.subarray(0, Math.min(chunk.length, to - at)), at)
    await file.datasync()
  }
}
