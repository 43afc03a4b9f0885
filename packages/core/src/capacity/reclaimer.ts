import type { AbortOptions, Clock, Logger, Timer } from '@cluster/interface'

/** Pins that fail together share one collection. */
const GATHER_MS = 500
const PAUSE_MS = 60_000
/** A collection holds up pins and adds. The pause after it is this many times as long as it took. */
const PAUSE_FACTOR = 10

export interface ReclaimerDeps {
  /** Collects garbage. Throws if that is not safe now. */
  collect: (options: AbortOptions) => Promise<void>
  clock: Clock
  logger: Logger
}

/** Collects garbage after the disk has filled up, to release the blocks of what did not fit. Retries until it succeeds. */
export class Reclaimer {
  readonly #deps: ReclaimerDeps
  readonly #control = new AbortController()
  #isWanted = false
  #notBefore = Number.NEGATIVE_INFINITY
  #timer: Timer | undefined
  #running: Promise<void> | undefined
  #isFailing = false

  constructor(deps: ReclaimerDeps) {
    this.#deps = deps
  }

  request(): void {
    const { clock } = this.#deps
    this.#isWanted = true
    if (this.#timer !== undefined || this.#control.signal.aborted) return
    this.#timer = clock.schedule(Math.max(this.#notBefore - clock.monotonic(), GATHER_MS), () => {
      this.#running = this.#run()
    })
  }

  async stop(): Promise<void> {
    this.#control.abort()
    this.#timer?.cancel()
    await this.#running
  }

  async #run(): Promise<void> {
    const { collect, clock, logger } = this.#deps
    const { signal } = this.#control
    const startedAt = clock.monotonic()
    this.#isWanted = false
    try {
      await collect({ signal })
      this.#isFailing = false
      logger.info('collected garbage to release the blocks of content that did not fit')
    } catch (err) {
      if (!signal.aborted && !this.#isFailing)
        logger.warn('cannot release the blocks of content that did not fit yet', { err })
      this.#isFailing = true
      this.#isWanted = true
    }
    const now = clock.monotonic()
    this.#notBefore = now + Math.max(PAUSE_MS, PAUSE_FACTOR * (now - startedAt))
    this.#timer = undefined
    if (this.#isWanted) this.request()
  }
}
