import type { AbortOptions, CidText, Clock, Logger, Startable } from '@cluster/interface'
import { type Loop, Stopwatch, type Workers } from '@cluster/runtime'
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
  workers: Workers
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
  readonly #loop: Loop
  #kept: readonly CidText[] = []
  #notBefore = Number.NEGATIVE_INFINITY
  /** Separate from `#notBefore`, so that a routine collection never delays one that a full disk needs. */
  #routineNotBefore = Number.NEGATIVE_INFINITY
  #routine: Promise<unknown> | undefined
  #isStopped = false
  #saved: Promise<void> = Promise.resolve()

  constructor(deps: ReclaimerDeps) {
    this.#deps = deps
    const intervalMs = () => this.#afterPause(this.#intervalMs)
    this.#loop = deps.workers.add({
      name: 'collecting garbage',
      logger: deps.logger,
      intervalMs,
      run: (signal) => this.#run(signal),
    })
    deps.capacity.garbage.onWanted(() => {
      this.#save(true)
      this.#loop.runIn(this.#afterPause(DEBOUNCE_MS))
    })
  }

  async start(): Promise<void> {
    if (this.#deps.autoGc) this.#loop.runIn(DEBOUNCE_MS)
    if (this.#deps.pending?.read()) this.#deps.capacity.garbage.roomNeeded()
  }

  #save(isPending: boolean): void {
    const { pending, logger } = this.#deps
    if (this.#isStopped) return
    this.#saved = this.#saved
      .then(() => pending?.write(isPending))
      .catch((err: unknown) => logger.warn('cannot record whether a garbage collection is pending', { err }))
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#loop.stop()
    await this.#saved
  }

  get #intervalMs(): number {
    const { capacity, autoGc } = this.#deps
    if (capacity.garbage.isBeingFreed) return DEBOUNCE_MS
    if (capacity.garbage.isWanted || this.#kept.length > 0) return RETRY_MS
    return autoGc?.checkIntervalMs ?? Number.POSITIVE_INFINITY
  }

  #afterPause(delayMs: number): number {
    const { capacity, clock } = this.#deps
    return capacity.garbage.isUrgent ? delayMs : Math.max(delayMs, this.#notBefore - clock.monotonic())
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { capacity, content, autoGc } = this.#deps
    const { garbage } = capacity
    // A full disk is collected even if this fails.
    const isDue = await autoGc?.isDue({ signal }).catch((err: unknown) => garbage.isWanted || Promise.reject(err))
    if (garbage.isWanted || (this.#kept.length > 0 && (await content.isAnyCollectable(this.#kept, { signal }))))
      await this.#collect(signal)
    else if (isDue) await this.#collectDue(signal)
  }

  async #collectDue(signal: AbortSignal): Promise<void> {
    const { capacity, content, clock, logger } = this.#deps
    // A rest after a failure must not count as a success.
    if (clock.monotonic() < this.#routineNotBefore) return void (await this.#routine)
    using work = new Stopwatch(clock)
    try {
      this.#routine = content.collectUnattended({ signal, isFull: false })
      await this.#routine
    } finally {
      this.#routineNotBefore = clock.monotonic() + PAUSE_FACTOR * work.read()
    }
    capacity.own.changed()
    logger.info('ran garbage collection for removed content whose grace period has ended')
  }

  async #collect(signal: AbortSignal): Promise<void> {
    const { capacity, content, clock, logger } = this.#deps
    using work = new Stopwatch(clock)
    this.#kept = await capacity.garbage.collect(() => content.collectUnattended({ signal, isFull: true }))
    this.#notBefore = clock.monotonic() + PAUSE_FACTOR * work.read()
    this.#save(capacity.garbage.isWanted || this.#kept.length > 0)
    capacity.own.changed()
    logger.info('ran garbage collection after running out of disk space')
  }
}
