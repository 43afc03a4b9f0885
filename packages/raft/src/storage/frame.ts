import { crc32 } from 'node:zlib'
import { ByteWriter } from './bytes.ts'
import { contentBytesMax, type FrameContent, writeContent } from './record.ts'

/**
 * A frame holds one write to the log. A frame with a bad checksum is ignored, which makes writes atomic across a
 * crash.
 *
 *     u32 payload length (never 0) | u32 crc32 | u64 frame number | payload | zeros up to a multiple of 8
 *
 * Numbers are little endian. The checksum covers the frame number and the payload, and is seeded with
 * the segment's salt, so that a client cannot craft an entry whose bytes parse as a frame.
 */
const FRAME_HEADER_BYTES = 16
const ALIGNMENT = 8

export const aligned = (bytes: number): number => Math.ceil(bytes / ALIGNMENT) * ALIGNMENT

/** A buffer up to this size is kept for the next write. */
const KEPT_BUFFER_BYTES = 1 << 20

export class FrameEncoder {
  #buffer = Buffer.alloc(64 << 10)

  static bytesMax(content: FrameContent): number {
    return aligned(FRAME_HEADER_BYTES + contentBytesMax(content))
  }

  /** Encodes one frame. The returned buffer is reused, so it is valid only until the next call. */
  encode(content: FrameContent, number: number, salt: number): Buffer {
    const buffer = this.#bufferOf(FrameEncoder.bytesMax(content))
    const writer = new ByteWriter(buffer, FRAME_HEADER_BYTES)
    writeContent(writer, content)
    const end = writer.at
    buffer.writeUInt32LE(end - FRAME_HEADER_BYTES, 0)
    buffer.writeUInt32LE(number % 2 ** 32, 8)
    buffer.writeUInt32LE(Math.floor(number / 2 ** 32), 12)
    buffer.writeUInt32LE(crc32(buffer.subarray(8, end), salt), 4)
    return buffer.fill(0, end, aligned(end)).subarray(0, aligned(end))
  }

  #bufferOf(bytes: number): Buffer {
    if (bytes <= this.#buffer.length) return this.#buffer
    const buffer = Buffer.allocUnsafeSlow(Math.max(bytes, Math.min(bytes * 2, KEPT_BUFFER_BYTES)))
    if (buffer.length <= KEPT_BUFFER_BYTES) this.#buffer = buffer
    return buffer
  }
}

export type FrameAt =
  | { readonly kind: 'whole'; readonly number: number; readonly payload: Buffer; readonly next: number }
  /** The bytes are zeros, so no frame was written at this offset. */
  | { readonly kind: 'none' }
  /** The frame extends past the buffer, which may not hold the entire file yet. */
  | { readonly kind: 'beyond' }
  | { readonly kind: 'bad'; readonly why: string }

const NONE: FrameAt = { kind: 'none' }
const BEYOND: FrameAt = { kind: 'beyond' }

/** Reads the frame at `at`. Does not read beyond `end`. */
export function frameAt(bytes: Buffer, at: number, end: number, salt: number): FrameAt {
  if (at + FRAME_HEADER_BYTES > end) return BEYOND
  const length = bytes.readUInt32LE(at)
  if (length === 0) return NONE
  const payload = at + FRAME_HEADER_BYTES
  if (payload + length > end) return BEYOND
  if (crc32(bytes.subarray(at + 8, payload + length), salt) !== bytes.readUInt32LE(at + 4)) {
    return { kind: 'bad', why: 'a checksum does not match' }
  }
  return {
    kind: 'whole',
    number: frameNumber(bytes, at),
    payload: bytes.subarray(payload, payload + length),
    next: at + aligned(FRAME_HEADER_BYTES + length),
  }
}

const frameNumber = (bytes: Buffer, at: number): number =>
  bytes.readUInt32LE(at + 8) + bytes.readUInt32LE(at + 12) * 2 ** 32

const FRAME_BYTES_MIN = aligned(FRAME_HEADER_BYTES + 1)

/** The first intact frame in [from, end) with a number greater than `above`, if any. `from` must be aligned. */
export function findFrameAbove(bytes: Buffer, from: number, end: number, salt: number, above: number) {
  const highest = above + Math.ceil((end - from) / FRAME_BYTES_MIN) + 1
  for (let at = from; at + FRAME_HEADER_BYTES < end; at += ALIGNMENT) {
    if (bytes.readUInt32LE(at) === 0) continue
    // Check the frame number first. That cheaply rules out most offsets at which no frame starts, so few checksums are
    // computed for any input.
    const number = frameNumber(bytes, at)
    if (number <= above || number > highest) continue
    const frame = frameAt(bytes, at, end, salt)
    if (frame.kind === 'whole') return { offset: at, number }
  }
  return undefined
}
