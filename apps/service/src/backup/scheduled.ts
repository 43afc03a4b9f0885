import { isDeepStrictEqual } from 'node:util'
import { pause, within } from '@cluster/runtime'
import { type BackupDeps, BackupSchedule } from './schedule.ts'
import type { BackupSettings } from './section.ts'

/** The schedule is polled, because a timer for a day would not count the time for which a machine sleeps. */
const POLL_MS = 2_000
/** How long the last backup may delay a shutdown. It needs a leader, which may be stopping too. */
const STOP_MS = 1_000

/** Runs a `BackupSchedule`, and replaces it when the settings change. */
export class ScheduledBackups {
  #deps: BackupDeps | undefined
  #settings: BackupSettings | undefined
  #schedule: BackupSchedule | undefined
  #control = new AbortController()
  #running = Promise.resolve()
  #isStopped = false
  #hasTried = false

  /** False until the first backup that was due has succeeded or failed. Until then, its absence is no fault. */
  get hasTried(): boolean {
    return this.#hasTried
  }

  /** Call this once the peer is ready. */
  start(deps: BackupDeps, settings: BackupSettings): void {
    this.#deps = deps
    this.configure(settings)
  }

  configure(settings: BackupSettings): void {
    const deps = this.#deps
    if (deps === undefined || this.#isStopped || isDeepStrictEqual(settings, this.#settings)) return
    this.#settings = settings
    this.#control.abort()
    this.#control = new AbortController()
    const { signal } = this.#control
    const schedule = settings.intervalMs === 0 ? undefined : new BackupSchedule(deps, settings)
    this.#schedule = schedule
    this.#hasTried = false
    // The former schedule may hang on its disk, so this one does not wait for it.
    this.#running = schedule ? this.#run(schedule, deps, signal) : Promise.resolve()
  }

  /** Backs up the last changes, if that is quick. Never rejects. */
  async stop(): Promise<void> {
    if (this.#isStopped) return
    this.#isStopped = true
    this.#control.abort()
    if (this.#deps === undefined) return
    const { clock, logger } = this.#deps
    await within(clock, STOP_MS, {}, async ({ signal }) => {
      await this.#running
      await this.#schedule?.saveChanges(signal)
    }).catch((err: unknown) => logger.debug('the last changes of the pinset are not backed up', { err }))
  }

  async #run(schedule: BackupSchedule, { clock }: BackupDeps, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      if (await schedule.step(signal)) this.#hasTried = true
      // `pause` only rejects when `signal` aborts, which also ends the loop.
      await pause(clock, POLL_MS, signal).catch(() => undefined)
    }
  }
}
