import type { AbortOptions, CidText, Clock, Logger, Startable, Timer } from '@cluster/interface'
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
  content: {
    /** Collects garbage, and returns the pins whose blocks had to stay. Throws if collecting is not safe now. */
    collectUnattended(options: AbortOptions): Promise<readonly CidText[]>
    isAnyCollectable(kept: readonly CidText[], options: AbortOptions): Promise<boolean>
  }
  clock: Clock
  logger: Logger
}

/**
 * Runs garbage collection after the disk has filled up, to free the blocks of failed pins. Retries until it succeeds.
 * A collection keeps the blocks of a pin without a confirmed replica, such as one that is just being reallocated. A full
 * peer starts no download that would ask for another collection, so this class also repeats it once those blocks can go.
 */
export class Reclaimer implements Startable {
  readonly #deps: ReclaimerDeps
  readonly #control = new AbortController()
  #isWanted = false
  #kept: readonly CidText[] = []
  #notBefore = Number.NEGATIVE_INFINITY
  #timer: Timer | undefined
  #running: Promise<void> | undefined
  #isFailing = false

  constructor(deps: ReclaimerDeps) {
    this.#deps = deps
    deps.capacity.onGarbage(() => {
      this.#isWanted = true
      this.#schedule()
    })
  }

  async start(): Promise<void> {}

  #schedule(): void {
    const { clock } = this.#deps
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
    const { content, clock, logger } = this.#deps
    const { signal } = this.#control
    const startedAt = clock.monotonic()
    try {
      if (this.#isWanted || (await content.isAnyCollectable(this.#kept, { signal }))) await this.#collect(signal)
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
    if (this.#isWanted || this.#kept.length > 0) this.#schedule()
  }

  async #collect(signal: AbortSignal): Promise<void> {
    const { capacity, content, logger } = this.#deps
    this.#isWanted = false
    this.#kept = await content.collectUnattended({ signal })
    capacity.own.changed()
    this.#isFailing = false
    logger.info(
      'ran garbage collection to delete the blocks left by a pin, upload or download that ran out of disk space',
    )
  }
}
