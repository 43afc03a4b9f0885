import type { ListOptions } from '@cluster/interface'
import { cidToBytes } from '@cluster/interface/forms'
import type { Index } from '@cluster/raft'
import { keyBehind, META_KEY } from './pin-level.ts'
import type { Level } from './stores.ts'

/** Between two known places. To read so many keys takes some 30 ms. */
const STEP = 10_000
/** After so many log entries the places are not used any more: each entry may have moved them by one. */
const DRIFT_MAX = 1_000

/** Finds where a list begins. It remembers some places, so that a list that skips a million pins need not count them each time. */
export class Places {
  #level: Level | undefined
  #since: Index = 0
  /** The keys of pin 10,000, 20,000 and so on. */
  #keys: Uint8Array[] = []

  /** The key before the first one of the list. */
  find(level: Level, applied: Index, { after, skip = 0, signal }: ListOptions): Promise<Uint8Array> {
    if (after !== undefined) return keyBehind(level, cidToBytes(after), skip, { signal })
    if (level !== this.#level || applied - this.#since > DRIFT_MAX) {
      this.#level = level
      this.#since = applied
      this.#keys = []
    }
    const keys = this.#keys
    const known = Math.min(Math.floor(skip / STEP), keys.length)
    const position = known * STEP
    return keyBehind(level, keys[known - 1] ?? META_KEY, skip - position, {
      signal,
      // They are fewer than a step, so that at most one of them is a place.
      onKeys: (done, passed) => {
        const key = passed[(keys.length + 1) * STEP - position - done - 1]
        if (key !== undefined) keys.push(key)
      },
    })
  }
}
