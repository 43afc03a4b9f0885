import { isIntact } from './checksum.ts'

const BLOCK = 32 * 1024
/** The size of a record header in bytes: checksum (4), length (2) and type (1). */
const HEADER = 7
/** Record types: a record is stored either in full or split into fragments. */
const FULL = 1
const FIRST = 2
const LAST = 4

/**
 * Yields the records of a file in LevelDB's log format, which MANIFEST also uses. Returns false if the last record is
 * truncated, as after a kill during a write. Throws for any other corruption.
 */
export function* logRecords(bytes: Buffer): Generator<Buffer, boolean> {
  let fragments: Buffer[] = []
  for (let at = 0; at < bytes.length;) {
    const left = BLOCK - (at % BLOCK)
    if (left < HEADER) {
      at += left
      continue
    }
    if (at + HEADER > bytes.length) return false
    const length = bytes.readUInt16LE(at + 4)
    const type = bytes.readUInt8(at + 6)
    // Zeros at the end of the file are preallocated space. Zeros anywhere else are corruption, which would make LevelDB
    // silently skip the rest of the block.
    if (length === 0 && type === 0) {
      if (bytes.subarray(at).every((byte) => byte === 0)) break
      throw new Error(`zeros instead of a record at byte ${at}`)
    }
    const end = at + HEADER + length
    if (HEADER + length > left) throw new Error(`the record at byte ${at} is longer than its block`)
    if (end > bytes.length) return false
    if (!isIntact(bytes, at + 6, end, bytes.readUInt32LE(at))) throw new Error(`wrong checksum at byte ${at}`)
    if (type === FULL || type === FIRST) fragments = []
    fragments.push(bytes.subarray(at + HEADER, end))
    if (type === FULL || type === LAST) {
      yield Buffer.concat(fragments)
      fragments = []
    }
    at = end
  }
  return fragments.length === 0
}
