import { type AbortOptions, type Pin, pinOf } from '@cluster/interface'
import { sizeFromRoot } from '@cluster/peer-kit'
import { Stopwatch, type Workers } from '@cluster/runtime'
import type { UndoDeps } from './deps.ts'
import { fillGap } from './sync.ts'

const INTERVAL_MS = 60_000
/**
 * A short delay, used in two cases: before another attempt to fetch missing history entries, and before measuring again
 * how much removed content is kept for undo.
 */
const SOON_MS = 1_000

/**
 * Fetches missing history entries from other peers, ends grace periods, enforces the retention and size limits, and
 * measures how much content is held for undo.
 */
export class HistoryMaintenance {
  readonly #deps: UndoDeps
  #hasChanged = true
  #hadGap = false
  #nextExpiry = 0
  #pausedUntil = 0

  constructor(deps: UndoDeps, workers: Workers) {
    const { history } = deps
    this.#deps = deps
    const loop = workers.add({ name: 'maintaining the history', intervalMs: INTERVAL_MS, run: (s) => this.#run(s) })
    history.onChange(() => {
      this.#hadGap ||= history.gap !== undefined
      if (!this.#hasChanged) loop.trigger()
      this.#hasChanged = true
    })
  }

  async #run(signal: AbortSignal): Promise<number | undefined> {
    const { history, tracker, capacity, clock, steadyClock, logger } = this.#deps
    const options = { signal }
    this.#hadGap ||= history.gap !== undefined
    await history.grace.followClock(options)
    if (!(await fillGap(this.#deps, options))) return SOON_MS
    // The tracker postponed all unpins while history entries were missing, so run those unpins now.
    if (this.#hadGap) await tracker.released.unpinAll(options)
    this.#hadGap = history.gap !== undefined
    const now = steadyClock.now()
    if (now >= this.#nextExpiry) {
      for await (const cids of history.grace.release(({ until }) => until <= now, options)) {
        capacity.sizes.forget(cids)
        await tracker.released.unpin(cids)
      }
    }
    const dropped = await history.prune(now, (cid) => tracker.released.isPending(cid), options)
    if (dropped > 0)
      logger.warn(
        'the undo history is full and is dropping entries before history_retention has passed: raise history_max_bytes',
        { dropped },
      )
    if (this.#hasChanged && clock.monotonic() >= this.#pausedUntil) {
      using work = new Stopwatch(clock)
      await this.#measure(options)
      // During a long bulk removal, the content that is kept for undo changes constantly. Spend at most 10% of the time
      // measuring its size.
      this.#pausedUntil = clock.monotonic() + Math.max(9 * work.read(), SOON_MS)
    }
    const next = this.#hasChanged ? this.#pausedUntil - clock.monotonic() : this.#nextExpiry - steadyClock.now()
    return Math.min(Math.max(next, SOON_MS), INTERVAL_MS)
  }

  async #measure(options: AbortOptions): Promise<void> {
    const { history, tracker, capacity } = this.#deps
    this.#hasChanged = false
    const held = { pins: 0, bytes: 0 }
    let nextExpiry = Number.POSITIVE_INFINITY
    this.#nextExpiry = 0
    await history.flush()
    for await (const chunk of history.gracePeriods.listPinned(options)) {
      const pins: Pin[] = []
      for (const [cid, period] of chunk) {
        const { until, maxDepth } = period
        if (!history.gracePeriods.mayBeShared(period)) nextExpiry = Math.min(nextExpiry, until)
        if (await tracker.released.isPending(cid)) pins.push({ ...pinOf(cid), maxDepth })
      }
      const sizes = await capacity.sizes.known.cached(pins)
      held.pins += pins.length
      for (const [i, pin] of pins.entries()) held.bytes += sizes[i] ?? (await this.#sizeFromRoot(pin, options))
    }
    this.#nextExpiry = nextExpiry
    capacity.own.holds(held)
  }

  /**
   * Reads a pin's size from its root block. Returns 0 if that block is unreadable or declares no size, so the total may
   * be too low.
   */
  async #sizeFromRoot(pin: Pin, options: AbortOptions): Promise<number> {
    const { ipfs, capacity } = this.#deps
    const root = await ipfs.blockGet(pin.cid, { ...options, isOffline: true }).catch(() => undefined)
    options.signal?.throwIfAborted()
    const size = root && sizeFromRoot(pin.cid, pin.maxDepth, root)
    if (size !== undefined) capacity.sizes.known.record(pin, size)
    return size ?? 0
  }
}
