import { deserialize, serialize } from 'node:v8'
import { type AbortOptions, ClusterError, errorText } from '@cluster/interface'
import type { HistoryStores, TemporaryStore } from '@cluster/replica'
import { yieldToEventLoop } from '@cluster/runtime'

const keyOf = (position: number): Uint8Array => Buffer.from(String(position).padStart(12, '0'))

async function get<T>({ level }: TemporaryStore, position: number): Promise<readonly T[]> {
  const value = await level.get(keyOf(position))
  if (value === undefined) throw new Error(`batch ${position} is missing`)
  return deserialize(value)
}

interface ReadAheadOptions<T> extends AbortOptions {
  readonly batchMax: number
  /** How much of a batch an item fills, from 0 to 1, if that depends on its size. */
  readonly shareOf?: (item: T) => number
  /** Throws to end the input instead of writing a batch to disk. */
  readonly beforeWrite?: (bytes: number) => void
}

/**
 * Reads a stream one batch ahead of its consumer, and so passes backpressure on to the source. On request it reads
 * further ahead, and keeps those batches on disk.
 */
export class ReadAhead<T> implements AsyncDisposable {
  readonly #stores: Pick<HistoryStores, 'temporary'>
  readonly #batchMax: number
  readonly #shareOf: ((item: T) => number) | undefined
  readonly #beforeWrite: ((bytes: number) => void) | undefined
  readonly #signal: AbortSignal | undefined
  /** The newest items. The batches from `#head` to `#tail` are older, and on disk. */
  #items: T[] = []
  #head = 0
  #tail = 0
  #store: TemporaryStore | undefined
  #writing: Promise<void> | undefined
  #end: { readonly failure?: unknown } | undefined
  #isSpooling = false
  #isClosed = false
  #changed: PromiseWithResolvers<void> | undefined

  constructor(
    stores: Pick<HistoryStores, 'temporary'>,
    source: AsyncIterable<T>,
    { batchMax, shareOf, beforeWrite, signal }: ReadAheadOptions<T>,
  ) {
    this.#stores = stores
    this.#batchMax = batchMax
    this.#shareOf = shareOf
    this.#beforeWrite = beforeWrite
    this.#signal = signal
    signal?.addEventListener('abort', this.#notify)
    void this.#read(source)
  }

  /** Does not wait for the source, which may be silent indefinitely. It is closed when its next item arrives. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true
    this.#signal?.removeEventListener('abort', this.#notify)
    this.#notify()
    await Promise.allSettled([this.#writing])
    await this.#store?.[Symbol.asyncDispose]()
  }

  /**
   * Resolves to the items that have arrived, up to a batch, or to none at the end. Throws the error of the source after
   * the last item that came before it.
   */
  async next(): Promise<readonly T[]> {
    const isEmpty = () => this.#head === this.#tail && this.#items.length === 0
    const isReady = () => this.#writing === undefined && (!isEmpty() || this.#end !== undefined)
    await this.#until(isReady)
    // Lets the batch fill with the input that is already there, and lets other work run between batches.
    await yieldToEventLoop()
    // The reader may be moving the items to disk by now.
    while (!isReady()) await this.#until(isReady)
    if (isEmpty()) return this.#throwIfFailed() ?? []
    this.#signal?.throwIfAborted()
    if (this.#head < this.#tail) return this.#onDisk((store) => this.#take(store))
    this.#notify()
    return this.#items.splice(0)
  }

  /** Sets whether to keep reading when a batch is already waiting. */
  spool(isOn: boolean): void {
    this.#isSpooling = isOn
    this.#notify()
  }

  /** Reads the source to its end. Throws the error of the source, or DISK_FAILED. */
  async readAll(): Promise<void> {
    this.spool(true)
    await this.#until(() => this.#end !== undefined)
    this.#throwIfFailed()
  }

  /** Yields the batches that `next` has not returned yet, without consuming them. Call this after `readAll`. */
  async *waiting(): AsyncGenerator<readonly T[]> {
    for (let position = this.#head; position < this.#tail; position++)
      yield this.#onDisk((store) => get<T>(store, position))
    yield this.#items
  }

  #throwIfFailed(): undefined {
    if (this.#end !== undefined && 'failure' in this.#end) throw this.#end.failure
  }

  async #read(source: AsyncIterable<T>): Promise<void> {
    let share = 0
    try {
      for await (const item of source) {
        if (this.#items.push(item) === 1) {
          share = 0
          this.#notify()
        }
        share += this.#shareOf?.(item) ?? 0
        if (this.#items.length >= this.#batchMax || share >= 1) await this.#makeRoom()
        if (this.#isClosed) return
      }
      this.#end = {}
    } catch (failure) {
      this.#end = { failure }
    }
    this.#notify()
  }

  async #makeRoom(): Promise<void> {
    await this.#until(() => this.#isClosed || this.#isSpooling || this.#items.length === 0)
    if (this.#isClosed || this.#items.length === 0) return
    const batch = serialize(this.#items)
    this.#beforeWrite?.(batch.length)
    this.#items = []
    this.#writing = this.#onDisk(({ level }) => level.put(keyOf(this.#tail), batch))
    try {
      await this.#writing
      this.#tail++
    } finally {
      this.#writing = undefined
      this.#notify()
    }
  }

  async #take(store: TemporaryStore): Promise<readonly T[]> {
    const batch = await get<T>(store, this.#head)
    await store.level.del(keyOf(this.#head++))
    return batch
  }

  async #onDisk<R>(run: (store: TemporaryStore) => Promise<R>): Promise<R> {
    try {
      this.#store ??= await this.#stores.temporary()
      return await run(this.#store)
    } catch (err) {
      throw new ClusterError('DISK_FAILED', { file: 'the input of a bulk change', why: errorText(err) }, { cause: err })
    }
  }

  async #until(isMet: () => boolean): Promise<void> {
    while (!isMet()) {
      this.#signal?.throwIfAborted()
      this.#changed ??= Promise.withResolvers()
      await this.#changed.promise
    }
  }

  readonly #notify = (): void => {
    this.#changed?.resolve()
    this.#changed = undefined
  }
}
