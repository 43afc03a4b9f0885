import type { Clock } from '@cluster/interface'

const WAIT_MS = 2_000
/**
 * When all slots are taken, a client that has not taken its latest chunk in this time loses its slot. The kernel's buffers
 * hide the progress of a slow client for many seconds.
 */
const STALLED_MS = 60_000
/** The blocks that all responses together read at a time, unless there are more responses than that. */
const BLOCKS_MAX = 128

/** The part of a response that the slots need. */
interface Holder {
  /** The bytes that the client has not taken yet. */
  readonly writableLength: number
  destroy(): unknown
}

/** Limits the responses in progress. A paused video keeps its slot for as long as nobody else needs it. */
export class Slots {
  readonly #clock: Clock
  readonly #limit: number
  /** When each holder last wrote, the oldest first. */
  readonly #holders = new Map<Holder, number>()
  readonly #waiting = new Map<Holder, (hasSlot: boolean) => void>()

  constructor(clock: Clock, limit: number) {
    this.#clock = clock
    this.#limit = limit
  }

  /** Resolves to false if no slot became free in time. In either case, call `release` when the response closes. */
  async take(holder: Holder): Promise<boolean> {
    if (this.#holders.size < this.#limit) {
      this.#holders.set(holder, this.#clock.monotonic())
      return true
    }
    return new Promise((resolve) => {
      const timer = this.#clock.schedule(WAIT_MS, () => {
        this.#evictStalled()
        this.#waiting.get(holder)?.(false)
      })
      this.#waiting.set(holder, (hasSlot) => {
        timer.cancel()
        this.#waiting.delete(holder)
        resolve(hasSlot)
      })
      this.#evictStalled()
    })
  }

  /** The blocks that one response may read at a time. */
  readonly concurrency = (): number => Math.floor(BLOCKS_MAX / this.#holders.size) || 1

  noteWrite(holder: Holder): void {
    if (this.#holders.delete(holder)) this.#holders.set(holder, this.#clock.monotonic())
  }

  release(holder: Holder): void {
    this.#waiting.get(holder)?.(false)
    if (!this.#holders.delete(holder)) return
    const [next] = this.#waiting
    if (next === undefined) return
    this.#holders.set(next[0], this.#clock.monotonic())
    next[1](true)
  }

  #evictStalled(): void {
    for (const [holder, wroteAt] of this.#holders) {
      if (this.#clock.monotonic() - wroteAt < STALLED_MS) return
      // This one waits for blocks, and the source limits how long that takes.
      if (holder.writableLength === 0) continue
      this.release(holder)
      holder.destroy()
      return
    }
  }
}
