import type { CidText, Clock, Logger, Timer } from '@cluster/interface'
import { yieldToEventLoop } from '@cluster/runtime'

export interface WriteBufferOptions<V> {
  readonly clock: Clock
  readonly logger: Logger
  /** Maximum time that a value is buffered. */
  readonly waitMs: number
  /** Maximum number of buffered values. */
  readonly max: number
  /** Writes the values, possibly none, in one batch. Calls never overlap. */
  readonly write: (values: ReadonlyMap<CidText, V>) => Promise<void>
}

const RESOLVED = Promise.resolve()

/**
 * Buffers writes to a LevelDB, keyed by CID. For a small pin, handing a write to LevelDB's thread takes longer than all
 * the rest of the work, so values are written in batches. The last value for a CID wins.
 */
export class WriteBuffer<V> {
  readonly #options: WriteBufferOptions<V>
  #waiting = new Map<CidText, V>()
  #writing = new Map<CidText, V>()
  /** The write in progress. Never rejects. */
  #current: Promise<unknown> = Promise.resolve()
  /** The next write, once it has been requested. */
  #next: Promise<void> | undefined
  #timer: Timer | undefined
  #hasFailed = false

  constructor(options: WriteBufferOptions<V>) {
    this.#options = options
  }

  get isEmpty(): boolean {
    return this.#waiting.size + this.#writing.size === 0
  }

  /** Whether the CID has a buffered value that has not reached LevelDB yet. If so, `get` returns that value. */
  has(cid: CidText): boolean {
    return this.#waiting.has(cid) || this.#writing.has(cid)
  }

  get(cid: CidText): V | undefined {
    return this.#waiting.has(cid) ? this.#waiting.get(cid) : this.#writing.get(cid)
  }

  put(cid: CidText, value: V): void {
    this.#waiting.set(cid, value)
    const { clock, logger, waitMs } = this.#options
    this.#timer ??= clock.schedule(waitMs, () => {
      this.#timer = undefined
      // If the write fails, the values stay buffered, and the next call to `room` throws the error. Log the error now,
      // since that call may come much later.
      this.flush().catch((err: unknown) => logger.error('cannot flush buffered writes', { err }))
    })
  }

  /** Await this after `put` for backpressure. It waits only if the buffer is full or the last write has failed. */
  room(): Promise<void> {
    return this.#hasFailed || this.#waiting.size >= this.#options.max ? this.flush() : RESOLVED
  }

  /**
   * Resolves when all currently buffered values are in LevelDB. Values added in the same event-loop iteration are
   * written with them.
   */
  flush(): Promise<void> {
    this.#next ??= this.#current.then(yieldToEventLoop).then(() => this.#writeNow())
    return this.#next
  }

  async #writeNow(): Promise<void> {
    this.#next = undefined
    this.#timer?.cancel()
    this.#timer = undefined
    const values = this.#waiting
    this.#waiting = new Map()
    this.#writing = values
    const write = this.#options.write(values)
    this.#current = write.catch(() => undefined)
    try {
      await write
      this.#hasFailed = false
    } catch (err) {
      this.#hasFailed = true
      for (const [cid, value] of values) if (!this.#waiting.has(cid)) this.#waiting.set(cid, value)
      throw err
    } finally {
      this.#writing = new Map()
    }
  }
}
