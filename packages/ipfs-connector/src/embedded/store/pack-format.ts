import { crc32 } from 'node:zlib'
import type { BlockKey } from '@cluster/connector-kit'

/**
 * A pack is a sequence of records:
 *
 * | bytes | content |
 * | --- | --- |
 * | 4 | `MAGIC` |
 * | 4 | the length of the data |
 * | 4 | a checksum of the record's position, key and length |
 * | 1 | the length of the key |
 * | | the key, and then the data |
 *
 * The key is the hash of the data, so the packs alone are enough to rebuild the index. Because the checksum covers the
 * position, a pack that is stored as content is never mistaken for records.
 */
const MAGIC = Buffer.from([0xb1, 0x0c, 0x4b, 0x01])
const FIXED_BYTES = 13
const MAX_KEY_BYTES = 255
export const MAX_HEADER_BYTES = FIXED_BYTES + MAX_KEY_BYTES
/** Small records are read this many bytes at a time. After a large one, only the next header is read. */
const WINDOW_BYTES = 128 * 1024
const LARGE_BYTES = 16 * 1024

/** The place of a block's data in a pack. */
export interface Extent {
  readonly pack: number
  readonly offset: number
  readonly length: number
}

export interface PackRecord extends Extent {
  readonly key: BlockKey
}

export const isValidKey = (key: string): boolean => key.length <= MAX_KEY_BYTES && /^[\w-]+$/.test(key)
export const headerBytesOf = (key: BlockKey): number => FIXED_BYTES + key.length
export const startOf = ({ key, offset }: PackRecord): number => offset - headerBytesOf(key)
export const endOf = ({ offset, length }: Extent): number => offset + length

const checksumOf = ({ key, pack, offset, length }: PackRecord): number => crc32(`${pack} ${offset} ${length} ${key}`)

export function headerOf(record: PackRecord): Buffer {
  const header = Buffer.allocUnsafe(headerBytesOf(record.key))
  header.set(MAGIC)
  header.writeUInt32LE(record.length, 4)
  header.writeUInt32LE(checksumOf(record), 8)
  header.writeUInt8(record.key.length, 12)
  header.write(record.key, FIXED_BYTES, 'latin1')
  return header
}

/** The record whose header begins `bytes`, if it is valid at the offset `start`. */
export function recordAt(bytes: Buffer, pack: number, start: number): PackRecord | undefined {
  if (bytes.length < FIXED_BYTES || MAGIC.compare(bytes, 0, MAGIC.length) !== 0) return undefined
  const key = bytes.toString('latin1', FIXED_BYTES, FIXED_BYTES + bytes.readUInt8(12))
  const record = { key, pack, offset: start + headerBytesOf(key), length: bytes.readUInt32LE(4) }
  return checksumOf(record) === bytes.readUInt32LE(8) ? record : undefined
}

/**
 * The state of a pack's first header. If it is `valid`, the file is what its name says. An `unwritten` one is cut short
 * or all zeros, as after a power cut before the pack's first fsync.
 */
export async function firstHeaderOf(
  read: (extent: Extent) => Promise<Buffer>,
  pack: number,
): Promise<'valid' | 'unwritten' | 'invalid'> {
  const bytes = await read({ pack, offset: 0, length: MAX_HEADER_BYTES })
  if (recordAt(bytes, pack, 0) !== undefined) return 'valid'
  const isShort = bytes.length < FIXED_BYTES + (bytes[FIXED_BYTES - 1] ?? 0)
  return isShort || bytes.every((byte) => byte === 0) ? 'unwritten' : 'invalid'
}

/**
 * Lists the records in a part of a pack, without verifying their data. It skips what is torn or corrupt, and `isWhole`
 * is then false. `read` returns fewer bytes than asked for if it cannot read them.
 */
export async function listRecords(
  read: (extent: Extent) => Promise<Buffer>,
  part: Extent,
): Promise<{ records: PackRecord[]; isWhole: boolean }> {
  const { pack } = part
  const end = endOf(part)
  const records: PackRecord[] = []
  let isWhole = true
  let ahead: Buffer = Buffer.alloc(0)
  let windowBytes = MAX_HEADER_BYTES
  for (let at = part.offset; at < end;) {
    if (ahead.length < Math.min(MAX_HEADER_BYTES, end - at)) {
      ahead = await read({ pack, offset: at, length: Math.min(windowBytes, end - at) })
    }
    const record = recordAt(ahead, pack, at)
    let step: number
    if (record !== undefined && endOf(record) <= end) {
      records.push(record)
      step = endOf(record) - at
      windowBytes = step < LARGE_BYTES ? WINDOW_BYTES : MAX_HEADER_BYTES
    } else {
      isWhole = false
      step = bytesToSkip(ahead)
      windowBytes = WINDOW_BYTES
    }
    at += step
    ahead = ahead.subarray(step)
  }
  return { records, isWhole }
}

/** The distance to the next place at which a record may start. An unreadable part is skipped a page at a time. */
function bytesToSkip(bytes: Buffer): number {
  if (bytes.length === 0) return 4_096
  const next = bytes.indexOf(MAGIC, 1)
  return next > 0 ? next : Math.max(bytes.length - MAGIC.length + 1, 1)
}
