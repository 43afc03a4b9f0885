import type { ListOptions } from '@cluster/interface'
import { cidToBytes } from '@cluster/runtime/forms'
import { keyAfter, META_KEY } from './pin-level.ts'
import type { Level } from './stores.ts'

/** One key is cached for every `STEP` pins. Reading `STEP` keys from the store takes about 30 ms. */
const STEP = 10_000
/**
 * The cache expires after this many log entries, since each pin or unpin can shift the offset of every cached key by
 * one.
 */
const DRIFT_MAX = 1_000

/**
 * Finds the key at which a listing with an offset starts. It caches the keys at some offsets, so that a listing that
 * skips a million pins need not count them every time.
 */
export class PositionCache {
  #level: Level | undefined
  #since: number = 0
  /** The keys of the 10,000th pin, the 20,000th pin, and so on. */
  #keys: Uint8Array[] = []

  /** Returns the key just before the first pin that the listing should yield. */
  find(level: Level, applied: number, { after, skip = 0, signal }: ListOptions): Promise<Uint8Array> {
    if (after !== undefined) return keyAfter(level, cidToBytes(after), skip, { signal })
    if (level !== this.#level || applied - this.#since > DRIFT_MAX) {
      this.#level = level
      this.#since = applied
      this.#keys = []
    }
    const keys = this.#keys
    const known = Math.min(Math.floor(skip / STEP), keys.length)
    const position = known * STEP
    return keyAfter(level, keys[known - 1] ?? META_KEY, skip - position, {
      signal,
      // A batch is smaller than `STEP`, so at most one of its keys needs to be cached.
      onKeys: (done, passed) => {
        const key = passed[(keys.length + 1) * STEP - position - done - 1]
        if (key !== undefined) keys.push(key)
      },
    })
  }
}
