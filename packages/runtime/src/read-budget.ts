import { type BlockReader, type CidText, type Clock, ClusterError } from '@cluster/interface'

/** The size of a default chunk. A download has the highest priority until it has read this much. */
const CHUNK_BYTES = 256 << 10
/** Small downloads may use this much even if long ones have used up the budget. */
const SMALL_RESERVE_BYTES = 64 << 20
/** The approximate memory of a small download besides its blocks. */
const SMALL_OVERHEAD_BYTES = 32 << 10
/** The same for a long one: mostly the links that it has yet to follow. */
const LONG_OVERHEAD_BYTES = 256 << 10
const AHEAD_BYTES_MAX = 32 << 20
/** A block that was read ahead waits while the walk is below an earlier sibling. A download keeps this many. */
const AHEAD_BLOCKS_MAX = 64
/** A download that has waited this long for its client gives up its read-ahead if another needs the room. */
const IDLE_MS = 2_000
/** Such a download then reads this many blocks one at a time, so that few blocks are fetched twice. */
const SLOW_BLOCKS = 64

/** The order in which waiting reads start, the lowest first. */
export const Priority = { small: 0, needed: 1, ahead: 2 } as const

/** A request for a block. Its priority can change while the read waits. */
export interface Demand {
  readonly signal?: AbortSignal | undefined
  readonly priority?: number
}

type Read = (cid: CidText, demand: Demand) => Promise<Uint8Array>

interface DownloadOptions {
  /** Must abort when the download ends, which returns its bytes to the budget. */
  readonly signal: AbortSignal
  /**
   * The download fails with BUSY if all downloads together would hold more than this. Without it, only its read-ahead
   * counts, so that downloads that are never refused cannot shut out the others.
   */
  readonly budgetBytes?: number
}

/** What all downloads hold. */
interface Usage {
  small: number
  long: number
  ahead: number
  downloads: number
  readonly readingAhead: Set<Download>
}

/**
 * Counts the bytes that downloads fetch or keep for their clients. A download is small until it calls `reserve`. From
 * then on it is long, and never refused. It reads ahead only into spare room.
 */
export class ReadBudget {
  readonly #clock: Clock
  readonly #usage: Usage = { small: 0, long: 0, ahead: 0, downloads: 0, readingAhead: new Set() }

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Returns the reader of one download, which asks for one block at a time. Throws BUSY, as does the reader. */
  open(read: Read, options: DownloadOptions): BlockReader {
    const download = new Download(this.#usage, this.#clock, read, options)
    const prefetch = (cids: readonly CidText[]) => download.prefetch(cids)
    const reserve = (copies: number) => download.reserve(copies)
    return Object.assign((cid: CidText) => download.get(cid), { prefetch, reserve })
  }
}

interface Prefetch {
  readonly demand: Demand & { priority: number }
  readonly data: Promise<Uint8Array>
  bytes: number
  state: 'pending' | 'arrived' | 'failed'
}

class Download {
  readonly #usage: Usage
  readonly #clock: Clock
  readonly #read: Read
  readonly #signal: AbortSignal
  readonly #budgetBytes: number
  /** Oldest first. */
  readonly #ahead = new Map<CidText, Prefetch>()
  #kind: 'small' | 'long' = 'small'
  /** The download's share of the budget, for the block that it is fetching or sending. */
  #heldBytes = 0
  #readBytes = 0
  /** The expected size of a block: the largest so far, and at least that of a default chunk. */
  #blockBytes = CHUNK_BYTES
  #copies = 1
  #idleSince = Number.POSITIVE_INFINITY
  #slowBlocks = 0

