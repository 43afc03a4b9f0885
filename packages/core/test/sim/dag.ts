import { hash } from 'node:crypto'
import type { Block, CidText } from '@cluster/interface'
import * as dagPb from '@ipld/dag-pb'
import { UnixFS } from 'ipfs-unixfs'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { create } from 'multiformats/hashes/digest'

export const CHUNK_BYTES = 1_024
/** The sizes of the simulated files, in chunks. */
export const FILE_CHUNKS = [1, 2, 3, 5, 8, 20]
export const DAG_BYTES_MAX = (Math.max(...FILE_CHUNKS) + 1) * CHUNK_BYTES

/** A UnixFS file: raw leaves under one dag-pb root, or a single raw block. */
export interface Dag {
  readonly cid: CidText
  readonly bytes: Buffer
  /** All blocks of the DAG, starting with the root. */
  readonly blocks: readonly Block[]
  /** The total size of all blocks. */
  readonly size: number
}

const blockOf = (codec: number, data: Uint8Array): Block => ({
  cid: CID.createV1(codec, create(0x12, hash('sha256', data, 'buffer'))).toString(),
  data,
})

/**
 * Builds the DAG that adding a file would produce with CIDv1, raw leaves and chunks of `CHUNK_BYTES`. The content is
 * derived from `name`, so files with different names share no blocks. Those of one `family` share all but their last chunks.
 */
export function dagOf(name: string, chunks: number, family = name): Dag {
  const pieces = Array.from({ length: chunks }, (_, i) =>
    Buffer.alloc(CHUNK_BYTES, `${i < chunks - 1 ? family : name}/${i} `),
  )
  const leaves = pieces.map((piece) => blockOf(raw.code, piece))
  const blocks = chunks === 1 ? leaves : [rootOf(leaves), ...leaves]
  const size = blocks.reduce((sum, { data }) => sum + data.length, 0)
  return { cid: blocks[0]?.cid ?? '', bytes: Buffer.concat(pieces), blocks, size }
}

function rootOf(leaves: readonly Block[]): Block {
  const file = new UnixFS({ type: 'file', blockSizes: leaves.map(({ data }) => BigInt(data.length)) })
  const Links = leaves.map(({ cid, data }) => ({ Name: '', Hash: CID.parse(cid), Tsize: data.length }))
  return blockOf(dagPb.code, dagPb.encode({ Data: file.marshal(), Links }))
}
