import { PinKey } from '@cluster/interface'
import { mixBits } from './mix-bits.ts'
import { searchableOf } from './pin-record.ts'

/**
 * The on-disk layout of the secondary index. An entry has an empty value, and its key is a prefix followed by the CID:
 *
 *     0xfe 'n' hash of the lowercase name
 *     0xfe 'm' hash of a metadata key and its value
 *     0xfe 't' creation time in seconds
 *
 * So the entries with one prefix are in the same order as the pins. Hashes may collide, which only costs a lookup.
 */

const INDEX = 0xfe
const KIND = { name: 0x6e, metadata: 0x6d, time: 0x74 } as const
export const TERM_BYTES = 6
export const TIME_BYTES = 10
/** The range of times in a record. */
export const FIRST_SECOND = -(2n ** 63n)
export const LAST_SECOND = 2n ** 63n - 1n

export const EMPTY = new Uint8Array(0)
/** Sorts after every CID. */
export const LAST_KEY = Uint8Array.of(0xff)

/** The cluster's own metadata changes often, and is not worth indexing. Changing this set changes the format. */
const MARKERS = new Set<string>([PinKey.replacedBy, PinKey.requestedBy, PinKey.ownOptions, PinKey.neededBy])
export const isIndexed = (metadataKey: string): boolean => !MARKERS.has(metadataKey)

function entryKey(kind: number, prefixBytes: number, cid: Uint8Array): Buffer {
  const key = Buffer.allocUnsafe(prefixBytes + cid.length)
  key[0] = INDEX
  key[1] = kind
  key.set(cid, prefixBytes)
  return key
}

function termKey(kind: number, term: string, cid: Uint8Array): Buffer {
  // 32-bit FNV-1a.
  let hash = 0x811c9dc5
  for (let i = 0; i < term.length; i++) hash = Math.imul(hash ^ term.charCodeAt(i), 0x01000193)
  const key = entryKey(kind, TERM_BYTES, cid)
  key.writeInt32BE(mixBits(hash), 2)
  return key
}

export const nameKey = (name: string, cid: Uint8Array): Buffer => termKey(KIND.name, name.toLowerCase(), cid)

export const metadataKey = ([key, value]: readonly [string, string], cid: Uint8Array): Buffer =>
  termKey(KIND.metadata, `${key}\0${value}`, cid)

export function timeKey(seconds: bigint, cid: Uint8Array): Buffer {
  const key = entryKey(KIND.time, TIME_BYTES, cid)
  key.writeBigUInt64BE(seconds - FIRST_SECOND, 2)
  return key
}

export const secondsOfKey = (key: Uint8Array): bigint =>
  new DataView(key.buffer, key.byteOffset).getBigUint64(2) + FIRST_SECOND

/** The keys of all index entries of a pin. */
export function indexKeysOf(cid: Uint8Array, record: Uint8Array): Buffer[] {
  const { name, metadata, seconds } = searchableOf(record)
  const keys = [timeKey(seconds, cid)]
  if (name !== '') keys.push(nameKey(name, cid))
  for (const entry of Object.entries(metadata)) if (isIndexed(entry[0])) keys.push(metadataKey(entry, cid))
  return keys
}
