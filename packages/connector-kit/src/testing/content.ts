import { createHash } from 'node:crypto'
import type { Block, CidText } from '@cluster/interface'
import { allocateBuffer, releaseBuffer } from '@cluster/runtime/buffers'
import * as dagPb from '@ipld/dag-pb'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'

const RAW = 0x55
const SHA256 = 0x12

const sha256 = (data: Uint8Array) => Digest.create(SHA256, createHash('sha256').update(data).digest())

export const rawBlock = (text: string): Block => {
  const data = new TextEncoder().encode(text)
  return { cid: CID.createV1(RAW, sha256(data)).toString(), data }
}

/** A dag-pb directory node with named links. The CID version defaults to 0. */
export const node = (links: Readonly<Record<string, Block>>, version: 0 | 1 = 0): Block => {
  const Links = Object.entries(links)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([Name, { cid, data }]) => ({ Name, Tsize: data.length, Hash: CID.parse(cid) }))
  // Mark it as a UnixFS directory (field 1, type, is 1), so every implementation can resolve paths through it.
  const data = dagPb.encode({ Data: Uint8Array.of(8, 1), Links })
  return { cid: CID.create(version, dagPb.code, sha256(data)).toString(), data }
}

export interface Tree {
  root: CidText
  blocks: Block[]
  leaves: Block[]
}

/** A root with `width` leaves. `seed` makes its blocks unique. */
export const tree = (seed: string, width = 3): Tree => {
  const leaves = Array.from({ length: width }, (_, i) => rawBlock(`${seed} leaf ${i}`))
  const root = node(Object.fromEntries(leaves.map((leaf, i) => [`leaf-${String(i).padStart(5, '0')}`, leaf])))
  return { root: root.cid, blocks: [...leaves, root], leaves }
}

export async function* stream(blocks: readonly Block[]): AsyncGenerator<Block> {
  yield* blocks
}

/** Yields each block in a buffer of its own, which it adds to `buffers`, and releases when the next block is asked for. */
export async function* releasing(blocks: readonly Block[], buffers: Uint8Array[] = []): AsyncGenerator<Block> {
  for (const { cid, data } of blocks) {
    const buffer = allocateBuffer(data.length)
    buffer.set(data)
    buffers.push(buffer)
    try {
      yield { cid, data: buffer }
    } finally {
      releaseBuffer(buffer)
    }
  }
}
