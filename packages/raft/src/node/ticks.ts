import type { Clock, Timer } from '@cluster/interface'

export interface TickDeps {
  readonly clock: Clock
  readonly tickMs: number
  /** The number of upcoming ticks that only advance counters. */
  readonly idleTicks: () => number
  /** Delivers one idle tick. */
  readonly count: () => void
  /** Delivers one regular tick. */
  readonly onTick: () => void
}

/**
 * Drives the core's clock. Idle ticks get no timer of their own, to avoid waking the process. They are delivered in a
 * batch on the next event, or when the idle period ends.
 */
export class Ticks {
  readonly #deps: TickDeps
  #timer: Timer | undefined
  /** The idle ticks not yet delivered, and the time at which they start. */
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

  /** Delivers the idle ticks that have elapsed. */
  catchUp(): void {
    const { clock, tickMs, count } = this.#deps
    const { left, from } = this.#idle
    const elapsed = Math.min(left, Math.floor((clock.monotonic() - from) / tickMs))
    for (let i = 0; i < elapsed; i++) count()
    this.#idle = { left: left - elapsed, from: from + elapsed * tickMs }
  }

  /** Call after each input: losing the leader ends the idle period early. */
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
    // Wait one more tick after an idle period, so that a stalled process reads its messages before it times out.
    if (!wereIdle) this.#deps.onTick()
    this.#resolveWaiting()
    this.#schedule()
  }

  #resolveWaiting(): void {
    for (const resolve of this.#waiting.splice(0)) resolve()
  }
}
