import { computed, signal } from '@preact/signals'

export interface PollState<T> {
  /** The latest response. It is kept when a later request fails. */
  readonly value: T | undefined
  readonly error: unknown
  /** When `value` arrived, in Unix milliseconds. */
  readonly receivedAt: number
  /** Whether something that `value` depends on has changed since it was requested. */
  readonly isOutdated: boolean
  /** Whether the renewal of `value` is overdue, be it through errors or a slow response. */
  readonly isStale: boolean
}

/** Retry sooner after a failure, since the peer may just have restarted. */
const AFTER_FAILURE_MS = 2_000
/** A renewal is overdue after this time, or after the interval of its poll if that is longer. */
export const OVERDUE_MS = 5_000
/** Changes repeat a request only after a rest, so that a busy pinset does not keep the peer busy with one page. */
const REST = { minMs: 500, perBusyMs: 4 }

const running = signal<readonly Poller<unknown>[]>([])

/** The oldest of the stale values on the page. */
export const stalest = computed<PollState<unknown> | undefined>(() =>
  running.value
    .map(({ state }) => state.value)
    .filter(({ isStale }) => isStale)
    .sort((a, b) => a.receivedAt - b.receivedAt)
    .at(0),
)

type Timer = ReturnType<typeof setTimeout> | undefined

/** `setTimeout` would take an infinite delay for none. */
const after = (ms: number, run: () => void): Timer => (Number.isFinite(ms) ? setTimeout(run, ms) : undefined)

/**
 * Repeats a request. Requests never overlap, so they cannot pile up on a slow link. With an infinite `everyMs`, it is
 * repeated only on demand.
 */
export class Poller<T> {
  readonly state = signal<PollState<T>>({
    value: undefined,
    error: undefined,
    receivedAt: 0,
    isOutdated: false,
    isStale: false,
  })
  readonly #request: (signal: AbortSignal) => Promise<T>
  readonly #everyMs: number
  readonly #isPaused: () => boolean
  readonly #ended = new AbortController()
  #timer: Timer
  #overdue: Timer
  #isInFlight = false
  #isDue = false
  /** Whether a change has asked for a request that has not started yet. */
  #isWanted = false
  #changes = 0
  #restsUntil = 0

  constructor(request: (signal: AbortSignal) => Promise<T>, everyMs: number, isPaused: () => boolean) {
    this.#request = request
    this.#everyMs = everyMs
    this.#isPaused = isPaused
  }

  start(): void {
    running.value = [...running.peek(), this]
    this.refresh()
  }

  stop(): void {
    running.value = running.peek().filter((each) => each !== this)
    this.#ended.abort()
    clearTimeout(this.#timer)
    clearTimeout(this.#overdue)
  }

  /** Polls again immediately. */
  readonly refresh = (): void => void this.#poll()

  /** Call this when `isPaused` may have changed. */
  readonly resume = (): void => {
    if (this.#isDue) this.refresh()
  }

  /** Marks the value, and that of a request in flight, as outdated. */
  outdate(): void {
    this.#changes++
    if (!this.state.peek().isOutdated) this.#update({ isOutdated: true })
  }

  /** Like `outdate`, and polls again after the rest that the last request has earned. */
  renew(): void {
    this.outdate()
    if (this.#isWanted) return
    this.#isWanted = true
    if (!this.#isInFlight) this.#schedule(this.#restsUntil - performance.now())
  }

  #update(changes: Partial<PollState<T>>): void {
    if (!this.#ended.signal.aborted) this.state.value = { ...this.state.peek(), ...changes }
  }

  #schedule(waitMs: number): void {
    clearTimeout(this.#timer)
    this.#timer = after(Math.max(0, waitMs), this.refresh)
  }

  #clearOverdue(): void {
    clearTimeout(this.#overdue)
    this.#overdue = undefined
  }

  async #poll(): Promise<void> {
    const { signal: ended } = this.#ended
    clearTimeout(this.#timer)
    this.#isDue = true
    if (this.#isInFlight || ended.aborted) return
    // The time without attempts says nothing about the peer.
    if (this.#isPaused()) return this.#clearOverdue()
    this.#isInFlight = true
    this.#isDue = this.#isWanted = false
    if (this.state.peek().value !== undefined)
      this.#overdue ??= after(Math.max(OVERDUE_MS, this.#everyMs), () => this.#update({ isStale: true }))
    const [startedAt, changes] = [performance.now(), this.#changes]
    let waitMs = this.#everyMs
    try {
      const value = await this.#request(ended)
      this.#clearOverdue()
      const isOutdated = changes !== this.#changes
      this.#update({ value, error: undefined, receivedAt: Date.now(), isOutdated, isStale: false })
    } catch (error) {
      this.#update({ error })
      if (Number.isFinite(waitMs)) waitMs = Math.min(waitMs, AFTER_FAILURE_MS)
    }
    this.#isInFlight = false
    const now = performance.now()
    const restMs = Math.min(waitMs, Math.max(REST.minMs, REST.perBusyMs * (now - startedAt)))
    this.#restsUntil = now + restMs
    if (this.#isDue) this.refresh()
    else if (!ended.aborted) this.#schedule(this.#isWanted ? restMs : waitMs)
  }
}
