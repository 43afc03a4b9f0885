import { uncompress } from 'snappyjs'
import { isIntact } from './checksum.ts'
import { Cursor } from './cursor.ts'

const FOOTER = 48
const MAGIC = 0xdb4775248b80fb57n
/** Bytes after each block: its compression type and checksum. */
const TRAILER = 5
const SNAPPY = 1
/** In Snappy, three bytes expand to at most 64. A larger declared length is rejected before it is allocated. */
const EXPANSION_MAX = 32

/**
 * Verifies each block of a LevelDB table file, and yields its size. The blocks are contiguous: data blocks, filter,
 * metaindex, index. Throws if a block is corrupt.
 */
export function* tableBlocks(bytes: Buffer): Generator<number, void> {
  const footer = bytes.length - FOOTER
  if (footer < 0 || bytes.readBigUInt64LE(bytes.length - 8) !== MAGIC) throw new Error('not a table file')
  const handles = new Cursor(bytes, footer)
  const filters = handleAt(handles)
  const index = handleAt(handles)
  if (endOf(bytes, index) !== footer) throw new Error('the block sizes do not add up to the size of the table file')
  let end = 0
  for (const block of listed(bytes, index)) {
    if (block.from !== end) throw new Error(`the index lists a block at byte ${block.from} instead of ${end}`)
    end = endOf(bytes, block)
    yield block.size
  }
  if (end < filters.from) end = endOf(bytes, { from: end, size: filters.from - end - TRAILER })
  if (end !== filters.from || endOf(bytes, filters) !== index.from)
    throw new Error('the block sizes do not add up to the size of the table file')
}

interface Handle {
  readonly from: number
  readonly size: number
}

/** Verifies a block and returns its end offset. */
const endOf = (bytes: Buffer, { from, size }: Handle): number => {
  const end = from + size + TRAILER
  if (isIntact(bytes, from, end - 4, bytes.readUInt32LE(end - 4))) return end
  throw new Error(`wrong checksum at byte ${from}`)
}

const handleAt = (cursor: Cursor): Handle => ({ from: cursor.varint(), size: cursor.varint() })

/**
 * Reads the index block, and yields the offset and size of each data block. The keys in the index are
 * prefix-compressed.
 */
function* listed(bytes: Buffer, { from, size }: Handle): Generator<Handle> {
  const stored = bytes.subarray(from, from + size)
  const list = bytes[from + size] === SNAPPY ? uncompress(stored, EXPANSION_MAX * size) : stored
  const restarts = list.readUInt32LE(list.length - 4)
  const cursor = new Cursor(list.subarray(0, list.length - 4 * (1 + restarts)))
  while (!cursor.isAtEnd) {
    cursor.varint()
    const keyLength = cursor.varint()
    cursor.varint()
    cursor.at += keyLength
    yield handleAt(cursor)
  }
}
