import { isIntact } from './checksum.ts'
import { Cursor } from './cursor.ts'
import { unsnappy } from './snappy.ts'

const FOOTER = 48
const MAGIC = 0xdb4775248b80fb57n
/** After each block there are so many bytes: how it is compressed, and its checksum. */
const TRAILER = 5
const SNAPPY = 1

/**
 * Checks each block of a table of LevelDB (the table format of LevelDB), and gives its size. The blocks lie one behind
 * the other: the data, a filter, the list of filters, the list of data blocks. Throws if a block is damaged.
 */
export function* tableBlocks(bytes: Buffer): Generator<number, void> {
  const footer = bytes.length - FOOTER
  if (footer < 0 || bytes.readBigUInt64LE(bytes.length - 8) !== MAGIC) throw new Error('it is no table')
  const handles = new Cursor(bytes, footer)
  const filters = handleAt(handles)
  const index = handleAt(handles)
  if (endOf(bytes, index) !== footer) throw new Error('its blocks do not fill it')
  let end = 0
  for (const block of listed(bytes, index)) {
    if (block.from !== end) throw new Error(`the block at byte ${end} is listed at ${block.from}`)
    end = endOf(bytes, block)
    yield block.size
  }
  if (end < filters.from) end = endOf(bytes, { from: end, size: filters.from - end - TRAILER })
  if (end !== filters.from || endOf(bytes, filters) !== index.from) throw new Error('its blocks do not fill it')
}

interface Handle {
  readonly from: number
  readonly size: number
}

/** Checks a block, and gives where it ends. */
const endOf = (bytes: Buffer, { from, size }: Handle): number => {
  const end = from + size + TRAILER
  if (isIntact(bytes, from, end - 4, bytes.readUInt32LE(end - 4))) return end
  throw new Error(`wrong checksum at byte ${from}`)
}

const handleAt = (cursor: Cursor): Handle => ({ from: cursor.varint(), size: cursor.varint() })

/** The places of the data blocks, from a list of keys. Each key only has what differs from the one before. */
function* listed(bytes: Buffer, { from, size }: Handle): Generator<Handle> {
  const stored = bytes.subarray(from, from + size)
  const list = bytes[from + size] === SNAPPY ? unsnappy(stored) : stored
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
