import { type AbortOptions, type BlockRef, type CidText, ClusterError, type PeerId } from '@cluster/interface'
import { callAll, PEER_TIMEOUT_MS, within } from '@cluster/runtime'
import { livePeers } from '../../peers/index.ts'
import { BATCH_BLOCKS } from '../../rpc/uploads.ts'
import { receiverOn } from './batch-sender.ts'
import type { AddDeps } from './deps.ts'

/** A peer is asked about all blocks only if it has one of a sample, since most peers have none of them. */
const SAMPLE = 8
/** A peer that answers the sample later counts as having nothing, so that it does not set the pace of an upload. */
const SAMPLE_TIMEOUT_MS = 2_000

/** Returns the blocks that no peer is known to have. A peer that fails only makes the client send more. */
export async function missingBlocks(
  deps: AddDeps,
  blocks: readonly BlockRef[],
  options: AbortOptions = {},
): Promise<readonly CidText[]> {
  if (blocks.length > BATCH_BLOCKS)
    throw new ClusterError('BAD_REQUEST', { why: `${blocks.length} blocks: ask about at most ${BATCH_BLOCKS} at once` })
  const { self, clock, policy } = deps
  const lackedBy = async (peer: PeerId, asked: readonly BlockRef[], timeoutMs: number) => {
    if (asked.length === 0) return asked
    const missing = await within(clock, timeoutMs, options, (to) =>
      receiverOn(deps, peer).missingBlocks(asked, to),
    ).catch(() => options.signal?.throwIfAborted())
    return asked.filter((_, i) => missing?.[i] !== 0)
  }
  const hasSome = async (peer: PeerId, sample: readonly BlockRef[], timeoutMs: number) =>
    (await lackedBy(peer, sample, timeoutMs)).length < sample.length
  let left = blocks
  if (await hasSome(self, sampleOf(left), PEER_TIMEOUT_MS)) left = await lackedBy(self, left, PEER_TIMEOUT_MS)
  const sample = sampleOf(left)
  const others = left.length === 0 ? [] : livePeers(deps).filter((peer) => peer !== self && !policy.distrusts(peer))
  for await (const reply of callAll(others, (peer) => hasSome(peer, sample, SAMPLE_TIMEOUT_MS), {
    ...options,
    clock,
  })) {
    if ('value' in reply && reply.value) left = await lackedBy(reply.peer, left, PEER_TIMEOUT_MS)
    if (left.length === 0) break
  }
  options.signal?.throwIfAborted()
  return left.map(({ cid }) => cid)
}

/** Spreads the sample over the bytes, so that no run of stored blocks is overlooked unless it is a small part of them. */
function sampleOf(blocks: readonly BlockRef[]): readonly BlockRef[] {
  const step = blocks.reduce((sum, { size }) => sum + size, 0) / SAMPLE
  const sample: BlockRef[] = []
  let end = 0
  for (const block of blocks) {
    const start = end
    end += block.size
    if (Math.ceil(start / step) < Math.ceil(end / step)) sample.push(block)
  }
  return sample
}
