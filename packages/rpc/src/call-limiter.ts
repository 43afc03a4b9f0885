import { ClusterError, type PeerId } from '@cluster/interface'
import { Semaphore } from '@cluster/runtime'

/**
 * Maximum concurrent calls of each kind to one Go peer. The sum must not exceed 64, because Go's resource manager
 * allows only 64 streams per protocol and peer, and resets any further streams. (It allows a few more on machines with
 * lots of memory.)
 */
export const GO_CONCURRENCY = { unary: 24, list: 16, upload: 24 } as const
/**
 * Maximum concurrent calls of each kind (unary, list, upload) to one TypeScript peer. A high limit improves write
 * throughput. The raft leader commits all pending writes in one batch, and a follower cannot forward more writes per
 * batch than this limit allows.
 */
export const TS_CONCURRENCY = 256
const WAITING_MAX = 4_096

/** A semaphore per peer that limits concurrent calls. Excess calls wait in a FIFO queue. */
export class CallLimiter {
  readonly #semaphores = new Map<PeerId, Semaphore>()
  readonly #concurrency: number
  readonly #isOurs: (peer: PeerId) => boolean

  constructor(concurrency: number, isOurs: (peer: PeerId) => boolean) {
    this.#concurrency = concurrency
    this.#isOurs = isOurs
  }

  /** Takes a slot if one is free, and returns the function that releases it. */
  takeFree(peer: PeerId): (() => void) | undefined {
    const semaphore = this.#semaphoreOf(peer)
    return semaphore.tryAcquire() ? this.#releaserOf(peer, semaphore) : undefined
  }

  /**
   * Waits for a slot, and returns the function that releases it. Throws BUSY if the queue is full. Throws the signal's
   * reason if the signal aborts.
   */
  async take(peer: PeerId, signal: AbortSignal): Promise<() => void> {
    signal.throwIfAborted()
    const semaphore = this.#semaphoreOf(peer)
    if (!semaphore.tryAcquire()) {
      if (semaphore.waiting >= WAITING_MAX)
        throw new ClusterError('BUSY', { queue: `calls to ${peer}`, limit: WAITING_MAX })
      await semaphore.acquire(signal)
    }
    return this.#releaserOf(peer, semaphore)
  }

  #semaphoreOf(peer: PeerId): Semaphore {
    const semaphore = this.#semaphores.get(peer) ?? new Semaphore(this.#concurrency)
    // The limit is set for each call, because a peer may be identified only after the first calls to it.
    semaphore.limit = this.#isOurs(peer) ? TS_CONCURRENCY : this.#concurrency
    this.#semaphores.set(peer, semaphore)
    return semaphore
  }

  #releaserOf(peer: PeerId, semaphore: Semaphore): () => void {
    let isHeld = true
    return () => {
      if (!isHeld) return
      isHeld = false
      semaphore.release()
      if (semaphore.held === 0) this.#semaphores.delete(peer)
    }
  }
}
