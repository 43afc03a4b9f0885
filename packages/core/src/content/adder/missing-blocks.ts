import { type AbortOptions, type BlockRef, type CidText, ClusterError, type PeerId } from '@cluster/interface'
import { PEER_TIMEOUT_MS, within } from '@cluster/runtime'
import { livePeers } from '../../peers/index.ts'
import { BATCH_BLOCKS, BLOCK_STATE } from '../../rpc/uploads.ts'
import { receiverOn } from './batch-sender.ts'
import type { AddDeps } from './deps.ts'

/** A peer is asked about all blocks only if it has one of a sample, since most peers have none of them. */
const SAMPLE = 8
/** A peer that answers the sample later counts as having nothing, so that it does not set the pace of an upload. */
const SAMPLE_TIMEOUT_MS = 2_000

/**
 * Returns the blocks that no peer is known to have, or of which any has a corrupt copy: IPFS would take that for the
 * block. A peer that fails to answer counts as having none.
 */
export async function missingBlocks(
  deps: AddDeps,
  blocks: readonly BlockRef[],
  options: AbortOptions = {},
): Promise<readonly CidText[]> {
  if (blocks.length > BATCH_BLOCKS)
    throw new ClusterError('BAD_REQUEST', { why: `${blocks.length} blocks: ask about at most ${BATCH_BLOCKS} at once` })
  const { self, clock, policy } = deps
  const sample = sampleOf(blocks)
  const present = new Set<CidText>()
  const corrupt = new Set<CidText>()
  const ask = (peer: PeerId, asked: readonly BlockRef[], timeoutMs: number) =>
    within(clock, timeoutMs, options, (to) => receiverOn(deps, peer).missingBlocks(asked, to)).catch(
      () => new Uint8Array(),
    )
  const survey = async (peer: PeerId) => {
    const sampled = await ask(peer, sample, peer === self ? PEER_TIMEOUT_MS : SAMPLE_TIMEOUT_MS)
    if (sampled.every((state) => state === BLOCK_STATE.missing)) return
    const states = await ask(peer, blocks, PEER_TIMEOUT_MS)
    for (const [i, { cid }] of blocks.entries()) {
      if (states[i] === BLOCK_STATE.present) present.add(cid)
      else if (states[i] === BLOCK_STATE.corrupt) corrupt.add(cid)
    }
  }
  const others = livePeers(deps).filter((peer) => peer !== self && !policy.distrusts(peer))
  if (sample.length > 0) await Promise.all([self, ...others].map(survey))
  options.signal?.throwIfAborted()
  return blocks.map(({ cid }) => cid).filter((cid) => !present.has(cid) || corrupt.has(cid))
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