  constructor(usage: Usage, clock: Clock, read: Read, { signal, budgetBytes }: DownloadOptions) {
    this.#usage = usage
    this.#clock = clock
    this.#read = read
    this.#signal = signal
    this.#budgetBytes = budgetBytes ?? Number.POSITIVE_INFINITY
    signal.throwIfAborted()
    this.#hold('small', SMALL_OVERHEAD_BYTES)
    usage.downloads++
    signal.addEventListener('abort', () => this.#end(), { once: true })
  }

  async get(cid: CidText): Promise<Uint8Array> {
    const signal = this.#signal
    const priority = this.#readBytes < CHUNK_BYTES ? Priority.small : Priority.needed
    const ahead = this.#remove(cid)
    if (ahead !== undefined) ahead.demand.priority = priority
    this.#idleSince = Number.POSITIVE_INFINITY
    const data = await (ahead && ahead.state !== 'failed' ? ahead.data : this.#read(cid, { signal, priority }))
    signal.throwIfAborted()
    this.#idleSince = this.#clock.monotonic()
    this.#slowBlocks--
    this.#readBytes += data.length
    this.#blockBytes = Math.max(this.#blockBytes, data.length)
    if (this.#kind === 'long') this.reserve(this.#copies)
    // A small range can span two blocks.
    else this.#hold('small', SMALL_OVERHEAD_BYTES + Math.min(this.#readBytes, 2 * this.#blockBytes))
    return data
  }

  reserve(copies: number): void {
    this.#signal.throwIfAborted()
    this.#copies = copies
    this.#hold('long', LONG_OVERHEAD_BYTES + copies * this.#blockBytes)
  }

  prefetch(cids: readonly CidText[]): void {
    if (this.#signal.aborted || this.#slowBlocks > 0) return
    // Reads that start together share a request, so wait until half of the read-ahead has been used.
    const started = cids.findIndex((cid) => !this.#ahead.has(cid))
    if (started > cids.length / 2) return
    for (const cid of cids) {
      if (this.#ahead.has(cid)) continue
      if (!this.#makeRoom()) return
      const demand = { signal: this.#signal, priority: Priority.ahead }
      const entry: Prefetch = { demand, data: this.#read(cid, demand), bytes: this.#blockBytes, state: 'pending' }
      const settle = (state: Prefetch['state'], bytes: number) => {
        if (this.#ahead.get(cid) === entry) this.#usage.ahead += bytes - entry.bytes
        Object.assign(entry, { state, bytes })
      }
      entry.data.then(
        ({ length }) => settle('arrived', length),
        () => settle('failed', 0),
      )
      this.#ahead.set(cid, entry)
      this.#usage.ahead += entry.bytes
      this.#usage.readingAhead.add(this)
    }
  }

  /** Changes the download's share. Throws BUSY, unless it has already been admitted as a long download. */
  #hold(kind: 'small' | 'long', wanted: number): void {
    const bytes = Number.isFinite(this.#budgetBytes) ? wanted : 0
    const usage = this.#usage
    const more = bytes - this.#heldBytes
    const isExempt = kind === 'small' ? usage.small + more <= SMALL_RESERVE_BYTES : usage.long === 0
    if (this.#kind === 'small' && !isExempt && usage.small + usage.long + more > this.#budgetBytes)
      throw new ClusterError('BUSY', { queue: 'download', limit: usage.downloads })
    usage[this.#kind] -= this.#heldBytes
    usage[kind] += bytes
    this.#kind = kind
    this.#heldBytes = bytes
  }

  /** Whether another block can be read ahead, if need be in the place of blocks that wait for slow clients. */
  #makeRoom(): boolean {
    const usage = this.#usage
    if (this.#ahead.size >= AHEAD_BLOCKS_MAX && !this.#dropOldest()) return false
    const spare = Math.min(AHEAD_BYTES_MAX, this.#budgetBytes - usage.small - usage.long) - this.#blockBytes
    if (spare < 0) return false
    for (const other of usage.readingAhead) {
      if (usage.ahead <= spare) break
      if (this.#clock.monotonic() - other.#idleSince < IDLE_MS) continue
      while (other.#dropOldest()) other.#slowBlocks = SLOW_BLOCKS
    }
    return usage.ahead <= spare
  }

  /** Drops no block that is still being fetched, since that would free nothing. */
  #dropOldest(): boolean {
    const [oldest] = this.#ahead
    if (oldest === undefined || oldest[1].state === 'pending') return false
    this.#remove(oldest[0])
    return true
  }

  #remove(cid: CidText): Prefetch | undefined {
    const entry = this.#ahead.get(cid)
    if (entry === undefined) return undefined
    this.#ahead.delete(cid)
    this.#usage.ahead -= entry.bytes
    if (this.#ahead.size === 0) this.#usage.readingAhead.delete(this)
    return entry
  }

  #end(): void {
    for (const cid of this.#ahead.keys()) this.#remove(cid)
    this.#usage[this.#kind] -= this.#heldBytes
    this.#usage.downloads--
  }
}
