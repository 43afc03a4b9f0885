import {
  type AbortOptions,
  type Block,
  type BlockRef,
  type CidText,
  type Clock,
  ClusterError,
} from '@cluster/interface'
import { type IpfsPort, storedBlock } from '@cluster/peer-kit/ipfs'
import { BATCH_BLOCKS, BLOCK_STATE } from '@cluster/peer-kit/rpc'
import { lru } from '@cluster/runtime/lru'
import { inParallel } from '@cluster/runtime/parallel'
import type { VerifiedBlocks } from '../verified.ts'
import type { WriteGate } from './gate.ts'

const READ_CONCURRENCY = 8
/** A sender asks about a batch just before it sends it. For this long, the answer saves the write a second lookup. */
const ANSWER_TTL_MS = 30_000
const ANSWERS_MAX = 32 * BATCH_BLOCKS

interface Answer {
  readonly state: number | undefined
  readonly until: number
  /** Fires when a collection may have removed the block. */
  readonly outdated: AbortSignal
  readonly generation: VerifiedBlocks['generation']
}

interface StoredCopiesDeps {
  readonly ipfs: Pick<IpfsPort, 'indexesBlocks' | 'blockSizes' | 'blockGet' | 'readBack'>
  readonly gate: Pick<WriteGate, 'closing'>
  readonly verified: VerifiedBlocks
  readonly clock: Clock
}

export interface LookupOptions extends AbortOptions {
  /** Also reads the copies that have been verified recently. */
  readonly readsAll?: boolean | undefined
}

/** What IPFS has of the blocks of a write. */
interface Found {
  /** The write must replace these, or fail. */
  readonly corrupt: ReadonlySet<CidText>
  /** Throws CONTENT_NOT_HERE unless the blocks are stored and intact. */
  assertPresent(omitted: readonly BlockRef[]): Promise<void>
  /** Call this for each block that has been written. */
  onStored(cid: CidText): void
}

export const refsOf = (blocks: readonly Block[]): readonly BlockRef[] =>
  blocks.map(({ cid, data }) => ({ cid, size: data.length }))

/**
 * Verifies the copies that IPFS already has of an upload's blocks. IPFS does not overwrite them, and the user may delete
 * the original once the upload is acknowledged.
 */
export class StoredCopies {
  readonly #deps: StoredCopiesDeps
  readonly #answers = lru<Answer>(ANSWERS_MAX)

  constructor(deps: StoredCopiesDeps) {
    this.#deps = deps
  }

  /** Returns a `BLOCK_STATE` for each block. */
  async states(blocks: readonly BlockRef[], options: AbortOptions): Promise<Uint8Array> {
    const outdated = this.#deps.gate.closing
    const { generation } = this.#deps.verified
    const states = await this.#lookUp(blocks, options)
    const until = this.#deps.clock.monotonic() + ANSWER_TTL_MS
    for (const [i, { cid }] of blocks.entries())
      this.#answers.set(cid, { state: states[i], until, outdated, generation })
    return states
  }

  /** Call this before the blocks are written, when few of them have to be read. */
  async check(blocks: readonly BlockRef[], options: LookupOptions): Promise<Found> {
    const { ipfs, gate, verified } = this.#deps
    const [outdated, onStored] = [gate.closing, verified.begin('upload')]
    // Without an index, a corrupt block looks like a missing one.
    const isIndexed = ipfs.indexesBlocks()
    const states = isIndexed ? await this.#statesOf(blocks, options) : new Map<CidText, number>()
    const corrupt = new Set(states.keys().filter((cid) => states.get(cid) === BLOCK_STATE.corrupt))
    const assertPresent = async (omitted: readonly BlockRef[]): Promise<void> => {
      const unknown = omitted.filter(({ cid }) => outdated.aborted || states.get(cid) !== BLOCK_STATE.present)
      const now = await this.#statesOf(unknown, options)
      const lacking = unknown.find(({ cid }) => now.get(cid) !== BLOCK_STATE.present)
      if (lacking !== undefined) throw new ClusterError('CONTENT_NOT_HERE', { cid: lacking.cid })
    }
    return { corrupt, assertPresent, onStored: isIndexed ? onStored : () => {} }
  }

  /** Overwrites a copy if it is still corrupt after the write. That often replaces it, even an unreadable one. */
  async replace({ cid, data }: Block, options: AbortOptions): Promise<void> {
    const copiesOf = () => ReadableStream.from([data])
    const read = await this.#deps.ipfs.readBack({ cid, maxDepth: 0 }, { ...options, copiesOf })
    if (read.bad > 0) throw new ClusterError('IPFS_FAILED', { why: read.why })
  }

  async #statesOf(blocks: readonly BlockRef[], options: LookupOptions): Promise<Map<CidText, number | undefined>> {
    const states = new Map(blocks.map(({ cid }) => [cid, this.#takeAnswer(cid, options)]))
    const unknown = blocks.filter(({ cid }) => states.get(cid) === undefined)
    const found = await this.#lookUp(unknown, options)
    for (const [i, { cid }] of unknown.entries()) states.set(cid, found[i])
    return states
  }

  #takeAnswer(cid: CidText, { readsAll }: LookupOptions): number | undefined {
    const answer = this.#answers.get(cid)
    this.#answers.delete(cid)
    if (readsAll || answer?.generation !== this.#deps.verified.generation) return undefined
    return !answer.outdated.aborted && this.#deps.clock.monotonic() < answer.until ? answer.state : undefined
  }

  async #lookUp(blocks: readonly BlockRef[], { readsAll, ...options }: LookupOptions): Promise<Uint8Array> {
    const { ipfs, verified } = this.#deps
    const states = new Uint8Array(blocks.length)
    if (blocks.length === 0) return states
    const onIntact = verified.begin('upload')
    const cids = blocks.map(({ cid }) => cid)
    // Without an index, asking for the sizes would read each block twice.
    const sizes = ipfs.indexesBlocks() ? await ipfs.blockSizes(cids, options) : undefined
    await inParallel([...blocks.entries()], READ_CONCURRENCY, async ([i, block]) => {
      const size = sizes?.[i]
      if (size === block.size && !readsAll && verified.has(block.cid)) return
      const data = sizes === undefined || size === block.size ? await storedBlock(ipfs, block.cid, options) : undefined
      if (data !== undefined) onIntact(block.cid)
      else if (size !== undefined) verified.clear()
      if (data?.length !== block.size) states[i] = size === undefined ? BLOCK_STATE.missing : BLOCK_STATE.corrupt
    })
    return states
  }
}
