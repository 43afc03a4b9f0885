import type { AbstractBatchOptions } from 'abstract-level'
import type { Level } from './stores.ts'

type Change = { type: 'put'; key: Uint8Array; value: Uint8Array } | { type: 'del'; key: Uint8Array }

/** A batch counts as large once its values exceed this size on average, and `LARGE_BATCH_BYTES` in total. */
const LARGE_VALUE_BYTES = 512
const LARGE_BATCH_BYTES = 64 << 10

/**
 * An atomic write to a LevelDB. Small values go into a chained batch, which takes half the CPU time of an array. But the
 * binding frees a chained batch only when V8 collects it, and V8 does not know its size. So large values are written as
 * an array, which is freed at once.
 */
export class LevelBatch {
  readonly #level: Level
  readonly #changes: Change[] = []
  #chained: ReturnType<typeof chainedBatchOf> | undefined
  #closing: Promise<void> | undefined
  #bytes = 0

  constructor(level: Level) {
    this.#level = level
    this.#chained = chainedBatchOf(level)
  }

  get length(): number {
    return this.#changes.length
  }

  /** The size of the values. */
  get bytes(): number {
    return this.#bytes
  }

  put(key: Uint8Array, value: Uint8Array): this {
    this.#changes.push({ type: 'put', key, value })
    this.#bytes += value.length
    if (this.#bytes > LARGE_BATCH_BYTES && this.#bytes > this.length * LARGE_VALUE_BYTES) {
      this.#closing ??= this.#chained?.close()
      this.#chained = undefined
    }
    this.#chained?.put(key, value)
    return this
  }

  del(key: Uint8Array): this {
    this.#changes.push({ type: 'del', key })
    this.#chained?.del(key)
    return this
  }

  async write(options: AbstractBatchOptions<Uint8Array, Uint8Array> & { readonly sync?: boolean } = {}): Promise<void> {
    if (this.#chained !== undefined) return this.#chained.write(options)
    await this.#closing
    await this.#level.batch(this.#changes, options)
  }
}

const chainedBatchOf = (level: Level) => level.batch()
