import type { CidText, Clock, Timer } from '@cluster/interface'
import { OrderedMap } from '@js-sdsl/ordered-map'
import type { Failure, Operation, StateIn } from './operation.ts'

/** The retry delay after the first, second, ... failure. */
const DELAYS_MS = [10_000, 30_000, 60_000, 120_000, 300_000, 600_000] as const
/**
 * An unpin that waits for other peers to confirm their replicas backs off only up to `delayMs`, so that this peer unpins
 * soon after the confirmation. Once `max` operations wait with that delay, further ones use the normal backoff.
 */
const HANDOVER = { delayMs: DELAYS_MS[1], max: 3_000 }
/** Maximum operations requeued per event-loop iteration. */
const BATCH = 500

interface Retry {
  readonly operation: Operation
  readonly state: StateIn<'backoff'>
  readonly delayMs: number
  /** In monotonic milliseconds. */
  readonly due: number
}

/** Keeps failed operations until their next retry, with one timer for all. */
export class Retries {
  readonly #clock: Clock
  readonly #onDue: (operation: Operation) => void
  readonly #byCid = new Map<CidText, Retry>()
  readonly #byTime = new OrderedMap<Retry, undefined>(
    [],
    (a, b) => a.due - b.due || a.operation.rank - b.operation.rank,
  )
  #withHandoverDelay = 0
  #timer: { readonly timer: Timer; readonly due: number } | undefined

  constructor(clock: Clock, onDue: (operation: Operation) => void) {
    this.#clock = clock
    this.#onDue = onDue
  }

  /** Schedules a retry, and returns the operation's state until then. */
  add(operation: Operation, error: Failure): StateIn<'backoff'> {
    const isPrompt = error.code === 'COPIES_PENDING' && this.#withHandoverDelay < HANDOVER.max
    const backoffMs = DELAYS_MS[Math.min(operation.attempts, DELAYS_MS.length) - 1] ?? DELAYS_MS[0]
    const delayMs = isPrompt ? Math.min(backoffMs, HANDOVER.delayMs) : backoffMs
    const since = this.#clock.now()
    const state = { phase: 'backoff', since, error, retryAt: since + delayMs } as const
    const retry = { operation, state, delayMs, due: this.#clock.monotonic() + delayMs }
    this.#byCid.set(operation.cid, retry)
    this.#byTime.setElement(retry, undefined)
    if (delayMs === HANDOVER.delayMs) this.#withHandoverDelay++
    this.#arm()
    return state
  }

  /** The state that `add` has returned, while the retry is scheduled. */
  stateOf(cid: CidText): StateIn<'backoff'> | undefined {
    return this.#byCid.get(cid)?.state
  }

  delete(cid: CidText): void {
    const retry = this.#byCid.get(cid)
    if (retry === undefined) return
    this.#byCid.delete(cid)
    this.#byTime.eraseElementByKey(retry)
    if (retry.delayMs === HANDOVER.delayMs) this.#withHandoverDelay--
  }

  stop(): void {
    this.#timer?.timer.cancel()
    this.#timer = undefined
  }

  #arm(): void {
    const due = this.#byTime.front()?.[0].due
    if (due === undefined || (this.#timer !== undefined && this.#timer.due <= due)) return
    this.stop()
    this.#timer = { due, timer: this.#clock.schedule(due - this.#clock.monotonic(), () => this.#requeueDue()) }
  }

  #requeueDue(): void {
    this.#timer = undefined
    const now = this.#clock.monotonic()
    for (let left = BATCH; left > 0; left--) {
      const retry = this.#byTime.front()?.[0]
      if (retry === undefined || retry.due > now) break
      this.delete(retry.operation.cid)
      this.#onDue(retry.operation)
    }
    this.#arm()
  }
}
