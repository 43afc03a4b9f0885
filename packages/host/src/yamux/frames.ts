import type { AbstractMessageStream } from '@libp2p/utils'

/** The frames of yamux, as its specification has them: https://github.com/libp2p/specs/blob/master/yamux/README.md */

/** A list of byte arrays, in the release of `uint8arraylist` that libp2p uses. Noise uses another one. */
export type Bytes = Parameters<AbstractMessageStream['sendData']>[0]

export const HEADER_BYTES = 12

/** Types of frames. A grant is what the specification calls a window update. */
export const DATA = 0
export const GRANT = 1
export const GO_AWAY = 3

/** Flags. SYN opens a stream, FIN ends what one side writes, and RST ends both sides at once. */
export const SYN = 1
export const FIN = 4
export const RST = 8

export interface Header {
  readonly type: number
  readonly flags: number
  readonly stream: number
  /** Bytes of the data, or of the grant. */
  readonly length: number
}

export interface Frame extends Header {
  /** The whole frame, with its header. */
  readonly bytes: Bytes
}

const headerOf = (bytes: Buffer): Header => ({
  type: bytes.readUInt8(1),
  flags: bytes.readUInt16BE(2),
  stream: bytes.readUInt32BE(4),
  length: bytes.readUInt32BE(8),
})

const dataBytes = ({ type, length }: Header): number => (type === DATA ? length : 0)

/** Makes a frame by putting a header before `bytes`. */
export function frameOf({ type, flags, stream, length }: Header, bytes: Bytes): Frame {
  const header = Buffer.allocUnsafe(HEADER_BYTES)
  // The first byte is the version, 0.
  header.writeUInt16BE(type, 0)
  header.writeUInt16BE(flags, 2)
  header.writeUInt32BE(stream, 4)
  header.writeUInt32BE(length, 8)
  bytes.prepend(header)
  return { type, flags, stream, length, bytes }
}

/** Cuts a frame of data in two. The first one gets `length` bytes and the flags that open a stream. */
export function cut({ flags, stream, length: all, bytes }: Frame, length: number): [Frame, Frame] {
  const end = HEADER_BYTES + length
  return [
    frameOf({ type: DATA, flags: flags & ~(FIN | RST), stream, length }, bytes.sublist(HEADER_BYTES, end)),
    frameOf({ type: DATA, flags: flags & (FIN | RST), stream, length: all - length }, bytes.sublist(end)),
  ]
}

/** Splits bytes that consist of whole frames. */
export function framesIn(bytes: Bytes): readonly Frame[] {
  const frames: Frame[] = []
  for (let at = 0; at < bytes.byteLength; ) {
    const view = bytes.subarray(at, at + HEADER_BYTES)
    const header = headerOf(Buffer.from(view.buffer, view.byteOffset, view.length))
    const size = HEADER_BYTES + dataBytes(header)
    const { type, flags, stream, length } = header
    frames.push({
      type,
      flags,
      stream,
      length,
      bytes: size === bytes.byteLength ? bytes : bytes.sublist(at, at + size),
    })
    at += size
  }
  return frames
}

/** Finds the headers in bytes that are cut anywhere. It keeps no data. */
export class HeaderReader {
  readonly #onHeader: (header: Header) => void
  readonly #header = Buffer.alloc(HEADER_BYTES)
  #filled = 0
  /** So many bytes of data come before the next header. */
  #skipped = 0

  constructor(onHeader: (header: Header) => void) {
    this.#onHeader = onHeader
  }

  read(bytes: Uint8Array): void {
    let at = this.#skipped
    while (at < bytes.length) {
      this.#header[this.#filled++] = bytes[at++] ?? 0
      if (this.#filled < HEADER_BYTES) continue
      const header = headerOf(this.#header)
      this.#filled = 0
      at += dataBytes(header)
      this.#onHeader(header)
    }
    this.#skipped = at - bytes.length
  }
}
