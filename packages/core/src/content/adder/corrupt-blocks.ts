/**
 * IPFS does not overwrite a block that it has. An upload must therefore verify the stored copies of its blocks, because
 * the user may delete the original once the upload is acknowledged.
 */

import {
  type AbortOptions,
  type Block,
  type BlockPutOptions,
  type BlockRef,
  ClusterError,
  type IpfsConnector,
  isClusterError,
} from '@cluster/interface'
import { BATCH_BLOCKS, BLOCK_STATE } from '../../rpc/uploads.ts'
import { refsOf } from './batches.ts'

const READ_CONCURRENCY = 8
/** A stream's blocks are looked up whenever this much has passed. */
const LOOKUP_BYTES = 1024 * 1024
/** Replacements stay in memory until their stream has ended. */
const REPLACEMENT_BYTES_MAX = 64 * 1024 * 1024

/** Returns a `BLOCK_STATE` for each block. */
export async function blockStates(
  ipfs: IpfsConnector,
  blocks: readonly BlockRef[],
  options: AbortOptions,
): Promise<Uint8Array> {
  const cids = blocks.map(({ cid }) => cid)
  const sizes = await ipfs.blockSizes?.(cids, options)
  const states = new Uint8Array(blocks.length)
  const queue = blocks.entries()
  const worker = async () => {
    for (const [i, block] of queue) {
      const mustRead = sizes === undefined || sizes[i] === block.size
      if (mustRead && (await isIntact(ipfs, block, options))) continue
      states[i] = sizes?.[i] === undefined ? BLOCK_STATE.missing : BLOCK_STATE.corrupt
    }
  }
  await Promise.all(Array.from({ length: READ_CONCURRENCY }, worker))
  return states
}

async function isIntact(ipfs: IpfsConnector, { cid, size }: BlockRef, options: AbortOptions): Promise<boolean> {
  try {
    return (await ipfs.blockGet(cid, { ...options, isOffline: true })).length === size
  } catch (err) {
    if (!isClusterError(err, 'CONTENT_NOT_HERE')) throw err
    return false
  }
}

export async function replaceBlock(ipfs: IpfsConnector, { cid, data }: Block, options: AbortOptions): Promise<void> {
  const read = await ipfs.readBack?.({ cid, maxDepth: 0 }, { ...options, copiesOf: () => ReadableStream.from([data]) })
  if (read !== undefined && read.bad > 0) throw new ClusterError('IPFS_FAILED', { why: read.why })
}

/** Stores a stream of blocks, and replaces their corrupt copies. */
export async function putVerified(
  ipfs: IpfsConnector,
  stream: AsyncIterable<Block>,
  options: BlockPutOptions,
): Promise<void> {
  // Such a connector cannot tell a corrupt block from a missing one.
  if (ipfs.blockSizes === undefined) return ipfs.blockPut(stream, options)
  const replacements: Block[] = []
  let corruptBytes = 0
  const lookUp = async (blocks: readonly Block[]) => {
    const states = await blockStates(ipfs, refsOf({ blocks }), options)
    for (const block of blocks.filter((_, i) => states[i] === BLOCK_STATE.corrupt)) {
      corruptBytes += block.data.length
      if (corruptBytes <= REPLACEMENT_BYTES_MAX) replacements.push(block)
    }
  }
  async function* verifying(): AsyncGenerator<Block> {
    const passed: Block[] = []
    let bytes = 0
    for await (const block of stream) {
      yield block
      passed.push(block)
      bytes += block.data.length
      if (bytes < LOOKUP_BYTES && passed.length < BATCH_BLOCKS) continue
      await lookUp(passed.splice(0))
      bytes = 0
    }
    await lookUp(passed)
  }
  await ipfs.blockPut(verifying(), options)
  for (const block of replacements) await replaceBlock(ipfs, block, options)
  if (corruptBytes > REPLACEMENT_BYTES_MAX)
    throw new ClusterError('IPFS_FAILED', {
      why: `IPFS had corrupt copies of ${corruptBytes} bytes of this upload, and only some have been replaced. Check its disk, and run the command again`,
    })
}
