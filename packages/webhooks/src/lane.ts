import type { Clock, Random } from '@cluster/interface'
import type { FailureKind } from './failure.ts'

/** After this many failures in a row, the receiver is more likely at fault than the events. */
const FAILURES_MAX = 100
const PROBE_MS = { min: 1_000, max: 30_000 }

/** `skipped` means that no request was made. */
export type Result = FailureKind | 'delivered' | 'skipped'

export interface LaneOptions<T> {
  readonly concurrency: number
  readonly clock: Clock
  readonly random: Random
  isPaused(): boolean
  /** Must not reject. */
  attempt(item: T): Promise<Result>
}

/** Exponential backoff from one second, with jitter. */
export const backoffMs = (failures: number, maxMs: number, random: Random): number =>
  Math.min(maxMs, 1_000 * 2 ** (failures - 1)) * (0.5 + random.next() / 2)

/**
 * Sends items in order and concurrently, behind a circuit breaker. While requests hang or keep failing, it only sends
 * single probes. A probe takes the newest item, which is the least likely to share the fault of those before it.
 */
export class Lane<T> {
  readonly #options: LaneOptions<T>
  readonly #running = new Set<Promise<void>>()
  /** A deque with consecutive keys from `#head`. Shifting a long array would copy it each time. */
  #items = new Map<number, T>()
  #head = 0
  /** The number of consecutive `failed` results. */
  #failures = 0
  /** The number of consecutive pauses for an `unavailable` receiver. */
  #pauses = 0
  #pausedUntil = 0
  #probeAt = 0

  constructor(options: LaneOptions<T>) {
    this.#options = options
  }

  get size(): number {
    return this.#items.size
  }

  /** Whether items wait for a receiver that is unavailable. */
  get isBackingOff(): boolean {
    return this.#pauses > 0 && this.size > 0
  }

  add(item: T): void {
    this.#items.set(this.#head + this.size, item)
  }

  retain(isWanted: (item: T) => boolean): void {
    this.#items = new Map([...this.#items.values()].filter(isWanted).entries())
    this.#head = 0
  }

  /** Forgets the failures. A pause that has begun still runs out, because an overloaded receiver accepts some requests. */
  reset(): void {
    this.#failures = 0
    this.#pauses = 0
  }

  /** Starts the attempts that are allowed now. The lane has no timer, so this must be called periodically. */
  advance(): void {
    const { clock, concurrency, isPaused, attempt } = this.#options
    const now = clock.monotonic()
    while (now >= this.#pausedUntil && !isPaused()) {
      const isProbe = this.#pauses > 0 || this.#failures >= FAILURES_MAX || this.#running.size >= concurrency
      if (isProbe && (now < this.#probeAt || (this.#pauses > 0 && this.#running.size > 0))) return
      const key = isProbe ? this.#head + this.size - 1 : this.#head
      const item = this.#items.get(key)
      if (item === undefined) return
      this.#items.delete(key)
      if (!isProbe) this.#head++
      this.#probeAt = now + Math.min(PROBE_MS.max, PROBE_MS.min * Math.max(1, this.#failures / FAILURES_MAX))
      const running = attempt(item).then((result) => {
        this.#running.delete(running)
        this.#record(result)
        // Good items pass the hanging requests at full speed.
        if (isProbe && result !== 'failed') this.#probeAt = 0
        this.advance()
      })
      this.#running.add(running)
    }
  }

  /** Waits for the attempts that are running. */
  async settled(): Promise<void> {
    await Promise.all(this.#running)
  }

  #record(result: Result): void {
    const { clock, random } = this.#options
    if (result === 'delivered' || result === 'rejected') this.reset()
    else if (result === 'failed') {
      this.#failures++
      this.#pauses = 0
    } else if (result === 'unavailable' && clock.monotonic() >= this.#pausedUntil) {
      this.#pausedUntil = clock.monotonic() + backoffMs(++this.#pauses, PROBE_MS.max, random)
      this.#probeAt = this.#pausedUntil
    }
  }
}
