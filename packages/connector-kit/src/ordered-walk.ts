import type { BlockRun, ReadAhead, ReadAheadBuffer } from '@cluster/interface'
import { borrowBuffers, releaseBuffer } from '@cluster/runtime/buffers'
import { decodeCid, isIdentity } from '@cluster/runtime/forms'
import type { CID } from 'multiformats/cid'
import { INLINE_DEPTH_MAX } from './links.ts'

/** The size of a default chunk. It is the smallest run, and the least that a single read in flight counts as. */
const CHUNK_BYTES = 256 << 10
const RUN_BLOCKS_MAX = 1_024
const RUNS_PER_WINDOW = 4
const HELD_BYTES_MAX = 6 << 20
/** The rest is for blocks that were near until the links of an earlier block became known. */
const WINDOW_SHARE = 2 / 3
/** Without `readAhead`, the number of blocks that are read at a time, and that are held at most. */
const PLAIN = { reads: 8, held: 64 }
/** A getter with `prefetch` is told of the rest of this many blocks. */
const PREFETCHED = 16
/** The approximate memory of a link. */
const LINK_BYTES = 300

/** Where the blocks of a walk come from. */
export interface BlockGetter {
  /** Returns a block. It is also asked for identity CIDs, whose block is their digest. */
  (cid: CID): Promise<Uint8Array>
  /** With this, a walk reads runs of blocks, and calls the getter only for those that a run lacks. */
  readonly readAhead?: ReadAhead<CID> | undefined
  /** The walk frees the blocks of its runs, so a value's bytes last only until the next value is asked for. */
  readonly releasesRuns?: boolean | undefined
  /** Called for each block when its turn comes, which may be long after its read. Throws to refuse it. */
  readonly check?: ((cid: CID) => void) | undefined
  /** Without `readAhead`, lowers the number of blocks that a walk reads at a time. It is asked at each block. */
  readonly concurrency?: (() => number) | undefined
  /** With this, the getter does the reading ahead: a walk only names the stored blocks that it will ask for next. */
  readonly prefetch?: ((cids: readonly CID[]) => void) | undefined
}

interface Linked {
  readonly cid: CID
}

interface Opened<Link, Value> {
  readonly value: Value
  readonly links: readonly Link[]
}

export interface OrderedWalk<Link extends Linked, Value> {
  readonly root: Link
  /** The root's block, if the caller has it. */
  readonly bytes?: Uint8Array
  /**
   * Decodes a block into the value to yield and the links to follow. It is called ahead of the block's turn, at which its
   * error is thrown. If it is called again for a link, only the first links count. It returns a promise only if it
   * has to read other blocks.
   */
  open(link: Link, bytes: Uint8Array): Opened<Link, Value> | Promise<Opened<Link, Value>>
  /** Asked until a link's turn, so it can depend on the values before. It must also hold for the links below. */
  isSkipped?(link: Link): boolean
  /** Returns the value to yield for a block that cannot be read. By default, the walk throws. */
  onError?(link: Link, err: unknown): Value
}

interface Read {
  readonly bytes: number
  readonly request: { readonly bytesMax: number; isNeeded: boolean }
  readonly ended: PromiseWithResolvers<void>
  /** The last plan that has counted this read. */
  plan: number
}

/** A link on the frontier, with its block once that has been read. */
class Entry<Link extends Linked, Value> {
  next: Entry<Link, Value> | undefined
  /** The number of identity CIDs that this one is nested in, including itself. */
  readonly inlineDepth: number
  /** How the block is read. After a single read has failed ahead of its turn, it is read again in its turn. */
  route: 'run' | 'single' | 'inTurn'
  read: Read | undefined
  data: Uint8Array | undefined
  /** Keeps `data`, whose buffer its neighbors may share. */
  loan: Disposable | undefined
  outcome: { readonly value: Value } | { readonly err: unknown; readonly isUnread?: true } | undefined
  hasLinksListed = false
  /** The memory that the block and its links count as. */
  bytes = 0
  plan = 0
  /** The CID is a string until it is near: an object takes ten times the memory, and keeps the parent block alive. */
  readonly #link: Omit<Link, 'cid'> & { cid: CID | string }

  constructor(link: Link, parentDepth: number, canPull: boolean) {
    this.inlineDepth = isIdentity(link.cid) ? parentDepth + 1 : 0
    this.route = canPull && this.inlineDepth === 0 ? 'run' : 'single'
    this.#link = { ...link, cid: Buffer.from(link.cid.bytes).toString('latin1') }
  }

