import type { Clock, PeerId } from '@cluster/interface'
import { Deadline, unlessAborted } from '@cluster/runtime'
import type { Batch } from './batches.ts'

/** How long a destination waits for the source to store a batch, before it is sent the blocks instead. */
const SOURCE_WAIT_MS = 10_000

/** The destination from whose IPFS node the others fetch. It is this peer if possible, which needs no network. */
export class BatchSource {
  readonly peer: PeerId | undefined
  readonly #clock: Clock
  /** The number of blocks from the start of the upload that are all stored. */
  #count = 0
  /** The batches that have overtaken an earlier one: the end of each, by its start. */
  readonly #ahead = new Map<number, number>()
  #hasEnded = false
  #changed = Promise.withResolvers<void>()

  constructor({ self, clock }: { readonly self: PeerId; readonly clock: Clock }, destinations: readonly PeerId[]) {
    this.#clock = clock
    this.peer = destinations.includes(self) ? self : destinations[0]
  }

  stored({ blocks, end }: Batch): void {
    this.#ahead.set(end - blocks.length, end)
    for (let next = this.#ahead.get(this.#count); next !== undefined; next = this.#ahead.get(next)) {
      this.#ahead.delete(this.#count)
      this.#count = next
    }
    this.#notify()
  }

  /** Call this when the source will store no more batches. */
  end(): void {
    this.#hasEnded = true
    this.#notify()
  }

  /** Waits until the source has stored the blocks of a batch. Returns false if it has failed, or is slow. */
  async hasStored({ end }: Batch, signal: AbortSignal): Promise<boolean> {
    using wait = new Deadline(this.#clock, SOURCE_WAIT_MS, { signal })
    while (end > this.#count && !this.#hasEnded && !wait.hasPassed)
      await unlessAborted(this.#changed.promise, wait.signal).catch(() => signal.throwIfAborted())
    return end <= this.#count
  }

  #notify(): void {
    this.#changed.resolve()
    this.#changed = Promise.withResolvers()
  }
}
