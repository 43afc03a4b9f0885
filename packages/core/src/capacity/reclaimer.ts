import type { AbortOptions, Clock, Logger, Startable, Timer } from '@cluster/interface'
import type { Capacity } from './capacity.ts'

/** Debounce interval, so that pins that fail together share one garbage collection. */
const DEBOUNCE_MS = 500
const PAUSE_MS = 60_000
/**
 * The pause between two garbage collections is this multiple of the time that the last one took. The pause is needed
 * because pinning and uploading have to wait while a collection runs.
 */
const PAUSE_FACTOR = 10

export interface ReclaimerDeps {
  capacity: Pick<Capacity, 'onGarbage' | 'own'>
  /** Collects garbage. Throws if that is not safe now. */
  collect: (options: AbortOptions) => Promise<void>
  clock: Clock
  logger: Logger
}

/**
 * Runs garbage collection after the disk has filled up, to free the blocks of failed pins. Retries until it succeeds.
 */
export class Reclaimer implements Startable {
  readonly #deps: ReclaimerDeps
  readonly #control = new AbortController()
  #isWanted = false
  #notBefore = Number.NEGATIVE_INFINITY
  #timer: Timer | undefined
  #running: Promise<void> | undefined
  #isFailing = false

  constructor(deps: ReclaimerDeps) {
    this.#deps = deps
    deps.capacity.onGarbage(() => this.#request())
  }

  async start(): Promise<void> {}

  #request(): void {
    const { clock } = this.#deps
    this.#isWanted = true
    if (this.#timer !== undefined || this.#control.signal.aborted) return
    this.#timer = clock.schedule(Math.max(this.#notBefore - clock.monotonic(), DEBOUNCE_MS), () => {
      this.#running = this.#run()
    })
  }

  async stop(): Promise<void> {
    this.#control.abort()
    this.#timer?.cancel()
    await this.#running
  }

  async #run(): Promise<void> {
    const { capacity, collect, clock, logger } = this.#deps
    const { signal } = this.#control
    const startedAt = clock.monotonic()
    this.#isWanted = false
    try {
      await collect({ signal })
      capacity.own.changed()
      this.#isFailing = false
      logger.info(
        'ran garbage collection to delete the blocks left by a pin, upload or download that ran out of disk space',
      )
    } catch (err) {
      if (!signal.aborted && !this.#isFailing)
        logger.warn(
          'cannot delete the blocks left by a pin, upload or download that ran out of disk space; will retry',
          { err },
        )
      this.#isFailing = true
      this.#isWanted = true
    }
    const now = clock.monotonic()
    this.#notBefore = now + Math.max(PAUSE_MS, PAUSE_FACTOR * (now - startedAt))
    this.#timer = undefined
    if (this.#isWanted) this.#request()
  }
}
