import {
  type AbortOptions,
  type Block,
  type BlockRef,
  type CidText,
  type Clock,
  ClusterError,
  type IpfsConnector,
  isClusterError,
} from '@cluster/interface'
import { BATCH_BLOCKS, BLOCK_STATE } from '../../rpc/uploads.ts'
import type { Gate } from './gate.ts'

const READ_CONCURRENCY = 8
/** A sender asks about a batch just before it sends it. For this long, the answer saves the write a second lookup. */
const ANSWER_TTL_MS = 30_000
const ANSWERS_MAX = 32 * BATCH_BLOCKS

interface Answer {
  readonly state: number | undefined
  readonly until: number
  /** Fires when a collection may have removed the block. */
  readonly outdated: AbortSignal
}

type Ipfs = Pick<IpfsConnector, 'blockSizes' | 'blockGet' | 'readBack'>

export const refsOf = (blocks: readonly Block[]): readonly BlockRef[] =>
  blocks.map(({ cid, data }) => ({ cid, size: data.length }))

/**
 * Verifies the copies that IPFS already has of an upload's blocks. IPFS does not overwrite them, and the user may delete
 * the original once the upload is acknowledged.
 */
export class StoredCopies {
  readonly #ipfs: Ipfs
  readonly #gate: Pick<Gate, 'closing'>
  readonly #clock: Clock
  readonly #answers = new Map<CidText, Answer>()

  constructor(ipfs: Ipfs, gate: Pick<Gate, 'closing'>, clock: Clock) {
    this.#ipfs = ipfs
    this.#gate = gate
    this.#clock = clock
  }

  /** Returns a `BLOCK_STATE` for each block. */
  async states(blocks: readonly BlockRef[], options: AbortOptions): Promise<Uint8Array> {
    const outdated = this.#gate.closing
    const states = await this.#lookUp(blocks, options)
    const until = this.#clock.monotonic() + ANSWER_TTL_MS
    if (this.#answers.size >= ANSWERS_MAX) this.#answers.clear()
    for (const [i, { cid }] of blocks.entries()) this.#answers.set(cid, { state: states[i], until, outdated })
    return states
  }

  /** Returns the blocks of which IPFS has corrupt copies. Call this before the write, when few have to be read. */
  async corruptAmong(blocks: readonly Block[], options: AbortOptions): Promise<readonly Block[]> {
    const unknown = blocks.filter(({ cid }) => this.#takeAnswer(cid) !== BLOCK_STATE.missing)
    // Such a connector cannot tell a corrupt block from a missing one.
    if (this.#ipfs.blockSizes === undefined) return []
    const states = await this.#lookUp(refsOf(unknown), options)
    return unknown.filter((_, i) => states[i] === BLOCK_STATE.corrupt)
  }

  /** Overwrites the copies that are still corrupt after the write. That often replaces them, even unreadable ones. */
  async replace(blocks: readonly Block[], options: AbortOptions): Promise<void> {
    for (const { cid, data } of blocks) {
      const copiesOf = () => ReadableStream.from([data])
      const read = await this.#ipfs.readBack?.({ cid, maxDepth: 0 }, { ...options, copiesOf })
      if (read !== undefined && read.bad > 0) throw new ClusterError('IPFS_FAILED', { why: read.why })
    }
  }

  /** Throws CONTENT_NOT_HERE unless the blocks are stored and intact. */
  async assertPresent(blocks: readonly BlockRef[], options: AbortOptions): Promise<void> {
    const unknown = blocks.filter(({ cid }) => this.#takeAnswer(cid) !== BLOCK_STATE.present)
    const states = await this.#lookUp(unknown, options)
    const lacking = unknown.find((_, i) => states[i] !== BLOCK_STATE.present)
    if (lacking !== undefined) throw new ClusterError('CONTENT_NOT_HERE', { cid: lacking.cid })
  }

  #takeAnswer(cid: CidText): number | undefined {
    const answer = this.#answers.get(cid)
    this.#answers.delete(cid)
    return answer && !answer.outdated.aborted && this.#clock.monotonic() < answer.until ? answer.state : undefined
  }

  async #lookUp(blocks: readonly BlockRef[], options: AbortOptions): Promise<Uint8Array> {
    const states = new Uint8Array(blocks.length)
    if (blocks.length === 0) return states
    const cids = blocks.map(({ cid }) => cid)
    const sizes = await this.#ipfs.blockSizes?.(cids, options)
    const queue = blocks.entries()
    const worker = async () => {
      for (const [i, block] of queue) {
        const mustRead = sizes === undefined || sizes[i] === block.size
        if (mustRead && (await this.#isIntact(block, options))) continue
        states[i] = sizes?.[i] === undefined ? BLOCK_STATE.missing : BLOCK_STATE.corrupt
      }
    }
    await Promise.all(Array.from({ length: READ_CONCURRENCY }, worker))
    return states
  }

  async #isIntact({ cid, size }: BlockRef, options: AbortOptions): Promise<boolean> {
    try {
      return (await this.#ipfs.blockGet(cid, { ...options, isOffline: true })).length === size
    } catch (err) {
      if (!isClusterError(err, 'CONTENT_NOT_HERE')) throw err
      return false
    }
  }
}
