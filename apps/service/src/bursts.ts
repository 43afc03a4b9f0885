import type { Clock } from '@cluster/interface'

/**
 * Maximum log lines of one kind per rate-limiting period. Further lines are suppressed, and their count is logged when
 * the period ends.
 */
const LINES_MAX = 20
/** Length of the first rate-limiting period. Each following period is twice as long, up to `PERIOD_MAX_MS`. */
const FIRST_PERIOD_MS = 10_000
const PERIOD_MAX_MS = 60_000
/**
 * Maximum number of distinct log messages that the rate limiter tracks. A limit is needed because some messages contain
 * a peer name or an address, so there can be any number of them.
 */
const KINDS_MAX = 1_000

interface Burst {
  lengthMs: number
  endsAt: number
  remaining: number
  /** Number of suppressed lines of this kind. */
  suppressed: number
  summarize: (suppressed: number) => void
}

/** Rate-limits repeated log lines: writes the first few of each kind, then a count of the suppressed ones. */
export class Bursts {
  readonly #clock: Pick<Clock, 'monotonic' | 'schedule'>
  readonly #bursts = new Map<string, Burst>()

  constructor(clock: Pick<Clock, 'monotonic' | 'schedule'>) {
    this.#clock = clock
  }

  /** Returns whether a line may be written. If not, `summarize` is called once at the end of the period. */
  admits(kind: string, summarize: (suppressed: number) => void): boolean {
    const known = this.#bursts.get(kind)
    const isExpired = known === undefined || (known.suppressed === 0 && known.endsAt <= this.#clock.monotonic())
    const burst = isExpired ? this.#begin(kind, FIRST_PERIOD_MS) : known
    if (burst.remaining > 0) {
      burst.remaining--
      return true
    }
    burst.summarize = summarize
    if (burst.suppressed++ === 0) {
      this.#clock.schedule(burst.endsAt - this.#clock.monotonic(), () => {
        if (burst.suppressed === 0) return
        this.#begin(kind, Math.min(2 * burst.lengthMs, PERIOD_MAX_MS))
        this.#end(burst)
      })
    }
    return false
  }

  /** Logs the counts of all lines suppressed so far. Call this before the process exits. */
  end(): void {
    for (const burst of this.#bursts.values()) this.#end(burst)
  }

  #begin(kind: string, lengthMs: number): Burst {
    if (this.#bursts.size >= KINDS_MAX) this.#forget()
    const endsAt = this.#clock.monotonic() + lengthMs
    const burst: Burst = { lengthMs, endsAt, remaining: LINES_MAX, suppressed: 0, summarize: () => undefined }
    this.#bursts.set(kind, burst)
    return burst
  }

  #end(burst: Burst): void {
    const { suppressed, summarize } = burst
    burst.suppressed = 0
    if (suppressed > 0) summarize(suppressed)
  }

  #forget(): void {
    for (const [kind, { suppressed }] of this.#bursts) if (suppressed === 0) this.#bursts.delete(kind)
  }
}
