import { type AbortOptions, type BlockRef, type CidText, ClusterError, type PeerId } from '@cluster/interface'
import { callAll, PEER_TIMEOUT_MS, within } from '@cluster/runtime'
import { livePeers } from '../../peers/index.ts'
import { BATCH_BLOCKS } from '../../rpc/uploads.ts'
import { receiverOn } from './batch-sender.ts'
import type { AddDeps } from './deps.ts'

/** Another peer is asked about all blocks only if it has one of a sample, since most peers have none of them. */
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
  let left = await lackedBy(self, blocks, PEER_TIMEOUT_MS)
  const step = Math.ceil(left.length / SAMPLE)
  const sample = left.filter((_, i) => i % step === 0)
  const others = left.length === 0 ? [] : livePeers(deps).filter((peer) => peer !== self && !policy.distrusts(peer))
  const hasSome = async (peer: PeerId) => (await lackedBy(peer, sample, SAMPLE_TIMEOUT_MS)).length < sample.length
  for await (const reply of callAll(others, hasSome, { ...options, clock })) {
    if ('value' in reply && reply.value) left = await lackedBy(reply.peer, left, PEER_TIMEOUT_MS)
    if (left.length === 0) break
  }
  options.signal?.throwIfAborted()
  return left.map(({ cid }) => cid)
}
