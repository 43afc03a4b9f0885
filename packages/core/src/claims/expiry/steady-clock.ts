import type { Clock, Logger } from '@cluster/interface'
import { CLOCK_STEP_MS } from '@cluster/peer-kit'
import { type JsonFiles, SavedState, silentLogger, type Workers } from '@cluster/runtime'
import * as z from 'zod'
import { AccessClock, accessTime, unixMs } from './access-clock.ts'

/**
 * After a restart, downtime looks the same as a forward jump of the system clock. If the clock is at most this far
 * ahead of the time that was last saved to disk, it is trusted immediately.
 */
const DOWNTIME_MS = 600_000
/** How long a forward jump of the system clock is ignored, in case the clock gets corrected. */
const DISTRUST_MS = 3_600_000
const SAVE_INTERVAL_MS = 60_000

const trustedTime = z.object({
  now: unixMs,
  /**
   * A forward jump of the system clock that is not trusted yet: its size, and how much longer the peer must run before
   * it trusts the jump.
   */
  doubt: z.object({ aheadMs: z.number(), leftMs: z.number().nonnegative() }).optional(),
  /** Release 2.0.0 neither reads nor writes it. */
  access: accessTime.optional(),
})

/**
 * The time by which content is deleted. It follows the system time, but accepts a forward jump only after an hour.
 * Without the delay, a faulty time server could make pins expire on all peers at once. With `files`, the delay also
 * applies across restarts. In that case, call `load` before the first call to `now`, and `saveWith` to save the time
 * periodically.
 */
export class SteadyClock implements Pick<Clock, 'now'> {
  /** The time by which access ends. It is saved with this clock. */
  readonly access: AccessClock
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #distrustMs: number
  readonly #state: SavedState<z.output<typeof trustedTime>> | undefined
  /** The last trusted offset of the system clock from the monotonic clock. */
  #offset: number
  /** The untrusted offset, and the monotonic time from which it will be trusted. */
  #doubt: { readonly offset: number; readonly until: number } | undefined

  constructor(clock: Clock, logger: Logger, files?: JsonFiles, distrustMs = DISTRUST_MS) {
    this.access = new AccessClock(clock, logger)
    this.#distrustMs = distrustMs
    this.#clock = clock
    this.#logger = logger
    this.#state = files && new SavedState(files, 'clock.json', trustedTime)
    this.#offset = clock.now() - clock.monotonic()
  }

  /** Continues from the time that was trusted when this peer last ran. */
  async load(): Promise<void> {
    const last = await this.#state?.read(undefined).catch((err: unknown): undefined => {
      this.#logger.warn('cannot read the last trusted time: using the system clock', { err })
    })
    if (last === undefined) return
    this.access.resume(last.access ?? { now: last.now })
    const aheadMs = this.#clock.now() - last.now
    if (aheadMs <= DOWNTIME_MS) return
    const monotonic = this.#clock.monotonic()
    // If this peer was already waiting to accept a clock jump before it restarted, continue that wait instead of
    // starting over. Otherwise a peer that never stays up for an hour would never accept the new time.
    const doubt = last.doubt ?? { aheadMs, leftMs: DISTRUST_MS }
    this.#offset = last.now - monotonic
    this.#doubt = { offset: this.#offset + doubt.aheadMs, until: monotonic + Math.min(doubt.leftMs, DISTRUST_MS) }
    this.#logger.warn(
      `this peer was down, or its clock jumped forward: pins that have expired since ${new Date(last.now).toISOString()} ` +
        `are kept until it has run for ${Math.ceil(doubt.leftMs / 60_000)} more minutes, in case the clock is wrong`,
      { aheadMs },
    )
  }

  /** Call this after `load`. */
  saveWith(workers: Workers): void {
    if (this.#state === undefined) return
    workers.add({ name: 'saving the trusted time', intervalMs: SAVE_INTERVAL_MS, run: () => this.#save() }).trigger()
  }

  /** Saves the time once more. */
  async stop(): Promise<void> {
    await this.#save().catch((err: unknown) => this.#logger.warn('cannot save the trusted time', { err }))
  }

  now(): number {
    const monotonic = this.#clock.monotonic()
    const offset = this.#clock.now() - monotonic
    if (this.#doubt !== undefined && monotonic >= this.#doubt.until) {
      // Trust only the jump whose waiting period has ended. If the clock has jumped again since, that jump gets its own
      // waiting period.
      this.#offset = Math.min(offset, this.#doubt.offset)
      this.#doubt = undefined
    }
    const aheadMs = offset - this.#offset
    if (aheadMs <= CLOCK_STEP_MS) {
      this.#offset = offset
      this.#doubt = undefined
    } else if (this.#doubt === undefined) {
      this.#doubt = { offset, until: monotonic + this.#distrustMs }
      this.#logger.warn('the system clock jumped forward: pins that expire as a result are kept for an hour', {
        aheadMs,
      })
    }
    return monotonic + this.#offset
  }

  /**
   * A clock that also ignores a forward jump for `ms` while this peer runs. By then every period of that length that had
   * begun is over, so that no jump cuts one short.
   */
  forPeriodsOf(ms: number): Pick<Clock, 'now'> {
    const slow = new SteadyClock(this.#clock, silentLogger, undefined, ms)
    return { now: () => Math.min(this.now(), slow.now()) }
  }

  async #save(): Promise<void> {
    if (this.#state === undefined) return
    const now = this.now()
    const doubt = this.#doubt && {
      aheadMs: this.#doubt.offset - this.#offset,
      leftMs: Math.max(0, this.#doubt.until - this.#clock.monotonic()),
    }
    await this.#state.write({ now, doubt, access: this.access.toSaved() })
  }
}
