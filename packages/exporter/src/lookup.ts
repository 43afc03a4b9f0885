// Finds a name in a UnixFS directory. `ipfs-unixfs-exporter` decodes every link, and in a HAMT also hashes every name,
// which takes milliseconds for each file of a large directory.

import { unixFsOf } from '@cluster/connector-kit'
import { decodeCid } from '@cluster/runtime/forms'
import { murmur3128 } from '@multiformats/murmur3'
import type { UnixFS } from 'ipfs-unixfs'
import type { CID } from 'multiformats/cid'
import type { GetBlock } from './blocks.ts'
import { DATA_FIELD, fieldsOf, HASH_FIELD, LINKS_FIELD, NAME_FIELD, prefixLengthOf } from './unixfs.ts'

/** Each level of a HAMT consumes at least one bit of the hash of a name. */
const HASH_BITS = 64

/** One block of a directory, whose links are still encoded. */
interface DirectoryBlock {
  readonly unixFs: UnixFS
  readonly links: readonly Uint8Array[]
}

/** Returns undefined if a DAG-PB block is not a directory. */
export function directoryBlockOf(bytes: Uint8Array): DirectoryBlock | undefined {
  const [data] = fieldsOf(bytes, DATA_FIELD)
  // Only the message of a file depends on the links.
  const unixFs = data && unixFsOf({ Data: data, Links: [] })?.unixFs
  return unixFs?.isDirectory() ? { unixFs, links: fieldsOf(bytes, LINKS_FIELD) } : undefined
}

/** Returns the CID of the first link that has `name` after `skipped` bytes. */
function linkNamed({ links }: DirectoryBlock, name: string, skipped: number): CID | undefined {
  const wanted = Buffer.from(name)
  // A name that is not UTF-8 is listed with replacement characters, and must be found by them.
  const isLossy = name.includes('\ufffd')
  const link = links.find((one) => {
    const [found = new Uint8Array()] = fieldsOf(one, NAME_FIELD)
    if (isLossy) return Buffer.from(found.subarray(skipped)).toString() === name
    return found.length === skipped + wanted.length && wanted.every((byte, i) => byte === found[skipped + i])
  })
  // A copy, because a view would keep the whole block in memory.
  return link && decodeCid(new Uint8Array(fieldsOf(link, HASH_FIELD)[0] ?? []))
}

/** Returns the CID of an entry, or undefined if there is none. Reads only the shards on the way to it. */
export async function lookUp(get: GetBlock, directory: DirectoryBlock, name: string): Promise<CID | undefined> {
  const prefixLength = prefixLengthOf(directory.unixFs)
  if (prefixLength === 0) return linkNamed(directory, name, 0)
  const { fanout = 256n } = directory.unixFs
  const bitsPerLevel = (fanout - 1n).toString(2).length
  const hash = Buffer.from((await murmur3128.digest(Buffer.from(name))).digest).readBigUInt64BE()
  for (let level = 1, block = directory; ; level++) {
    const entry = linkNamed(block, name, prefixLength)
    if (entry !== undefined) return entry
    const bucket = (hash >> BigInt(HASH_BITS - level * bitsPerLevel)) & (fanout - 1n)
    const shard = linkNamed(block, bucket.toString(16).toUpperCase().padStart(prefixLength, '0'), 0)
    if (shard === undefined) return undefined
    if (level === HASH_BITS) throw new Error(`a directory has more than ${HASH_BITS} levels of shards`)
    const below = directoryBlockOf(await get(shard))
    if (below?.unixFs.type !== 'hamt-sharded-directory') throw new Error(`${shard} is not a shard of a directory`)
    block = below
  }
}
