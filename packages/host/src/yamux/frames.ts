import type { MessageStream } from '@libp2p/interface'

/** yamux frames, as specified in https://github.com/libp2p/specs/blob/master/yamux/README.md */

/** A byte array or a list of byte arrays. */
export type Bytes = Parameters<MessageStream['send']>[0]

export const HEADER_BYTES = 12

/** Frame types. */
export const DATA = 0
export const WINDOW_UPDATE = 1
export const GO_AWAY = 3

/** Flags. SYN opens a stream, FIN half-closes it, and RST resets it in both directions. */
export const SYN = 1
export const FIN = 4
export const RST = 8

export interface Header {
  readonly type: number
  readonly flags: number
  readonly stream: number
  /** Payload size of a data frame, or the increment of a window update. */
  readonly length: number
}

export interface Frame extends Header {
  /** The whole frame, including its header. */
  readonly bytes: Bytes
}

/** Reads a big-endian unsigned integer. */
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

/** Parses a complete frame. */
export function parseFrame(bytes: Bytes): Frame {
  const { type, flags, stream, length } = headerOf(
    bytes instanceof Uint8Array ? bytes : bytes.subarray(0, HEADER_BYTES),
  )
  return { type, flags, stream, length, bytes }
}

/**
 * Builds a frame. If `data` is a list of byte arrays, the header is prepended to that list, so the payload is not
 * copied.
 */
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

/**
 * Splits a data frame in two. The first frame gets `length` bytes of the payload, and any flags that open the stream.
 */
export function splitFrame({ flags, stream, length: all, bytes }: Frame, length: number): [Frame, Frame] {
  const part = (from: number, to: number) =>
    bytes instanceof Uint8Array ? bytes.subarray(from, to) : bytes.sublist(from, to)
  const middle = HEADER_BYTES + length
  return [
    frameOf({ type: DATA, flags: flags & ~(FIN | RST), stream, length }, part(HEADER_BYTES, middle)),
    frameOf({ type: DATA, flags: flags & (FIN | RST), stream, length: all - length }, part(middle, bytes.byteLength)),
  ]
}

/** Finds the frame headers in a byte stream with arbitrary chunk boundaries. Does not buffer payloads. */
export class HeaderReader {
  readonly #onHeader: (header: Header) => void
  readonly #header = new Uint8Array(HEADER_BYTES)
  #filled = 0
  /** Payload bytes to skip before the next header. */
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
