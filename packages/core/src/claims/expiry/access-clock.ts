import type { Clock, Logger } from '@cluster/interface'
import { CLOCK_STEP_MS } from '@cluster/peer-kit'
import * as z from 'zod'

/**
 * How long a peer runs with a clock that was set back before it accepts that clock. A clock that was ahead from the
 * first start looks the same once it is corrected, and must not keep every new link and token expired for good.
 */
const BEHIND_MAX_MS = 24 * 3_600_000
const SKIPS_MAX = 16

export const unixMs = z.number().nonnegative().max(8.64e15)

export const accessTime = z.object({
  now: unixMs,
  /** How long the peer has run with a system clock that is behind `now`. */
  behindForMs: z.number().nonnegative().optional(),
  skips: z.array(z.object({ from: unixMs, to: unixMs })).optional(),
})
type AccessTime = z.output<typeof accessTime>

/** Time that this peer has not seen pass, because it was down or its clock jumped. */
interface Skip {
  /** The offset from the monotonic clock before the skip. With it, the peer counts what the time is at least. */
  readonly offset: number
  /** The system time after the skip. */
  readonly to: number
}

/**
 * The time by which links, tokens and all other access end: the later of the system time, and the time that this peer
 * has counted. So it follows a forward jump at once, and keeps running when the system clock is set back.
 *
 * A clock that was wrongly ahead is corrected to a time that the peer has skipped. Such a step back is followed at once.
 */
export class AccessClock implements Pick<Clock, 'now'> {
  readonly #clock: Clock
  readonly #logger: Logger
  /** The accepted offset of the system clock from the monotonic clock. */
  #offset: number
  /** Bridges the steps back that are too small to be told from the adjustments of a time server. */
  #latest = 0
  /** The monotonic time at which the system clock was set back. */
  #behindSince: number | undefined
  #skips: readonly Skip[] = []

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock
    this.#logger = logger
    this.#offset = clock.now() - clock.monotonic()
  }

  /** Continues from what `toSaved` returned when this peer last ran. */
  resume({ now, behindForMs, skips = [] }: AccessTime): void {
    const monotonic = this.#clock.monotonic()
    this.#offset = now - monotonic
    this.#latest = now
    this.#skips = skips.map(({ from, to }) => ({ offset: from - monotonic, to }))
    this.#behindSince = behindForMs === undefined ? undefined : monotonic - behindForMs
    this.now()
  }

  toSaved(): AccessTime {
    const now = this.now()
    const monotonic = this.#clock.monotonic()
    const skips = this.#openSkips(monotonic).map(({ offset, to }) => ({ from: monotonic + offset, to }))
    return { now, skips, ...(this.#behindSince !== undefined && { behindForMs: monotonic - this.#behindSince }) }
  }

  now(): number {
    const monotonic = this.#clock.monotonic()
    const system = this.#clock.now()
    const counted = monotonic + this.#offset
    if (system > counted + CLOCK_STEP_MS) {
      this.#skips = [...this.#skips, { offset: this.#offset, to: system }]
      this.#skips = this.#openSkips(monotonic)
    } else if (system < counted - CLOCK_STEP_MS) {
      if (!this.#acceptsStepBack(system, monotonic)) return this.#keepCounting(counted, monotonic)
      this.#skips = this.#skips.map(({ offset, to }) => ({ offset, to: Math.min(to, system) }))
      this.#latest = system
    }
    this.#offset = system - monotonic
    this.#behindSince = undefined
    this.#latest = Math.max(this.#latest, system)
    return this.#latest
  }

  #acceptsStepBack(system: number, monotonic: number): boolean {
    return (
      this.#skips.some(({ offset, to }) => monotonic + offset - CLOCK_STEP_MS <= system && system < to) ||
      monotonic - (this.#behindSince ?? monotonic) >= BEHIND_MAX_MS
    )
  }

  #keepCounting(counted: number, monotonic: number): number {
    this.#latest = Math.max(this.#latest, Math.round(counted))
    if (this.#behindSince === undefined)
      this.#logger.warn(
        'the system clock was set back: for a day, links and tokens expire by the former time. Fix: correct the clock. ' +
          'If it is right now, stop this peer and delete clock.json in its data directory',
        { formerTime: new Date(this.#latest).toISOString() },
      )
    this.#behindSince ??= monotonic
    return this.#latest
  }

  /** The longest of the skips that a correction can still lead into. */
  #openSkips(monotonic: number): readonly Skip[] {
    const leftMs = ({ offset, to }: Skip) => to - (monotonic + offset)
    return this.#skips
      .filter((skip) => leftMs(skip) > 0)
      .sort((a, b) => leftMs(b) - leftMs(a))
      .slice(0, SKIPS_MAX)
  }
}
