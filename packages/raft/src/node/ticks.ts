import type { Clock, Timer } from '@cluster/interface'

export interface TickDeps {
  readonly clock: Clock
  readonly tickMs: number
  /** How many ticks from now on do nothing but count. */
  readonly idleTicks: () => number
  /** Counts one of those. */
  readonly count: () => void
  /** Called for each other tick. */
  readonly onTick: () => void
}

/**
 * Gives the core its ticks. Those that only count are not waited for one by one, since each would wake the process: they are
 * counted together, when something else happens or when they are over.
 */
export class Ticks {
  readonly #deps: TickDeps
  #timer: Timer | undefined
  /** So many idle ticks are not counted yet, from this time on. */
  #idle = { left: 0, from: 0 }
  #waiting: (() => void)[] = []
  #hasEnded = false

  constructor(deps: TickDeps) {
    this.#deps = deps
  }

  /** The first tick comes at once. */
  start(): void {
    this.#deps.onTick()
    this.#schedule()
  }

  end(): void {
    this.#hasEnded = true
    this.#timer?.cancel()
    this.#goOn()
  }

  /** Resolves after the time of a tick. */
  next(): Promise<void> {
    const next = new Promise<void>((resolve) => this.#waiting.push(resolve))
    if (this.#idle.left > 0) this.#schedule()
    return next
  }

  /** Counts the idle ticks that are over. */
  catchUp(): void {
    const { clock, tickMs, count } = this.#deps
    const { left, from } = this.#idle
    const over = Math.min(left, Math.floor((clock.monotonic() - from) / tickMs))
    for (let i = 0; i < over; i++) count()
    this.#idle = { left: left - over, from: from + over * tickMs }
  }

  /** To be called after each input: a server that has lost its leader has fewer idle ticks than before. */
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
    // After idle ticks the next one comes by itself: if the process was held up, it reads its messages first.
    if (!wereIdle) this.#deps.onTick()
    this.#goOn()
    this.#schedule()
  }

  #goOn(): void {
    for (const resolve of this.#waiting.splice(0)) resolve()
  }
}
