import type { Block, BlockRef, Clock } from '@cluster/interface'
import { BATCH_BLOCKS } from '../../rpc/uploads.ts'

const BATCH_BYTES = 8 * 1024 * 1024
/**
 * How long a batch waits for more blocks. A destination learns of an upload by its first batch, and a slow upload
 * loses its open batch when it is interrupted.
 */
const FIRST_LINGER_MS = 500
const LINGER_MS = 10_000

export interface Batch {
  readonly blocks: readonly Block[]
  readonly bytes: number
  /** The number of blocks in this batch and all before it. */
  readonly end: number
  readonly isLast: boolean
}

export const refsOf = ({ blocks }: Pick<Batch, 'blocks'>): readonly BlockRef[] =>
  blocks.map(({ cid, data }) => ({ cid, size: data.length }))

/** Cuts a stream of blocks into batches. */
export class Batches {
  readonly #iterator: AsyncIterator<Block>
  readonly #clock: Clock
  /** The read that was pending when the last batch ran out of time. */
  #read: Promise<IteratorResult<Block>> | undefined
  #count = 0
  #lingerMs = FIRST_LINGER_MS

  constructor(blocks: AsyncIterable<Block>, clock: Clock) {
    this.#iterator = blocks[Symbol.asyncIterator]()
    this.#clock = clock
  }

  /** A batch may be empty. */
  async next(): Promise<Batch> {
    const blocks: Block[] = []
    let bytes = 0
    let isLast = false
    const due = Promise.withResolvers<undefined>()
    const timer = this.#clock.schedule(this.#lingerMs, () => due.resolve(undefined))
    this.#lingerMs = LINGER_MS
    try {
      while (!isLast && bytes < BATCH_BYTES && blocks.length < BATCH_BLOCKS) {
        this.#read ??= this.#iterator.next()
        const result = await Promise.race([due.promise, this.#read])
        if (result === undefined) break
        this.#read = undefined
        if (result.done) isLast = true
        else {
          blocks.push(result.value)
          bytes += result.value.data.length
        }
      }
    } finally {
      timer.cancel()
    }
    this.#count += blocks.length
    return { blocks, bytes, end: this.#count, isLast }
  }

  /** The blocks of a batch, followed by the rest of the stream. */
  async *from({ blocks }: Batch): AsyncGenerator<Block> {
    yield* blocks
    for (let result = await (this.#read ?? this.#iterator.next()); !result.done; result = await this.#iterator.next())
      yield result.value
  }
}
