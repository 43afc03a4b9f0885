import type { CidText, Clock, Logger, Timer } from '@cluster/interface'
import { yieldToEventLoop } from '@cluster/runtime'

export interface WriteBufferOptions<V> {
  readonly clock: Clock
  readonly logger: Logger
  /** A value waits so many milliseconds for others. */
  readonly waitMs: number
  /** So many values may wait. */
  readonly max: number
  /** Writes the values with one batch. There may be none. Is not called again before it has ended. */
  readonly write: (values: ReadonlyMap<CidText, V>) => Promise<void>
}

const AT_ONCE = Promise.resolve()

/**
 * Collects values, by CID, that are to be written to a LevelDB. To pass a batch to the thread that writes it takes
 * longer than the rest of the work for a small pin. So values wait, and are written together. Of several values for a
 * CID the last one counts.
 */
export class WriteBuffer<V> {
  readonly #options: WriteBufferOptions<V>
  #waiting = new Map<CidText, V>()
  #writing = new Map<CidText, V>()
  /** The write that runs. Never rejects. */
  #current: Promise<unknown> = Promise.resolve()
  /** The write after it. */
  #next: Promise<void> | undefined
  #timer: Timer | undefined
  #hasFailed = false

  constructor(options: WriteBufferOptions<V>) {
    this.#options = options
  }

  get isEmpty(): boolean {
    return this.#waiting.size + this.#writing.size === 0
  }

  /** Whether there is a value that LevelDB does not have yet. `get` gives it. */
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
      // The values stay here, and the next call of `room` throws the error. It is logged now, since that may be much later.
      this.flush().catch((err: unknown) => logger.error('what waited was not written', { err }))
    })
  }

  /** To be awaited after `put`. Waits only if too many values wait, or the last write has failed. */
  room(): Promise<void> {
    return this.#hasFailed || this.#waiting.size >= this.#options.max ? this.flush() : AT_ONCE
  }

  /**
   * Resolves when LevelDB has all values that wait now. Values that come in the same turn of the event loop are written
   * with them.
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
