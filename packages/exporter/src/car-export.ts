import { linksOf, walkInOrder } from '@cluster/connector-kit'
import type { CarOptions } from '@cluster/interface'
import { createWriter, headerLength } from '@ipld/car/buffer-writer'
import { varint } from 'multiformats'
import type { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import type { DagBlock, GetBlock } from './blocks.ts'
import { directoryBlocks, fileBlocks, readNode } from './unixfs.ts'

/** Streams a CARv1 as the trustless gateway specification defines it. `path` has the blocks that lead to `root`. */
export async function* carOf(
  get: GetBlock,
  root: DagBlock,
  path: readonly DagBlock[],
  options: CarOptions = {},
): AsyncGenerator<Uint8Array> {
  const roots = [root.cid]
  const sent = new Set<string>()
  const isSent = (cid: CID) => sent.has(keyOf(cid))
  const selected = await select(get, root, options, isSent)
  yield createWriter(new ArrayBuffer(headerLength({ roots })), { roots }).close()
  for (const blocks of [path, selected]) {
    for await (const block of blocks) {
      if (isSent(block.cid)) continue
      if (!options.hasDuplicates) sent.add(keyOf(block.cid))
      // The specification leaves out identity blocks, whose data is in their CID.
      if (block.cid.multihash.code === identity.code) continue
      const length = block.cid.bytes.length + block.bytes.length
      yield Buffer.concat([varint.encodeTo(length, new Uint8Array(varint.encodingLength(length))), block.cid.bytes])
      if (block.bytes.length > 0) yield block.bytes
    }
  }
}

/** Takes far less memory than the text of a CID, which is built from many small strings. */
const keyOf = (cid: CID): string => Buffer.from(cid.bytes).toString('latin1')

async function select(
  get: GetBlock,
  root: DagBlock,
  { entityBytes, scope = entityBytes ? 'entity' : 'all' }: CarOptions,
  isSent: (cid: CID) => boolean,
): Promise<AsyncIterable<DagBlock> | Iterable<DagBlock>> {
  if (scope === 'block') return [root]
  if (scope === 'all') return allBlocks(get, root, isSent)
  const node = await readNode(get, root)
  if (node.type === 'directory') return directoryBlocks(get, node)
  if (node.type !== 'file') return [root]
  const { from = 0, to = -1 } = entityBytes ?? {}
  const offsetOf = (at: number) => (at < 0 ? node.size + at : at)
  return fileBlocks(get, node, { start: offsetOf(from), end: offsetOf(to) + 1 })
}

const allBlocks = (get: GetBlock, root: DagBlock, isSent: (cid: CID) => boolean): AsyncGenerator<DagBlock> =>
  walkInOrder(get, {
    root: { cid: root.cid },
    bytes: root.bytes,
    open: ({ cid }, bytes) => ({
      value: { cid, bytes },
      links: linksOf(cid, bytes).flatMap((link) => (isSent(link) ? [] : [{ cid: link }])),
    }),
    isSkipped: ({ cid }) => isSent(cid),
  })
