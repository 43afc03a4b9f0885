import { Cursor } from './cursor.ts'

/** Decompresses a Snappy block. Throws if the input is invalid. */
export const unsnappy = (bytes: Buffer): Buffer => {
  const cursor = new Cursor(bytes)
  const length = cursor.varint()
  // Reject an impossible declared length before allocating it. In Snappy, three input bytes expand to at most 64.
  if (length > 32 * bytes.length) throw new RangeError(`${bytes.length} bytes cannot decompress to ${length} bytes`)
  const out = Buffer.alloc(length)
  let end = 0
  while (!cursor.isAtEnd) {
    const tag = cursor.number(1)
    const kind = tag & 3
    if (kind === 0) {
      const short = tag >> 2
      const literal = cursor.take(1 + (short < 60 ? short : cursor.number(short - 59)))
      end += literal.copy(out, end)
      continue
    }
    const count = kind === 1 ? 4 + ((tag >> 2) & 7) : 1 + (tag >> 2)
    const back = kind === 1 ? ((tag >> 5) << 8) | cursor.number(1) : cursor.number(kind === 2 ? 2 : 4)
    if (back >= count) {
      end += out.copy(out, end, end - back, end - back + count)
      continue
    }
    // Copy byte by byte, since the source range may overlap with the bytes that are being written.
    for (const stop = end + count; end < stop; end++) out.writeUInt8(out.readUInt8(end - back), end)
  }
  if (end !== length) throw new RangeError(`decompressed ${end} bytes instead of ${length}`)
  return out
}
