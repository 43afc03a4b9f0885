import { isIntact } from './checksum.ts'

const BLOCK = 32 * 1024
/** Checksum, length, type. */
const HEADER = 7
/** A record is in one piece, or in several. These numbers tell which piece it is. */
const WHOLE = 1
const FIRST = 2
const LAST = 4

/**
 * Yields the records of a file in the log format of LevelDB, which MANIFEST has, too. Returns false if the last record
 * is cut off, as after a kill during a write. Throws for any other damage.
 */
export function* logRecords(bytes: Buffer): Generator<Buffer, boolean> {
  let pieces: Buffer[] = []
  for (let at = 0; at < bytes.length; ) {
    const left = BLOCK - (at % BLOCK)
    if (left < HEADER) {
      at += left
      continue
    }
    if (at + HEADER > bytes.length) return false
    const length = bytes.readUInt16LE(at + 4)
    const type = bytes.readUInt8(at + 6)
    // Zeros at the end are space that was allocated before a write. Elsewhere LevelDB would silently skip the block.
    if (length === 0 && type === 0) {
      if (bytes.subarray(at).every((byte) => byte === 0)) break
      throw new Error(`zeros instead of a record at byte ${at}`)
    }
    const end = at + HEADER + length
    if (HEADER + length > left) throw new Error(`the record at byte ${at} is longer than its block`)
    if (end > bytes.length) return false
    if (!isIntact(bytes, at + 6, end, bytes.readUInt32LE(at))) throw new Error(`wrong checksum at byte ${at}`)
    if (type === WHOLE || type === FIRST) pieces = []
    pieces.push(bytes.subarray(at + HEADER, end))
    if (type === WHOLE || type === LAST) {
      yield Buffer.concat(pieces)
      pieces = []
    }
    at = end
  }
  return pieces.length === 0
}
