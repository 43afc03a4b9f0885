import type { Clock, Logger, Startable } from '@cluster/interface'
import { Loop } from './loop.ts'

/** If the clock of the machine jumps ahead by more than this, the clock counts as set to a new time. */
const STEP_MS = 60_000
/** A peer cannot tell downtime from a clock that was set ahead. It believes this much downtime at once. */
const DOWNTIME_MS = 600_000
/** For this time, the new setting is not believed: it may be corrected. */
const DOUBT_MS = 3_600_000
const SAVE_INTERVAL_MS = 60_000

export interface TrustedTime {
  /** Unix milliseconds. */
  readonly now: number
  /** A jump ahead that is not believed yet, and the running time that is left until it is. */
  readonly doubt?: { readonly aheadMs: number; readonly leftMs: number } | undefined
}

export interface TrustedTimeStore {
  /** Undefined if none was written. Throws DATA_DAMAGED. */
  read(): Promise<TrustedTime | undefined>
  /** Throws DISK_FAILED. */
  write(time: TrustedTime): Promise<void>
}

/**
 * The time of the machine. If its clock is set ahead, the new time counts only after an hour. Otherwise a wrong time
 * server could let the pins expire on all peers at once. With a store, this holds across restarts: call `load` before
 * the first `now`, and `start` to keep the store current.
 */
export class SteadyClock implements Pick<Clock, 'now'>, Startable {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #store: TrustedTimeStore | undefined
  readonly #saving: Loop
  /** How far the clock of the machine was ahead of the monotonic clock when it was last believed. */
  #offset: number
  /** The offset that is doubted, and the monotonic time from which it is believed. */
  #doubt: { readonly offset: number; readonly until: number } | undefined

  constructor(clock: Clock, logger: Logger, store?: TrustedTimeStore) {
    this.#clock = clock
    this.#logger = logger
    this.#store = store
    this.#offset = clock.now() - clock.monotonic()
    const run = async () => void (await this.#save())
    this.#saving = new Loop({ name: 'saving the trusted time', intervalMs: SAVE_INTERVAL_MS, clock, logger, run })
  }

  /** Continues from the time that was trusted when this peer last ran. */
  async load(): Promise<void> {
    const last = await this.#store?.read().catch((err: unknown): undefined => {
      this.#logger.warn('cannot read the last trusted time: the clock of this machine is believed', { err })
    })
    if (last === undefined) return
    const aheadMs = this.#clock.now() - last.now
    if (aheadMs <= DOWNTIME_MS) return
    const monotonic = this.#clock.monotonic()
    // The wait continues, so that it also ends for a peer that never runs for an hour.
    const doubt = last.doubt ?? { aheadMs, leftMs: DOUBT_MS }
    this.#offset = last.now - monotonic
    this.#doubt = { offset: this.#offset + doubt.aheadMs, until: monotonic + Math.min(doubt.leftMs, DOUBT_MS) }
    this.#logger.warn(
      `this peer was off, or its clock was set ahead: pins that have expired since ${new Date(last.now).toISOString()} ` +
        `stay until it has run for ${Math.ceil(doubt.leftMs / 60_000)} more minutes, in case the clock is wrong`,
      { aheadMs },
    )
  }

  async start(): Promise<void> {
    if (this.#store !== undefined) await this.#saving.start()
  }

  async stop(): Promise<void> {
    await this.#saving.stop()
    await this.#save().catch((err: unknown) => this.#logger.warn('cannot save the trusted time', { err }))
  }

  now(): number {
    const monotonic = this.#clock.monotonic()
    const offset = this.#clock.now() - monotonic
    if (this.#doubt !== undefined && monotonic >= this.#doubt.until) {
      // A further jump during the wait gets a wait of its own.
      this.#offset = Math.min(offset, this.#doubt.offset)
      this.#doubt = undefined
    }
    const aheadMs = offset - this.#offset
    if (aheadMs <= STEP_MS) {
      this.#offset = offset
      this.#doubt = undefined
    } else if (this.#doubt === undefined) {
      this.#doubt = { offset, until: monotonic + DOUBT_MS }
      this.#logger.warn('the clock of this machine was set ahead: pins that expire because of that stay for an hour', {
        aheadMs,
      })
    }
    return monotonic + this.#offset
  }

  async #save(): Promise<void> {
    if (this.#store === undefined) return
    const now = this.now()
    const doubt = this.#doubt && {
      aheadMs: this.#doubt.offset - this.#offset,
      leftMs: Math.max(0, this.#doubt.until - this.#clock.monotonic()),
    }
    await this.#store.write({ now, doubt })
  }
}
