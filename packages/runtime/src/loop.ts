import { type Clock, isClusterError, type Logger, type Startable, type Timer } from '@cluster/interface'

export interface LoopOptions {
  name: string
  /** The delay between runs. If this is a function, it is called after each run, so that the interval can change. */
  intervalMs: number | (() => number)
  clock: Clock
  logger: Logger
  /** May return the delay until the next run, in milliseconds. The default is the interval. */
  run: (signal: AbortSignal) => Promise<number | undefined>
}

/** Runs a task immediately, then again one interval after each run finishes. A failed run does not stop the loop. */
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

  /** Runs the task now, or right after the current run if one is in progress. */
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
      // The connector logs an unreachable IPFS node itself, and consensus may stop before this loop does.
      const isExpected = signal.aborted || isClusterError(err, 'IPFS_UNREACHABLE') || isClusterError(err, 'STOPPED')
      const isFirstFailure = !isExpected && !this.#isFailing
      if (isFirstFailure) logger.error('a periodic task failed and will be retried', { name, err })
      this.#isFailing ||= isFirstFailure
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
