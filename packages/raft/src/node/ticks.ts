import type { Clock, Timer } from '@cluster/interface'

export interface TickDeps {
  readonly clock: Clock
  readonly tickMs: number
  /** The number of upcoming idle ticks, in which the core only advances its counters and no timeout can fire. */
  readonly idleTicks: () => number
  /** Delivers one idle tick, which only advances the core's counters. */
  readonly count: () => void
  /** Delivers one regular tick, which may fire a timeout in the core. */
  readonly onTick: () => void
}

/**
 * Drives the clock of the Raft core. A tick in which no timeout can fire is called idle. To avoid waking the process,
 * no timer is set for each idle tick. Instead, the elapsed idle ticks are delivered together when the next event
 * arrives, or when the last idle tick is due.
 */
export class Ticks {
  readonly #deps: TickDeps
  #timer: Timer | undefined
  /**
   * The idle ticks (those in which no timeout can fire) that are not delivered yet: how many are left, and when they
   * start.
   */
  #idle = { left: 0, from: 0 }
  #waiting: (() => void)[] = []
  #hasEnded = false

  constructor(deps: TickDeps) {
    this.#deps = deps
  }

  /** Delivers the first tick immediately. */
  start(): void {
    this.#deps.onTick()
    this.#schedule()
  }

  end(): void {
    this.#hasEnded = true
    this.#timer?.cancel()
    this.#resolveWaiting()
  }

  /** Resolves after one tick interval. */
  next(): Promise<void> {
    const next = new Promise<void>((resolve) => this.#waiting.push(resolve))
    if (this.#idle.left > 0) this.#schedule()
    return next
  }

  /**
   * Delivers the idle ticks that have elapsed so far. No timer fires for those ticks, since they only advance the
   * core's counters.
   */
  catchUp(): void {
    const { clock, tickMs, count } = this.#deps
    const { left, from } = this.#idle
    const elapsed = Math.min(left, Math.floor((clock.monotonic() - from) / tickMs))
    for (let i = 0; i < elapsed; i++) count()
    this.#idle = { left: left - elapsed, from: from + elapsed * tickMs }
  }

  /**
   * Reschedules the timer if the core now needs a tick sooner than planned, for example after losing the leader. Call
   * it after each input to the core.
   */
  adjust(): void {
    if (this.#idle.left > this.#deps.idleTicks()) this.#schedule()
  }

  #schedule(): void {
    if (this.#hasEnded) return
    this.#timer?.cancel()
    this.catchUp()
    const { clock, tickMs, idleTicks } = this.#deps
    const left = this.#waiting.length > 0 ? 0 : idleTicks()
    this.#idle = { left, from: clock.monotonic() }
    this.#timer = clock.schedule(Math.max(1, left) * tickMs, () => this.#elapsed(left > 0))
  }

  #elapsed(wereIdle: boolean): void {
    // After a series of idle ticks, wait one more interval before delivering a tick that can fire a timeout. The
    // process may have been stalled. The extra interval lets it read the leader's queued messages instead of starting
    // an election.
    if (!wereIdle) this.#deps.onTick()
    this.#resolveWaiting()
    this.#schedule()
  }

  #resolveWaiting(): void {
    for (const resolve of this.#waiting.splice(0)) resolve()
  }
}
