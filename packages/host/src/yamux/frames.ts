import type { MessageStream } from '@libp2p/interface'

/** The frames of yamux, as its specification has them: https://github.com/libp2p/specs/blob/master/yamux/README.md */

/** An array of bytes, or a list of such arrays. */
export type Bytes = Parameters<MessageStream['send']>[0]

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

/** A number whose highest byte comes first. */
function numberAt(bytes: Uint8Array, from: number, to: number): number {
  let number = 0
  for (let at = from; at < to; at++) number = number * 256 + (bytes[at] ?? 0)
  return number
}

const headerOf = (bytes: Uint8Array): Header => ({
  type: numberAt(bytes, 1, 2),
  flags: numberAt(bytes, 2, 4),
  stream: numberAt(bytes, 4, 8),
  length: numberAt(bytes, 8, 12),
})

/** Reads a whole frame. */
export function frameIn(bytes: Bytes): Frame {
  const { type, flags, stream, length } = headerOf(
    bytes instanceof Uint8Array ? bytes : bytes.subarray(0, HEADER_BYTES),
  )
  return { type, flags, stream, length, bytes }
}

/** Makes a frame. If `data` is a list, the header is put into it, so that nothing is copied. */
export function frameOf({ type, flags, stream, length }: Header, data: Bytes = new Uint8Array()): Frame {
  const header = Buffer.allocUnsafe(HEADER_BYTES)
  // The first byte is the version, 0.
  header.writeUInt16BE(type, 0)
  header.writeUInt16BE(flags, 2)
  header.writeUInt32BE(stream, 4)
  header.writeUInt32BE(length, 8)
  if (data instanceof Uint8Array) return { type, flags, stream, length, bytes: Buffer.concat([header, data]) }
  data.prepend(header)
  return { type, flags, stream, length, bytes: data }
}

/** Cuts a frame of data in two. The first one gets `length` bytes and the flags that open a stream. */
export function cut({ flags, stream, length: all, bytes }: Frame, length: number): [Frame, Frame] {
  const part = (from: number, to: number) =>
    bytes instanceof Uint8Array ? bytes.subarray(from, to) : bytes.sublist(from, to)
  const middle = HEADER_BYTES + length
  return [
    frameOf({ type: DATA, flags: flags & ~(FIN | RST), stream, length }, part(HEADER_BYTES, middle)),
    frameOf({ type: DATA, flags: flags & (FIN | RST), stream, length: all - length }, part(middle, bytes.byteLength)),
  ]
}

/** Finds the headers in bytes that are cut anywhere. It keeps no data. */
export class HeaderReader {
  readonly #onHeader: (header: Header) => void
  readonly #header = new Uint8Array(HEADER_BYTES)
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
      if (header.type === DATA) at += header.length
      this.#onHeader(header)
    }
    this.#skipped = at - bytes.length
  }
}
