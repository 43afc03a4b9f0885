import type { CidText, Clock, Timer } from '@cluster/interface'
import { Fifo } from './fifo.ts'
import type { Operation } from './operation.ts'

/** The retry delay after the first, second, ... failure. */
const DELAYS_MS = [10_000, 30_000, 60_000, 120_000, 300_000, 600_000] as const
/**
 * A shorter backoff for unpins that are waiting for other peers to confirm their replicas, so that this peer unpins
 * soon after the confirmation. The delay of such an unpin grows only up to `DELAYS_MS[step]`. At most `max` operations
 * wait with that delay; any further ones use the normal backoff.
 */
const RETAINED = { step: 2, max: 3_000 }
/** Maximum operations requeued per event-loop iteration. */
const BATCH = 500

/**
 * Holds failed operations until their next retry. There are only a few distinct delays, and operations with the same
 * delay become due in arrival order. So one FIFO per delay and a single timer are enough.
 */
export class Retries {
  readonly #clock: Clock
  readonly #onDue: (operation: Operation) => void
  readonly #lists = DELAYS_MS.map((delayMs) => ({ delayMs, waiting: new Fifo<CidText, Waiting>() }))
  #timer: Timer | undefined
  /** When the timer fires, in monotonic milliseconds. */
  #timerDue = 0

  constructor(clock: Clock, onDue: (operation: Operation) => void) {
    this.#clock = clock
    this.#onDue = onDue
  }

  /** Schedules a retry, and returns the wall-clock time at which it is due. */
  add(operation: Operation): number | undefined {
    const isPrompt =
      operation.errorCode === 'COPIES_PENDING' && (this.#lists[RETAINED.step - 1]?.waiting.size ?? 0) < RETAINED.max
    const list = this.#lists[Math.min(Math.max(operation.attempts, 1), isPrompt ? RETAINED.step : DELAYS_MS.length) - 1]
    if (list === undefined) return undefined
    const { delayMs } = list
    list.waiting.push(operation.cid, { operation, due: this.#clock.monotonic() + delayMs })
    this.#arm()
    return this.#clock.now() + delayMs
  }

  has({ cid }: Operation): boolean {
    return this.#lists.some(({ waiting }) => waiting.has(cid))
  }

  delete(operation: Operation): void {
    for (const { waiting } of this.#lists) if (waiting.delete(operation.cid)) return
  }

  stop(): void {
    this.#timer?.cancel()
    this.#timer = undefined
  }

  #arm(): void {
    const due = this.#earliest()
    if (due === undefined || (this.#timer !== undefined && this.#timerDue <= due)) return
    this.#timer?.cancel()
    this.#timerDue = due
    this.#timer = this.#clock.schedule(due - this.#clock.monotonic(), () => {
      this.#timer = undefined
      this.#requeueDue()
      this.#arm()
    })
  }

  #earliest(): number | undefined {
    let earliest: number | undefined
    for (const { waiting } of this.#lists) {
      const due = waiting.peek()?.due
      if (due !== undefined && (earliest === undefined || due < earliest)) earliest = due
    }
    return earliest
  }

  #requeueDue(): void {
    const now = this.#clock.monotonic()
    let left = BATCH
    for (const { waiting } of this.#lists) {
      for (let next = waiting.peek(); next !== undefined && next.due <= now && left > 0; next = waiting.peek()) {
        left--
        waiting.shift()
        this.#onDue(next.operation)
      }
    }
  }
}

interface Waiting {
  operation: Operation
  due: number
}
