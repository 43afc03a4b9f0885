import { ClusterError, encodeFileName } from '@cluster/interface'
import { yieldToEventLoop } from '@cluster/runtime'
import { murmur3128 } from '@multiformats/murmur3'
import type { NamedLink, Node, NodeMaker } from './nodes.ts'

export const FANOUT = 256
export const MURMUR3_64 = 0x22
/** Yield to the event loop after this many names. Hashing a name takes about 20 µs. */
const NAMES_PER_YIELD = 64

/** An entry, or a stored shard. That has no name, and its `hash` has only the buckets that lead to it. */
export interface Hashed extends NamedLink {
  hash: Uint8Array
}

/**
 * Builds a HAMT-sharded directory with up to 256 links per node, for directories whose links do not fit into one block.
 */
export async function hamtDirectory(
  make: NodeMaker,
  entries: readonly NamedLink[],
  shards: readonly Hashed[],
  metadata?: Uint8Array,
): Promise<Node> {
  const hashed: Hashed[] = [...shards]
  for (const entry of entries) {
    hashed.push({ ...entry, hash: await hashOf(entry.name) })
    if (hashed.length % NAMES_PER_YIELD === 0) await yieldToEventLoop()
  }
  return shard(make, hashed, 0, metadata)
}

/** Hashes an entry's name to the first 64 bits of murmur3-128. Each level of the HAMT consumes one byte of the hash. */
export async function hashOf(name: string): Promise<Uint8Array> {
  const { digest } = await murmur3128.digest(encodeFileName(name))
  return digest.subarray(0, 8)
}

async function shard(make: NodeMaker, entries: readonly Hashed[], level: number, metadata?: Uint8Array): Promise<Node> {
  const slots = new Map<number, Hashed[]>()
  for (const entry of entries) {
    const byte = entry.hash[level]
    if (byte === undefined)
      throw new ClusterError('BAD_REQUEST', { why: `${entry.name} has the same hash as another name in its directory` })
    slots.getOrInsert(byte, []).push(entry)
  }
  const links: NamedLink[] = []
  for (const index of [...slots.keys()].sort((a, b) => a - b)) {
    const prefix = index.toString(16).toUpperCase().padStart(2, '0')
    const [first, ...others] = slots.get(index) ?? []
    if (first === undefined) continue
    const isInPlace = first.name !== '' || first.hash.length === level + 1
    if (others.length === 0 && isInPlace) links.push({ name: prefix + first.name, node: first.node })
    else links.push({ name: prefix, node: await shard(make, [first, ...others], level + 1) })
  }
  const data = bitfield([...slots.keys()])
  return make.unixFs({ type: 'shard', data, hamt: { hashType: MURMUR3_64, fanout: FANOUT } }, links, metadata)
}

/** Encodes which of a HAMT node's 256 buckets are in use, as a big-endian bitfield without leading zero bytes. */
function bitfield(taken: readonly number[]): Uint8Array {
  const bytes = new Uint8Array(FANOUT / 8)
  for (const index of taken) {
    const at = bytes.length - 1 - (index >> 3)
    bytes[at] = (bytes[at] ?? 0) | (1 << (index & 7))
  }
  return bytes.subarray(bytes.findIndex((byte) => byte !== 0))
}