  get link(): Link {
    const link = this.#link
    if (typeof link.cid === 'string') link.cid = decodeCid(new Uint8Array(Buffer.from(link.cid, 'latin1')))
    return link as Link
  }

  get isUnread(): boolean {
    return this.data === undefined && this.read === undefined && this.outcome === undefined
  }
}

/**
 * Yields a value for each block of a DAG in depth-first order, and reads ahead across all its levels, so that neither
 * small blocks nor small directories cost a round trip each. No part is recursive, so a DAG may have any depth.
 */
export function walkInOrder<Link extends Linked, Value>(
  get: BlockGetter,
  walk: OrderedWalk<Link, Value>,
): AsyncGenerator<Value> {
  return new Frontier(get, walk).values()
}

/**
 * The links that are known and not yet yielded, in depth-first order. The **window** is their beginning, as far as the
 * blocks that have arrived and the limits of the reads in flight fit into a number of bytes. All of it is being read.
 */
class Frontier<Link extends Linked, Value> implements ReadAheadBuffer {
  /** The blocks that have arrived, and the limits of the reads in flight. */
  bytes = 0
  readonly #get: BlockGetter
  readonly #walk: OrderedWalk<Link, Value>
  readonly #arrived = new Set<Entry<Link, Value>>()
  #head: Entry<Link, Value> | undefined
  /** After a release, the walk may hold only as much as it has yielded since, because its consumer is slow. */
  #credit = HELD_BYTES_MAX
  /** The bytes that are yielded before the next plan. */
  #untilPlan = 0
  #plans = 0
  /** As many blocks as the last run suggests will fit. The source enforces the limit, so this only saves requests. */
  #runLength = RUN_BLOCKS_MAX
  #singleBytes = CHUNK_BYTES
  /** The number of single reads in flight. */
  #singles = 0

  constructor(get: BlockGetter, walk: OrderedWalk<Link, Value>) {
    this.#get = get
    this.#walk = walk
    this.#head = new Entry(walk.root, 0, get.readAhead !== undefined)
    if (walk.bytes !== undefined) this.#arrive(this.#head, walk.bytes)
  }

  async *values(): AsyncGenerator<Value> {
    try {
      for (let entry = this.#head; entry !== undefined; entry = this.#head) {
        if (this.#walk.isSkipped?.(entry.link)) this.#pass(entry)
        else if (entry.outcome !== undefined) {
          const value = this.#valueOf(entry.link, entry.outcome)
          using _ = entry.loan
          entry.loan = undefined
          this.#pass(entry)
          if (this.#untilPlan <= 0) this.#plan()
          yield value
        } else if (entry.read === undefined) this.#plan()
        else {
          entry.read.request.isNeeded = true
          await entry.read.ended.promise
        }
      }
    } finally {
      this.#head = undefined
      this.release()
    }
  }

  release(): void {
    if (this.#head?.read?.request.isNeeded) return
    for (const entry of this.#arrived) this.#drop(entry)
    this.#credit = 0
  }

  #valueOf(link: Link, outcome: NonNullable<Entry<Link, Value>['outcome']>): Value {
    this.#get.check?.(link.cid)
    if ('value' in outcome) return outcome.value
    if (outcome.isUnread && this.#walk.onError) return this.#walk.onError(link, outcome.err)
    throw outcome.err
  }

  #pass(entry: Entry<Link, Value>): void {
    this.#head = entry.next
    this.#credit = Math.min(this.#credit + entry.bytes, HELD_BYTES_MAX)
    this.#untilPlan -= entry.bytes
    this.#drop(entry)
    entry.read = entry.next = undefined
  }

  #drop(entry: Entry<Link, Value>): void {
    this.#arrived.delete(entry)
    this.bytes -= entry.bytes
    entry.bytes = 0
    entry.loan?.[Symbol.dispose]()
    entry.data = entry.loan = entry.outcome = undefined
  }

  #arrive(entry: Entry<Link, Value>, data: Uint8Array): void {
    entry.data = data
    if (this.#get.releasesRuns) entry.loan = borrowBuffers([data])
    entry.bytes = this.#get.readAhead === undefined ? CHUNK_BYTES : data.length + LINK_BYTES
    this.bytes += entry.bytes
    this.#arrived.add(entry)
  }

  #open(entry: Entry<Link, Value>, data: Uint8Array): void {
    try {
      const opened = this.#walk.open(entry.link, data)
      if (opened instanceof Promise) void this.#expandLater(entry, data, opened)
      else this.#expand(entry, opened)
    } catch (err) {
      entry.outcome = { err }
    }
  }

  /** Meanwhile the block counts as being read. */
  async #expandLater(entry: Entry<Link, Value>, data: Uint8Array, opening: Promise<Opened<Link, Value>>) {
    using _ = borrowBuffers([data])
    const read: Read = { bytes: 0, request: { bytesMax: 0, isNeeded: false }, ended: Promise.withResolvers(), plan: 0 }
    entry.read = read
    const [result] = await Promise.allSettled([opening])
    read.ended.resolve()
    // The link has been skipped meanwhile.
    if (entry.read !== read) return
    entry.read = undefined
    if (result.status === 'fulfilled') this.#expand(entry, result.value)
    else entry.outcome = { err: result.reason, isUnread: true }
    // The block has been dropped meanwhile, and is read again. Its links stay, since `open` may list them only once.
    if (entry.data === undefined && entry.hasLinksListed) this.#drop(entry)
  }

