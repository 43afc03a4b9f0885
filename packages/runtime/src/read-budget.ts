import {
  type BlockReader,
  type BlockRun,
  type CidText,
  type Clock,
  ClusterError,
  type PullRequest,
  type ReadAhead,
  type ReadAheadBuffer,
} from '@cluster/interface'

/** The size of a default chunk. A download has the highest priority until it has read this much. */
const CHUNK_BYTES = 256 << 10
/** Small downloads may use this much even if long ones have used up the budget. */
const SMALL_RESERVE_BYTES = 64 << 20
/** The approximate memory of a small download besides its blocks. */
const SMALL_OVERHEAD_BYTES = 32 << 10
/** The same for a long one: mostly the links that it has yet to follow. */
const LONG_OVERHEAD_BYTES = 256 << 10
const AHEAD_BYTES_MAX = 32 << 20
/** The downloads that read ahead get equal shares, but no smaller ones than this. */
const AHEAD_SHARE_MIN = 2 << 20
/** A download that has made no progress for this long gives up its read-ahead if another needs the room. */
const IDLE_MS = 2_000

/** The order in which waiting reads start, the lowest first. */
export const Priority = { small: 0, needed: 1, ahead: 2 } as const

/** A request for a block. Its priority can change while the read waits. */
export interface Demand {
  readonly signal?: AbortSignal | undefined
  readonly priority?: number
}

type Read = (cid: CidText, demand: Demand) => Promise<Uint8Array>

interface DownloadOptions {
  /** Reads a run of blocks. Without it, they are read ahead one by one. */
  readonly pull?: ((cids: readonly CidText[], bytesMax: number, demand: Demand) => Promise<BlockRun>) | undefined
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
  downloads: number
  /** With the monotonic time at which each last asked for room. */
  readonly buffers: Map<ReadAheadBuffer, number>
}

/**
 * Counts the bytes that downloads fetch or keep for their clients. A download is small until it calls `reserve`. From
 * then on it is long, and never refused. It reads ahead only into spare room.
 */
export class ReadBudget {
  readonly #clock: Clock
  readonly #usage: Usage = { small: 0, long: 0, downloads: 0, buffers: new Map() }

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Returns the reader of one download. Throws BUSY, as does the reader. */
  open(read: Read, options: DownloadOptions): BlockReader & { readonly readAhead: ReadAhead } {
    const download = new Download(this.#usage, this.#clock, read, options)
    const readAhead: ReadAhead = {
      pull: (...args) => download.pull(...args),
      allow: (buffer) => download.allow(buffer),
    }
    const reserve = (copies: number) => download.reserve(copies)
    return Object.assign((cid: CidText) => download.get(cid), { readAhead, reserve })
  }
}

class Download {
  readonly #usage: Usage
  readonly #clock: Clock
  readonly #read: Read
  readonly #pull: DownloadOptions['pull']
  readonly #signal: AbortSignal
  readonly #budgetBytes: number
  readonly #buffers = new Set<ReadAheadBuffer>()
  #kind: 'small' | 'long' = 'small'
  /** The download's share of the budget, for the block that it is fetching or sending. */
  #heldBytes = 0
  #readBytes = 0
  /** The largest block so far, and at least the size of a default chunk. */
  #blockBytes = CHUNK_BYTES
  #copies = 1

  constructor(usage: Usage, clock: Clock, read: Read, { signal, budgetBytes, pull }: DownloadOptions) {
    this.#usage = usage
    this.#clock = clock
    this.#read = read
    this.#pull = pull
    this.#signal = signal
    this.#budgetBytes = budgetBytes ?? Number.POSITIVE_INFINITY
    signal.throwIfAborted()
    this.#hold('small', SMALL_OVERHEAD_BYTES)
    usage.downloads++
    signal.addEventListener('abort', () => this.#end(), { once: true })
  }

  async get(cid: CidText): Promise<Uint8Array> {
    const data = await this.#read(cid, { signal: this.#signal, priority: this.#urgency })
    this.#count([data])
    return data
  }

  async pull(cids: readonly CidText[], request: PullRequest): Promise<BlockRun> {
    if (this.#pull === undefined) return []
    const urgency = this.#urgency
    const run = await this.#pull(cids, request.bytesMax, {
      signal: this.#signal,
      get priority() {
        return request.isNeeded ? urgency : Priority.ahead
      },
    })
    this.#count(run)
    return run
  }

  reserve(copies: number): void {
    this.#signal.throwIfAborted()
    this.#copies = copies
    this.#hold('long', LONG_OVERHEAD_BYTES + copies * this.#blockBytes)
  }

  /** Makes room at the cost of blocks that wait for slow clients. */
  allow(buffer: ReadAheadBuffer): number {
    if (this.#signal.aborted) return 0
    const { buffers, small, long } = this.#usage
    const now = this.#clock.monotonic()
    const total = Math.min(AHEAD_BYTES_MAX, this.#budgetBytes - small - long)
    buffers.delete(buffer)
    let taken = buffers.keys().reduce((sum, { bytes }) => sum + bytes, 0)
    for (const [other, askedAt] of buffers) {
      if (now - askedAt < IDLE_MS) continue
      const { bytes } = other
      if (taken > total / 2) other.release()
      taken -= bytes - other.bytes
      if (other.bytes === 0) buffers.delete(other)
    }
    // A small download never uses its share, and one is left for a download that starts.
    const sharing = 2 + buffers.keys().reduce((count, { bytes }) => count + Number(bytes > AHEAD_SHARE_MIN), 0)
    buffers.set(buffer, now)
    this.#buffers.add(buffer)
    return Math.max(0, Math.min(total - taken, Math.max(AHEAD_SHARE_MIN, total / sharing)))
  }

  get #urgency(): number {
    return this.#readBytes < CHUNK_BYTES ? Priority.small : Priority.needed
  }

  #count(blocks: BlockRun): void {
    this.#signal.throwIfAborted()
    for (const data of blocks) {
      this.#readBytes += data?.length ?? 0
      this.#blockBytes = Math.max(this.#blockBytes, data?.length ?? 0)
    }
    if (this.#kind === 'long') this.reserve(this.#copies)
    // A small range can span two blocks.
    else this.#hold('small', SMALL_OVERHEAD_BYTES + Math.min(this.#readBytes, 2 * this.#blockBytes))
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

  #end(): void {
    for (const buffer of this.#buffers) this.#usage.buffers.delete(buffer)
    this.#usage[this.#kind] -= this.#heldBytes
    this.#usage.downloads--
  }
}
