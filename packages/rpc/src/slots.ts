import { ClusterError, type PeerId } from '@cluster/interface'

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

interface Queue {
  running: number
  readonly waiting: (() => void)[]
}

/** A semaphore per peer that limits concurrent calls. Excess calls wait in a FIFO queue. */
export class Slots {
  readonly #queues = new Map<PeerId, Queue>()
  readonly #concurrency: number
  readonly #isOurs: (peer: PeerId) => boolean

  constructor(concurrency: number, isOurs: (peer: PeerId) => boolean) {
    this.#concurrency = concurrency
    this.#isOurs = isOurs
  }

  /** Takes a slot if one is free, and returns the function that releases it. */
  takeFree(peer: PeerId): (() => void) | undefined {
    const queue = this.#queueOf(peer)
    if (queue.running >= (this.#isOurs(peer) ? TS_CONCURRENCY : this.#concurrency)) return undefined
    queue.running++
    return this.#releaserOf(peer, queue)
  }

  /**
   * Waits for a slot, and returns the function that releases it. Throws BUSY if the queue is full. Throws the signal's
   * reason if the signal aborts.
   */
  async take(peer: PeerId, signal: AbortSignal): Promise<() => void> {
    signal.throwIfAborted()
    const free = this.takeFree(peer)
    if (free !== undefined) return free
    const queue = this.#queueOf(peer)
    await this.#wait(peer, queue.waiting, signal)
    return this.#releaserOf(peer, queue)
  }

  #queueOf(peer: PeerId): Queue {
    const queue = this.#queues.get(peer) ?? { running: 0, waiting: [] }
    this.#queues.set(peer, queue)
    return queue
  }

  #releaserOf(peer: PeerId, queue: Queue): () => void {
    let isHeld = true
    return () => {
      if (!isHeld) return
      isHeld = false
      const next = queue.waiting.shift()
      // Hand the slot directly to the next waiter, so that a later call cannot jump the queue.
      if (next !== undefined) next()
      else if (--queue.running === 0) this.#queues.delete(peer)
    }
  }

  #wait(peer: PeerId, waiting: (() => void)[], signal: AbortSignal): Promise<void> {
    if (waiting.length >= WAITING_MAX) {
      throw new ClusterError('BUSY', { queue: `calls to ${peer}`, limit: WAITING_MAX })
    }
    return new Promise((resolve, reject) => {
      const grant = (): void => {
        signal.removeEventListener('abort', onAbort)
        resolve()
      }
      const onAbort = (): void => {
        waiting.splice(waiting.indexOf(grant), 1)
        reject(signal.reason)
      }
      waiting.push(grant)
      signal.addEventListener('abort', onAbort, { once: true })
    })
  }
}
