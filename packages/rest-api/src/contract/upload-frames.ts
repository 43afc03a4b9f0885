/**
 * The body of `POST /add/blocks` (docs/reference/apis.md#the-protocol-of-incremental-uploads). Each frame has one byte
 * for its type, four bytes for the length of its payload (big-endian), and the payload.
 */

import type { UploadPart } from '@cluster/interface'
import { addedOutput } from '@cluster/interface/api'
import { cidToBytes } from '@cluster/runtime/forms'

export const HEADER_BYTES = 5

/** The type and the maximum payload of each frame. A block may be as large as a section of a CAR file. */
export const FRAMES = {
  start: { type: 1, bytesMax: 64 },
  block: { type: 2, bytesMax: 32 * 1024 * 1024 },
  skipped: { type: 3, bytesMax: 8 },
  output: { type: 4, bytesMax: 256 * 1024 },
  root: { type: 5, bytesMax: 64 * 1024 },
  end: { type: 6, bytesMax: 0 },
  invalid: { type: 7, bytesMax: 256 * 1024 },
} as const

/** `invalid` takes the place of `end` if the client cannot build a DAG from its input. */
export type SentPart = UploadPart | { readonly type: 'invalid'; readonly why: string }

/** Copying a smaller piece costs less than a write of its own. */
const COPIED_MAX = 64 * 1024

const lengthOf = (pieces: readonly Uint8Array[]): number => pieces.reduce((sum, { length }) => sum + length, 0)

function frame(name: keyof typeof FRAMES, ...payload: readonly Uint8Array[]): readonly Uint8Array[] {
  const header = Buffer.allocUnsafe(HEADER_BYTES)
  header.writeUInt8(FRAMES[name].type)
  header.writeUInt32BE(lengthOf(payload), 1)
  return [header, ...payload]
}

function piecesOf(part: SentPart): readonly Uint8Array[] {
  switch (part.type) {
    case 'start':
      return frame('start', Buffer.from(part.key))
    case 'block':
      return frame('block', cidToBytes(part.cid), part.data)
    case 'skipped': {
      const bytes = Buffer.allocUnsafe(FRAMES.skipped.bytesMax)
      bytes.writeBigUInt64BE(BigInt(part.bytes))
      return frame('skipped', bytes)
    }
    case 'output':
      return frame('output', Buffer.from(addedOutput.encode({ ...part.output, allocations: undefined })))
    case 'end':
      return [...part.roots.flatMap((root) => frame('root', cidToBytes(root))), ...frame('end')]
    case 'invalid':
      return frame('invalid', Buffer.from(part.why).subarray(0, FRAMES.invalid.bytesMax))
  }
}

/**
 * Encodes parts as few chunks. The data of a large block is a chunk of its own, so that it is not copied. The other pieces
 * are joined in `scratch` if they fit, and such a chunk is valid only until the next is requested.
 */
export function* encodeParts(parts: readonly SentPart[], scratch?: Uint8Array): Iterable<Uint8Array> {
  const small: Uint8Array[] = []
  for (const piece of parts.flatMap(piecesOf)) {
    if (piece.length <= COPIED_MAX) small.push(piece)
    else {
      if (small.length > 0) yield joined(small.splice(0), scratch)
      yield piece
    }
  }
  if (small.length > 0) yield joined(small, scratch)
}

function joined(pieces: readonly Uint8Array[], scratch: Uint8Array | undefined): Uint8Array {
  if (scratch === undefined || lengthOf(pieces) > scratch.length) return Buffer.concat(pieces)
  let length = 0
  for (const piece of pieces) {
    scratch.set(piece, length)
    length += piece.length
  }
  return scratch.subarray(0, length)
}
