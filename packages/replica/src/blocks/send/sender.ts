import { type AbortOptions, type BlockRef, type CidText, ClusterError, type PeerId } from '@cluster/interface'
import { BATCH_BLOCKS, BLOCK_STATE } from '@cluster/peer-kit/rpc'
import { PEER_TIMEOUT_MS, within } from '@cluster/runtime'
import { type SendDeps, storeOn, trustedPeers } from './deps.ts'
import { uploadGroups } from './groups.ts'
import { UploadMemory } from './memory.ts'
import { Transfer, type TransferTerms } from './transfer.ts'

/** A peer is asked about all blocks only if it has one of a sample, since most peers have none of them. */
const SAMPLE = 8
/** A peer that answers the sample later counts as having nothing, so that it does not set the pace of an upload. */
const SAMPLE_TIMEOUT_MS = 2_000
/** A peer with a smaller share of a sample may only have blocks that are common, such as a licence. */
const HOLDER_SHARE = 1 / 4

/** The sending side of uploads: finds out which peers have their blocks, and takes the others to their destinations. */
export class BlockSender {
  readonly memory: UploadMemory
  readonly #deps: SendDeps

  constructor(deps: Omit<SendDeps, 'groups' | 'memory'>, memory = new UploadMemory()) {
    this.memory = memory
    this.#deps = { ...deps, memory, groups: uploadGroups(deps.clock) }
  }

  /** The caller must end the transfer with `confirm` or `abandon`. */
  open(destinations: readonly PeerId[], terms: TransferTerms, signal: AbortSignal): Transfer {
    return new Transfer(this.#deps, destinations, terms, signal)
  }

  /**
   * Returns the blocks that no peer is known to have, or of which any has a corrupt copy: IPFS would take that for the
   * block.
   */
  async missingBlocks(blocks: readonly BlockRef[], options: AbortOptions = {}): Promise<readonly CidText[]> {
    if (blocks.length > BATCH_BLOCKS)
      throw new ClusterError('BAD_REQUEST', {
        why: `${blocks.length} blocks: ask about at most ${BATCH_BLOCKS} at once`,
      })
    const sample = sampleOf(blocks)
    const present = new Set<CidText>()
    const corrupt = new Set<CidText>()
    const survey = async (peer: PeerId) => {
      if ((await this.#countStored(peer, sample, options)) === 0) return
      const states = await this.#ask(peer, blocks, PEER_TIMEOUT_MS, options)
      for (const [i, { cid }] of blocks.entries()) {
        if (states[i] === BLOCK_STATE.present) present.add(cid)
        else if (states[i] === BLOCK_STATE.corrupt) corrupt.add(cid)
      }
    }
    if (sample.length > 0) await Promise.all(trustedPeers(this.#deps).map(survey))
    options.signal?.throwIfAborted()
    return blocks.map(({ cid }) => cid).filter((cid) => !present.has(cid) || corrupt.has(cid))
  }

  /** Returns the peers that have the first blocks of an upload, those with the most first. */
  async holdersOf(head: readonly BlockRef[], options: AbortOptions): Promise<readonly PeerId[]> {
    // A block that repeats, such as zeros, is in unrelated content too.
    const copies = Map.groupBy(head, ({ cid }) => cid)
    const sample = sampleOf(head.filter(({ cid }) => copies.get(cid)?.length === 1))
    if (sample.length === 0) return []
    const ask = async (peer: PeerId) => ({ peer, count: await this.#countStored(peer, sample, options) })
    return (await Promise.all(trustedPeers(this.#deps).map(ask)))
      .filter(({ count }) => count >= sample.length * HOLDER_SHARE)
      .sort((a, b) => b.count - a.count)
      .map(({ peer }) => peer)
  }

  /** A corrupt copy counts too, since an upload repairs it. */
  async #countStored(peer: PeerId, sample: readonly BlockRef[], options: AbortOptions): Promise<number> {
    const states = await this.#ask(
      peer,
      sample,
      peer === this.#deps.self ? PEER_TIMEOUT_MS : SAMPLE_TIMEOUT_MS,
      options,
    )
    return states.filter((state) => state !== BLOCK_STATE.missing).length
  }

  /** A peer that fails to answer counts as having no block. */
  #ask(peer: PeerId, blocks: readonly BlockRef[], timeoutMs: number, options: AbortOptions): Promise<Uint8Array> {
    const store = storeOn(this.#deps, peer)
    return within(this.#deps.clock, timeoutMs, options, (to) => store.missingBlocks(blocks, to)).catch(
      () => new Uint8Array(),
    )
  }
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
