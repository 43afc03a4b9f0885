import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'

/** Number of blocks that are read at a time. */
const READ_AHEAD = 8
/** A getter with `prefetch` bounds its own memory, and is told of more blocks, so that it can fetch them in runs. */
const PREFETCH_AHEAD = 16
/** A block that was read ahead waits while the walk is below an earlier sibling. At most this many are kept. */
const WAITING_MAX = 64
/** Each level of nested identity CIDs decodes the same bytes again. */
const INLINE_DEPTH_MAX = 32

export interface DagBlock {
  readonly cid: CID
  readonly bytes: Uint8Array
}
/** Returns a block. It is also asked for identity CIDs, whose block is their digest. */
export interface GetBlock {
  (cid: CID): Promise<Uint8Array>
  /** Lowers the number of blocks that a walk reads at a time, to save memory. It is asked at each block. */
  readonly concurrency?: (() => number) | undefined
  /** With this, the getter does the reading ahead: a walk only names the stored blocks that it will ask for next. */
  readonly prefetch?: ((cids: readonly CID[]) => void) | undefined
}

/**
 * A link on the stack. Its CID is a string until its turn is near: a CID object takes ten times the memory, and is a view
 * of the parent block, which would stay in memory too.
 */
class Pending<T extends { readonly cid: CID }> {
  /** The number of identity CIDs that this one is nested in, including itself. */
  readonly inlineDepth: number
  readonly #link: Omit<T, 'cid'> & { cid: CID | string }

  constructor(link: T, inlineDepth: number) {
    this.inlineDepth = inlineDepth
    this.#link = { ...link, cid: Buffer.from(link.cid.bytes).toString('latin1') }
  }

  get link(): T {
    const link = this.#link
    if (typeof link.cid === 'string') link.cid = CID.decode(new Uint8Array(Buffer.from(link.cid, 'latin1')))
    return link as T
  }
}

/**
 * Reads a DAG in depth-first order. It uses an explicit stack, since a log or a Git history is as deep as it is long.
 * The consumer calls `descend` for each block whose links it wants to follow.
 */
export class DepthFirstWalk<T extends { readonly cid: CID }> implements AsyncIterable<T & DagBlock> {
  readonly #get: GetBlock
  readonly #root: T & DagBlock
  readonly #isSkipped: (cid: CID) => boolean
  readonly #stack: Pending<T>[] = []
  /** The reads that have started, oldest first. */
  readonly #reads = new Map<Pending<T>, Promise<Uint8Array>>()
  #inlineDepth = 0

  /** `isSkipped` is asked when a link's turn comes, so it can depend on the blocks before. */
  constructor(get: GetBlock, root: T & DagBlock, isSkipped: (cid: CID) => boolean = () => false) {
    this.#get = get
    this.#root = root
    this.#isSkipped = isSkipped
  }

  /** Makes these links of the current block the next ones to visit. */
  descend(links: readonly T[]): void {
    for (const link of links.toReversed()) {
      const inlineDepth = link.cid.multihash.code === identity.code ? this.#inlineDepth + 1 : 0
      if (inlineDepth > INLINE_DEPTH_MAX)
        throw new Error(`inline blocks are nested more than ${INLINE_DEPTH_MAX} levels deep`)
      this.#stack.push(new Pending(link, inlineDepth))
    }
  }

  [Symbol.asyncIterator](): AsyncGenerator<T & DagBlock> {
    return this.blocks((_, err) => {
      throw err
    })
  }

  /** Yields the result of `onError` in place of a block that cannot be read. */
  async *blocks<Failed extends { readonly why: string }>(
    onError: (link: T, err: unknown) => Failed,
  ): AsyncGenerator<(T & DagBlock) | Failed> {
    yield this.#root
    for (let next = this.#stack.pop(); next !== undefined; next = this.#stack.pop()) {
      const read = this.#isSkipped(next.link.cid) ? undefined : this.#read(next)
      this.#reads.delete(next)
      if (read === undefined) continue
      await this.#readAhead()
      this.#inlineDepth = next.inlineDepth
      let block: (T & DagBlock) | Failed
      try {
        block = { ...next.link, bytes: await read }
      } catch (err) {
        block = onError(next.link, err)
      }
      yield block
    }
  }

  #read(pending: Pending<T>): Promise<Uint8Array> {
    const read = this.#reads.get(pending) ?? this.#get(pending.link.cid)
    // The error is thrown when the block's turn comes. Until then it must not count as an unhandled rejection.
    read.catch(() => {})
    this.#reads.set(pending, read)
    return read
  }

  async #readAhead(): Promise<void> {
    const most = this.#get.prefetch === undefined ? READ_AHEAD : PREFETCH_AHEAD
    const ahead = Math.min(most, this.#get.concurrency?.() ?? most) - 1
    const next = (ahead < 1 ? [] : this.#stack.slice(-ahead).reverse()).filter(({ link }) => !this.#isSkipped(link.cid))
    if (this.#get.prefetch !== undefined)
      return this.#get.prefetch(next.filter(({ inlineDepth }) => inlineDepth === 0).map(({ link }) => link.cid))
    for (const pending of next) void this.#read(pending)
    for (const [pending, read] of this.#reads) {
      if (this.#reads.size <= WAITING_MAX) break
      this.#reads.delete(pending)
      // Waiting bounds the reads in progress too. The block is read again when its turn comes.
      await read.catch(() => {})
    }
  }
}
