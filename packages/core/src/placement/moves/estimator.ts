import type { MoveProgress } from '@cluster/interface'
import type { Sample } from '../reconciler/pending-copies.ts'

/** The rate is the average over this time. It is long, because bytes count only when their pin is complete. */
const WINDOW_MS = 300_000
/** Over a shorter time, the rate would be that of the first few pins. */
export const RATE_FROM_MS = 2_000

/** Derives the rate and the time left from successive samples of the bytes that are left to copy. */
export class Estimator {
  /** The samples in which the bytes changed, oldest first. */
  #samples: Sample[] = []
  #last: Sample | undefined

  /** The time that the current rate is based on. */
  get observedMs(): number {
    return (this.#last?.at ?? 0) - (this.#samples[0]?.at ?? 0)
  }

  of(sample: Sample): MoveProgress {
    const { bytes, at, isPaused, limit } = sample
    const last = this.#last
    this.#last = sample
    const isComparable = last?.isPaused === isPaused && last.limit === limit && at - last.at <= WINDOW_MS
    if (!isComparable || bytes === 0 || bytes > (this.#samples[0]?.bytes ?? 0)) this.#samples = [sample]
    else if (bytes !== last.bytes) this.#samples.push(sample)
    // Keep an older sample if there has been no progress since the next one, as with very large pins.
    const isOutdated = (next?: Sample) => next !== undefined && at - next.at >= WINDOW_MS && next.bytes > bytes
    while (isOutdated(this.#samples[1])) this.#samples.shift()

    const copied = (this.#samples[0]?.bytes ?? 0) - bytes
    const rate = copied > 0 && this.observedMs >= RATE_FROM_MS ? (copied * 1_000) / this.observedMs : undefined
    const expected = rate === undefined ? limit : Math.min(rate, limit ?? rate)
    return {
      bytesLeft: bytes,
      ...(rate !== undefined && { bytesPerSecond: Math.round(rate) }),
      ...(expected !== undefined && !isPaused && bytes > 0 && { secondsLeft: Math.ceil(bytes / expected) }),
      isPaused,
    }
  }

  /** The `progress` field of a command's update, which is left out if there is nothing to copy. */
  fieldOf(sample: Sample): { progress?: MoveProgress } {
    const progress = this.of(sample)
    return sample.bytes > 0 ? { progress } : {}
  }
}
