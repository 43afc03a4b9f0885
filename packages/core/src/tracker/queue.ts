import type { CidText } from '@cluster/interface'
import { Fifo } from './fifo.ts'
import type { Operation } from './operation.ts'

export type QueueName = 'priority' | 'normal' | 'unpin'

export interface QueueConfig {
  /** Entries of each queue. */
  maxPinQueueSize: number
  /** Milliseconds after which a pin that still waits loses its priority. */
  priorityPinMaxAgeMs: number
  priorityPinMaxRetries: number
}

/**
 * Of this many picks, one takes the normal queue first, and one the pins that need a request of their own. Otherwise
 * pins that can share a request could keep them waiting for ever.
 */
const FAIRNESS = 10

/**
 * Operations that wait for a worker. Young pins with few attempts go first (docs/go/cluster.md#the-queue-of-pins).
 * Among them, pins that can share a request with others go before those that need one for themselves: these have
 * special options, or have failed before.
 */
export class OperationQueue {
  readonly #config: QueueConfig
  readonly #shared = new Fifo<CidText, Operation>()
  readonly #single = new Fifo<CidText, Operation>()
  readonly #normal = new Fifo<CidText, Operation>()
  readonly #unpin = new Fifo<CidText, Operation>()
  /**
   * Pins that other peers hold now. These peers are asked first, which can take long, so the unpins have a queue of
   * their own.
   */
  readonly #remote = new Fifo<CidText, Operation>()
  #picks = 0

  constructor(config: QueueConfig) {
    this.#config = config
  }

  /** Pin operations that wait. */
  get pins(): number {
    return this.#shared.size + this.#single.size + this.#normal.size
  }

  /**
   * How many of them may share a request. Those in the normal queue are all counted, since checking each would take too
   * long.
   */
  get sharing(): number {
    return this.#shared.size + this.#normal.size
  }

  /** False when the queue that it belongs to is full. */
  push(operation: Operation): boolean {
    if (operation.kind === 'unpin') return this.#add(this.#unpin, this.#unpin.size, operation)
    if (operation.kind === 'remote') return this.#add(this.#remote, this.#remote.size, operation)
    if (!operation.priority) return this.#add(this.#normal, this.#normal.size, operation)
    const size = this.#shared.size + this.#single.size
    return this.#add(isShareable(operation) ? this.#shared : this.#single, size, operation)
  }

  delete(operation: Operation): void {
    const { cid } = operation
    for (const queue of [this.#unpin, this.#remote, this.#shared, this.#single, this.#normal])
      if (queue.delete(cid)) return
  }

  nextPin(): Operation | undefined {
    this.#picks = (this.#picks + 1) % FAIRNESS
    const first = this.#picks === 0 ? this.#normal : this.#picks === 1 ? this.#single : this.#shared
    return first.shift() ?? this.#shared.shift() ?? this.#single.shift() ?? this.#normal.shift()
  }

  /** The next pin, and up to `max` in all of those after it that may share its request. */
  nextPins(max: number): readonly Operation[] {
    const first = this.nextPin()
    if (first === undefined) return []
    const together = [first]
    if (!isShareable(first)) return together
    for (const queue of [this.#shared, this.#normal]) {
      for (
        let next = queue.peek();
        next !== undefined && isShareable(next) && together.length < max;
        next = queue.peek()
      ) {
        queue.shift()
        together.push(next)
      }
    }
    return together
  }

  /** The next pin if there is one that gets a request by itself. */
  nextSingle(): readonly Operation[] {
    const queue = this.#single.size > 0 ? this.#single : this.#normal
    const next = queue.peek()
    if (next === undefined || isShareable(next)) return []
    queue.shift()
    return [next]
  }

  nextUnpin(): Operation | undefined {
    return this.#unpin.shift()
  }

  nextRemote(): Operation | undefined {
    return this.#remote.shift()
  }

  /** Where a CID waits, and how many go before it. */
  whereIs(cid: CidText): { queue: QueueName; position: number } | undefined {
    if (this.#shared.has(cid)) return { queue: 'priority', position: this.#shared.positionOf(cid) }
    if (this.#single.has(cid)) return { queue: 'priority', position: this.#shared.size + this.#single.positionOf(cid) }
    if (this.#normal.has(cid))
      return { queue: 'normal', position: this.#shared.size + this.#single.size + this.#normal.positionOf(cid) }
    for (const queue of [this.#unpin, this.#remote])
      if (queue.has(cid)) return { queue: 'unpin', position: queue.positionOf(cid) }
    return undefined
  }

  #add(to: Fifo<CidText, Operation>, size: number, operation: Operation): boolean {
    if (size >= this.#config.maxPinQueueSize) return false
    to.push(operation.cid, operation)
    return true
  }
}

/** Whether a pin is young enough, and has had few enough attempts, to go first. */
export const hasPriority = ({ createdAt, attempts }: Operation, config: QueueConfig, now: number): boolean =>
  now < createdAt + config.priorityPinMaxAgeMs && attempts <= config.priorityPinMaxRetries

/** Whether it may share a request with others. */
export const isShareable = ({ isSingle, attempts }: Operation): boolean => !isSingle && attempts === 0