  /** Puts the links of a block right after it. */
  #expand(entry: Entry<Link, Value>, { value, links }: Opened<Link, Value>): void {
    const canPull = this.#get.readAhead !== undefined
    const below = entry.hasLinksListed
      ? []
      : links.map((link) => new Entry<Link, Value>(link, entry.inlineDepth, canPull))
    if (below.some(({ inlineDepth }) => inlineDepth > INLINE_DEPTH_MAX)) {
      entry.outcome = { err: new Error(`inline blocks are nested more than ${INLINE_DEPTH_MAX} levels deep`) }
      return
    }
    for (const child of below.reverse()) [child.next, entry.next] = [entry.next, child]
    entry.hasLinksListed = true
    entry.outcome = { value }
    const linkBytes = canPull ? links.length * LINK_BYTES : 0
    entry.bytes += linkBytes
    this.bytes += linkBytes
  }

  #limits(): { readonly held: number; readonly window: number } {
    const { readAhead, prefetch, concurrency } = this.#get
    if (readAhead !== undefined) {
      const held = Math.min(this.#credit, readAhead.allow(this))
      return { held, window: held * WINDOW_SHARE }
    }
    const reads = prefetch === undefined ? Math.min(PLAIN.reads, concurrency?.() ?? PLAIN.reads) : 0
    // The consumer has one more block.
    return { held: PLAIN.held * CHUNK_BYTES, window: (reads - 1) * CHUNK_BYTES }
  }

  /** Starts the reads that the window lacks. The first link is read whatever the limits are. */
  #plan(): void {
    if (this.#head === undefined) return
    const { held, window } = this.#limits()
    const runBytes = Math.max(CHUNK_BYTES, Math.floor(window / RUNS_PER_WINDOW))
    const bytesOf = ([first]: readonly Entry<Link, Value>[]) => (first?.route === 'run' ? runBytes : this.#singleBytes)
    const reads = this.#missingReads(window, bytesOf)
    const wanted = reads.reduce((sum, entries) => sum + bytesOf(entries), 0)
    // Blocks far ahead must not take the room of a large file that comes before them.
    for (const entry of wanted > 0 ? this.#arrived : []) {
      if (this.bytes + wanted <= held) break
      if (entry.plan !== this.#plans) this.#drop(entry)
    }
    for (const entries of reads)
      if (entries[0] === this.#head || this.bytes + bytesOf(entries) <= held) void this.#read(entries, bytesOf(entries))
    this.#untilPlan = this.#get.readAhead === undefined ? 0 : runBytes
    if (this.#get.readAhead === undefined) this.#get.prefetch?.(this.#upcoming())
  }

  /** Goes through the window, opens its new blocks, and groups the links that are not being read. */
  #missingReads(window: number, bytesOf: (read: readonly Entry<Link, Value>[]) => number): Entry<Link, Value>[][] {
    const plan = ++this.#plans
    const reads: Entry<Link, Value>[][] = []
    let run: Entry<Link, Value>[] = []
    for (let entry = this.#head, used = 0; entry !== undefined; entry = entry.next) {
      const { route, isUnread } = entry
      const hasRoom = run.length > 0 && run.length < this.#runLength
      const extendsRun = isUnread && route === 'run' && hasRoom
      // The last run counts in full, so it is filled up, also from the directories that follow.
      if (used >= window && entry !== this.#head && !(isUnread ? extendsRun : hasRoom)) break
      entry.plan = plan
      if (!isUnread) used += this.#enterWindow(entry)
      else if (this.#isPostponed(entry)) used += LINK_BYTES
      else if (extendsRun) run.push(entry)
      else {
        const entries = [entry]
        if (route === 'run') run = entries
        reads.push(entries)
        used += bytesOf(entries)
      }
    }
    return reads
  }

  /** Opens a block that has arrived. Returns the bytes that it adds to the window, in which each read counts once. */
  #enterWindow(entry: Entry<Link, Value>): number {
    const { data, read } = entry
    if (read === undefined) {
      if (data !== undefined && entry.outcome === undefined) this.#open(entry, data)
      return entry.bytes
    }
    const bytes = read.plan === this.#plans ? 0 : read.bytes
    read.plan = this.#plans
    return bytes
  }

  #isPostponed(entry: Entry<Link, Value>): boolean {
    return (entry.route === 'inTurn' && entry !== this.#head) || this.#walk.isSkipped?.(entry.link) === true
  }

  #upcoming(): CID[] {
    const cids: CID[] = []
    for (let entry = this.#head, left = PREFETCHED; entry !== undefined && left-- > 0; entry = entry.next)
      if (entry.inlineDepth === 0 && !entry.read && !entry.data && !this.#isPostponed(entry)) cids.push(entry.link.cid)
    return cids
  }

  async #read(entries: readonly Entry<Link, Value>[], bytes: number): Promise<void> {
    const request = { bytesMax: bytes, isNeeded: false }
    const read: Read = { bytes, request, ended: Promise.withResolvers(), plan: this.#plans }
    for (const entry of entries) entry.read = read
    this.bytes += bytes
    const isRun = entries[0]?.route === 'run'
    if (!isRun) this.#singles++
    const run = await (isRun ? this.#pull(entries, read) : this.#getSingly(entries, read))
    if (!isRun) this.#singles--
    this.bytes -= bytes
    for (const [i, entry] of entries.entries()) {
      // The link has been skipped meanwhile.
      if (entry.read !== read || this.#head === undefined) continue
      entry.read = undefined
      const data = run[i]
      if (data !== undefined) this.#arrive(entry, data)
      else if (entry.route === 'run' && (i < run.length || run.length === 0)) entry.route = 'single'
    }
    if (isRun && this.#get.releasesRuns) run.filter((data) => data !== undefined).forEach(releaseBuffer)
    try {
      // A plan goes through the whole window, which is too much for each single block.
      if (isRun || this.#singles === 0) this.#plan()
      read.ended.resolve()
    } catch (err) {
      // Only the getter's callbacks can throw. If nobody waits for this read, they do so again in the next plan.
      if (request.isNeeded) read.ended.reject(err)
    }
  }

  async #pull(entries: readonly Entry<Link, Value>[], { request }: Read): Promise<BlockRun> {
    const cids = entries.map(({ link }) => link.cid)
    // If the cause lasts, the single reads that follow report it.
    const run = (await this.#get.readAhead?.pull(cids, request).catch(() => undefined)) ?? []
    const bytes = run.reduce((sum, data) => sum + (data?.length ?? 0), 0)
    const fitting = Math.floor((run.length * request.bytesMax) / Math.max(bytes, 1))
    // A source may have a lower limit, such as that of a link which is still speeding up.
    const most = run.length < cids.length ? 2 * run.length : RUN_BLOCKS_MAX
    if (run.length > 0) this.#runLength = Math.max(1, Math.min(fitting, most, RUN_BLOCKS_MAX))
    return run
  }

  async #getSingly([entry]: readonly Entry<Link, Value>[], { request }: Read): Promise<BlockRun> {
    if (entry === undefined) return []
    try {
      const data = await this.#get(entry.link.cid)
      if (this.#get.readAhead !== undefined) this.#singleBytes = Math.max(this.#singleBytes, data.length)
      return [data]
    } catch (err) {
      if (request.isNeeded || entry.route === 'inTurn') entry.outcome = { err, isUnread: true }
      entry.route = 'inTurn'
      return []
    }
  }
}
