import { type Block, type BlockRef, type Clock, ClusterError } from '@cluster/interface'
import { BATCH_BYTES, type BatchMessage } from '@cluster/peer-kit/rpc'
import { Deadline } from '@cluster/runtime'
import { assertNotFreed, borrowBuffers } from '@cluster/runtime/buffers'

/** A write waits for its sender for this long at most, since it takes up room, and Kubo cannot collect garbage meanwhile. */
const SENDER_WAIT_MS = 1_000

interface Arrival {
  readonly block: Block
  readonly loan: Disposable
}

/** Receives the blocks of a batch, and borrows each until its write has taken it. It reads on even if that write is slow. */
export class Arrivals implements Disposable {
  /** Resolves when all blocks have arrived. */
  readonly ended: Promise<void>
  /** Resolves with the first block, and otherwise settles like `ended`. */
  readonly begun: Promise<void>
  readonly #clock: Clock
  readonly #queue: Arrival[] = []
  #taken: Arrival | undefined
  #state: 'receiving' | 'complete' | 'failed' = 'receiving'
  #wake = () => {}

  constructor(refs: readonly BlockRef[], messages: AsyncIterable<BatchMessage>, clock: Clock) {
    this.#clock = clock
    const first = this.#change()
    this.ended = this.#receive(refs, messages)
    this.begun = Promise.race([first, this.ended])
  }

  /** Whether every block that was sent has been taken, so that the batch's other blocks are omitted. */
  get isExhausted(): boolean {
    return this.#state === 'complete' && this.#queue.length === 0
  }

  /** The last block that was taken. */
  get last(): Block | undefined {
    return this.#taken?.block
  }

  /** Yields blocks until the batch ends or fails. It stops waiting for more once `closing` fires, or the sender is slow. */
  async *take(closing: AbortSignal): AsyncGenerator<Block> {
    using patience = new Deadline(this.#clock, SENDER_WAIT_MS, { signal: closing })
    patience.signal.addEventListener('abort', () => this.#wake())
    for (;;) {
      const next = this.#queue.shift()
      if (next !== undefined) {
        this.#taken?.loan[Symbol.dispose]()
        this.#taken = next
        yield next.block
      } else if (this.#state !== 'receiving' || patience.signal.aborted) return
      else await this.#change()
    }
  }

  [Symbol.dispose](): void {
    this.#state = 'failed'
    for (const arrival of [this.#taken, ...this.#queue.splice(0)]) arrival?.loan[Symbol.dispose]()
    this.#wake()
  }

  #change(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve
    })
  }

  async #receive(refs: readonly BlockRef[], messages: AsyncIterable<BatchMessage>): Promise<void> {
    // The room for the batch is taken by these sizes.
    const sizes = new Map(refs.map(({ cid, size }) => [cid, size]))
    let [count, bytes] = [0, 0]
    try {
      for await (const { block } of messages) {
        if (this.#state !== 'receiving') return
        if (block === undefined) continue
        assertNotFreed(block.data)
        if (bytes > BATCH_BYTES || ++count > refs.length || sizes.get(block.cid) !== block.data.length) {
          const why = `the batch exceeds ${BATCH_BYTES} bytes, or block ${block.cid} is not among the ${refs.length} of its header`
          throw new ClusterError('BAD_REQUEST', { why })
        }
        bytes += block.data.length
        this.#queue.push({ block, loan: borrowBuffers([block.data]) })
        this.#wake()
      }
      if (this.#state === 'receiving') this.#state = 'complete'
    } catch (err) {
      this.#state = 'failed'
      throw err
    } finally {
      // Otherwise no write is waiting, and `begun` must settle like this call.
      if (this.#taken !== undefined) this.#wake()
    }
  }
}
