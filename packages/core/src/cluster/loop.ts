import type { Clock, Logger, Startable, Timer } from '@cluster/interface'
import { isIpfsAway } from '../ipfs-away.ts'

export interface LoopOptions {
  name: string
  /** If this is a function, it is called after each run. */
  intervalMs: number | (() => number)
  clock: Clock
  logger: Logger
  /** May give the milliseconds until the next run. Otherwise that is the interval. */
  run: (signal: AbortSignal) => Promise<number | undefined>
}

/** Runs a task at once, and again an interval after each run has ended. It goes on when a run fails. */
export class Loop implements Startable {
  readonly #options: LoopOptions
  readonly #control = new AbortController()
  #timer: Timer | undefined
  #running: Promise<void> | undefined
  #again = false
  #isFailing = false

  constructor(options: LoopOptions) {
    this.#options = options
  }

  async start(): Promise<void> {
    this.trigger()
  }

  async stop(): Promise<void> {
    this.#control.abort()
    this.#timer?.cancel()
    await this.#running
  }

  /** Runs now, or once more right after the run that is under way. */
  trigger(): void {
    if (this.#control.signal.aborted) return
    if (this.#running !== undefined) {
      this.#again = true
      return
    }
    this.#timer?.cancel()
    this.#running = this.#once()
  }

  async #once(): Promise<void> {
    const { name, intervalMs, clock, logger, run } = this.#options
    const { signal } = this.#control
    const usual = () => (typeof intervalMs === 'number' ? intervalMs : intervalMs())
    let next: number | undefined
    try {
      next = await run(signal)
      this.#isFailing = false
    } catch (err) {
      // An error is logged once, until a run has succeeded.
      const isNews = !signal.aborted && !this.#isFailing && !isIpfsAway(err)
      if (isNews) logger.error('a periodic task failed and is tried again', { name, err })
      this.#isFailing ||= isNews
    }
    this.#running = undefined
    if (signal.aborted) return
    if (this.#again) {
      this.#again = false
      this.trigger()
    } else {
      this.#timer = clock.schedule(next ?? usual(), () => this.trigger())
    }
  }
}
