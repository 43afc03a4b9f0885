import type { AbortOptions, CidText, Clock, Logger, Startable, Timer } from '@cluster/interface'
import type { Capacity } from './capacity.ts'
import type { PendingCollection } from './pending-collection.ts'

/** Debounce interval, so that pins that fail together share one garbage collection. */
const DEBOUNCE_MS = 500
/** The delay before a failed collection is retried, and between two checks of the pins whose blocks had to stay. */
const RETRY_MS = 60_000
/** The pause between two collections is this multiple of the time that the last one took, since each walks all pins. */
const PAUSE_FACTOR = 10

export interface ReclaimerDeps {
  capacity: Pick<Capacity, 'garbage' | 'own'>
  content: {
    /** Collects garbage, and returns the pins whose blocks had to stay. Throws if collecting is not safe now. */
    collectUnattended(options: { readonly isFull: boolean } & AbortOptions): Promise<readonly CidText[]>
    isAnyCollectable(kept: readonly CidText[], options: AbortOptions): Promise<boolean>
  }
  /** Set with `auto_gc`. */
  autoGc?: { readonly checkIntervalMs: number; isDue(options: AbortOptions): Promise<boolean> } | undefined
  pending?: PendingCollection | undefined
  clock: Clock
  logger: Logger
}

/**
 * Runs the collections that `Garbage` wants or `auto_gc` is due for, and retries them until they succeed. A collection
 * keeps the blocks of a pin without a confirmed replica, such as one that is just being reallocated, so a full peer
 * repeats it once those blocks can go.
 */
export class Reclaimer implements Startable {
  readonly #deps: ReclaimerDeps
  readonly #control = new AbortController()
  #kept: readonly CidText[] = []
  #notBefore = Number.NEGATIVE_INFINITY
  /** Separate from `#notBefore`, so that a routine collection never delays one that a full disk needs. */
  #routineNotBefore = Number.NEGATIVE_INFINITY
  #timer: Timer | undefined
  #running: Promise<void> | undefined
  #isFailing = false
  #saved: Promise<void> = Promise.resolve()

  constructor(deps: ReclaimerDeps) {
    this.#deps = deps
    deps.capacity.garbage.onWanted(() => {
      this.#save(true)
      this.#schedule(DEBOUNCE_MS)
    })
  }

  async start(): Promise<void> {
    if (this.#deps.autoGc) this.#schedule(DEBOUNCE_MS)
    if (this.#deps.pending?.read()) this.#deps.capacity.garbage.roomNeeded()
  }

  #save(isPending: boolean): void {
    const { pending, logger } = this.#deps
    if (this.#control.signal.aborted) return
    this.#saved = this.#saved
      .then(() => pending?.write(isPending))
      .catch((err: unknown) => logger.warn('cannot record whether a garbage collection is pending', { err }))
  }

  #schedule(delayMs: number): void {
    const { capacity, clock } = this.#deps
    if (this.#running !== undefined || this.#control.signal.aborted) return
    this.#timer?.cancel()
    const pauseMs = capacity.garbage.isUrgent ? 0 : this.#notBefore - clock.monotonic()
    this.#timer = clock.schedule(Math.max(pauseMs, delayMs), () => {
      this.#running = this.#run()
    })
  }

  async stop(): Promise<void> {
    this.#control.abort()
    this.#timer?.cancel()
    await this.#running
    await this.#saved
  }

  async #run(): Promise<void> {
    const { capacity, content, autoGc, logger } = this.#deps
    const { garbage } = capacity
    const { signal } = this.#control
    try {
      // A full disk is collected even if this fails.
      const isDue = await autoGc?.isDue({ signal }).catch((err: unknown) => garbage.isWanted || Promise.reject(err))
      if (garbage.isWanted || (this.#kept.length > 0 && (await content.isAnyCollectable(this.#kept, { signal }))))
        await this.#collect(signal)
      else if (isDue) await this.#collectDue(signal)
      else this.#isFailing = false
    } catch (err) {
      if (!signal.aborted && !this.#isFailing)
        logger.warn(`cannot collect garbage${garbage.isWanted ? ' after running out of disk space' : ''}; will retry`, {
          err,
        })
      this.#isFailing = true
    }
    this.#running = undefined
    if (garbage.isBeingFreed) this.#schedule(DEBOUNCE_MS)
    else if (garbage.isWanted || this.#kept.length > 0) this.#schedule(RETRY_MS)
    else if (autoGc) this.#schedule(autoGc.checkIntervalMs)
  }

  async #collectDue(signal: AbortSignal): Promise<void> {
    const { capacity, content, clock, logger } = this.#deps
    const startedAt = clock.monotonic()
    if (startedAt < this.#routineNotBefore) return
    try {
      await content.collectUnattended({ signal, isFull: false })
    } finally {
      this.#routineNotBefore = clock.monotonic() + PAUSE_FACTOR * (clock.monotonic() - startedAt)
    }
    this.#isFailing = false
    capacity.own.changed()
    logger.info('ran garbage collection for removed content whose grace period has ended')
  }

  async #collect(signal: AbortSignal): Promise<void> {
    const { capacity, content, clock, logger } = this.#deps
    const startedAt = clock.monotonic()
    this.#kept = await capacity.garbage.collect(() => content.collectUnattended({ signal, isFull: true }))
    this.#isFailing = false
    this.#notBefore = clock.monotonic() + PAUSE_FACTOR * (clock.monotonic() - startedAt)
    this.#save(capacity.garbage.isWanted || this.#kept.length > 0)
    capacity.own.changed()
    logger.info('ran garbage collection after running out of disk space')
  }
}
