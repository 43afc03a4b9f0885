import type { Clock, UploadPart } from '@cluster/interface'
import { MISSING_BLOCKS_MAX } from '@cluster/interface/api'
import { yieldToEventLoop } from '@cluster/runtime'

const BATCH_BYTES = 8 * 1024 * 1024
/** What a part counts besides its data, so that a batch of outputs or tiny blocks is bounded too. */
const PART_BYTES = 256
/** Reading files may never wait for the event loop, which has to send the previous batch meanwhile. */
const BYTES_PER_TURN = 256 * 1024

export type BuiltPart = Extract<UploadPart, { type: 'block' | 'output' }>

export interface Batch<End> {
  readonly parts: readonly BuiltPart[]
  /** Set on the last batch. */
  readonly end: End | undefined
}

export const weightOf = (part: BuiltPart): number =>
  PART_BYTES + (part.type === 'block' ? part.data.length : part.output.name.length)

/** Collects what one task builds into batches for another. The builder waits while the open batch is full. */
export class UploadBatches<End> {
  readonly #clock: Clock
  #parts: BuiltPart[] = []
  #bytes = 0
  #blocks = 0
  #sinceTurn = 0
  #end: End | undefined
  /** Set while the builder waits for room. */
  #room: PromiseWithResolvers<void> | undefined
  #wake = () => {}

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Only a block starts a batch, if possible, so that the last block and the end are in the same one. */
  async add(part: BuiltPart): Promise<void> {
    const isFull =
      part.type === 'block'
        ? this.#bytes >= BATCH_BYTES || this.#blocks >= MISSING_BLOCKS_MAX
        : this.#bytes >= 2 * BATCH_BYTES
    if (isFull && this.#end === undefined) {
      this.#room = Promise.withResolvers()
      this.#wake()
      await this.#room.promise
    }
    if (this.#end !== undefined) throw new Error('the upload has ended')
    const weight = weightOf(part)
    this.#parts.push(part)
    this.#bytes += weight
    if (part.type === 'block') this.#blocks++
    this.#sinceTurn += weight
    if (this.#sinceTurn < BYTES_PER_TURN) return
    this.#sinceTurn = 0
    await yieldToEventLoop()
  }

  /** Makes the open batch the last one. After that, `add` throws. */
  end(end: End): void {
    this.#end ??= end
    this.#room?.resolve()
    this.#wake()
  }

  /** Returns the open batch when it is full or the last one, or after `waitMs`. In that case it may be empty. */
  async take(waitMs: number): Promise<Batch<End>> {
    if (this.#room === undefined && this.#end === undefined) {
      const { promise, resolve } = Promise.withResolvers<void>()
      const timer = this.#clock.schedule(waitMs, resolve, { ref: true })
      this.#wake = resolve
      await promise
      timer.cancel()
    }
    const parts = this.#parts
    this.#parts = []
    this.#bytes = 0
    this.#blocks = 0
    this.#room?.resolve()
    this.#room = undefined
    return { parts, end: this.#end }
  }
}
