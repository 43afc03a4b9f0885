import type { CidText } from '@cluster/interface'
import { Lane } from './lane.ts'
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
  readonly #shared: Lane
  readonly #single: Lane
  readonly #normal: Lane
  readonly #unpin: Lane
  /**
   * Pins that other peers hold now. These peers are asked first, which can take long, so the unpins have a queue of
   * their own.
   */
  readonly #remote: Lane
  readonly lanes: readonly Lane[]
  #picks = 0

  /** `onMovedUp`: an operation of a backlog has become an object. */
  constructor(config: QueueConfig, onMovedUp: (operation: Operation) => void) {
    this.#config = config
    this.#shared = new Lane(onMovedUp)
    this.#single = new Lane(onMovedUp)
    this.#normal = new Lane(onMovedUp)
    this.#unpin = new Lane(onMovedUp)
    this.#remote = new Lane(onMovedUp)
    this.lanes = [this.#shared, this.#single, this.#normal, this.#unpin, this.#remote]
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

  /** Tells where it waits now. `full`: the queue that it belongs to has no room. */
  push(operation: Operation, options: { isNew: boolean }): 'front' | 'backlog' | 'full' {
    const lane = this.#laneOf(operation)
    const size = lane === this.#shared || lane === this.#single ? this.#shared.size + this.#single.size : lane.size
    return size >= this.#config.maxPinQueueSize ? 'full' : lane.push(operation, options)
  }

  delete({ cid }: Operation): void {
    for (const lane of this.lanes) if (lane.delete(cid)) return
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
    for (const [queue, lane, before] of [
      ['priority', this.#shared, 0],
      ['priority', this.#single, this.#shared.size],
      ['normal', this.#normal, this.#shared.size + this.#single.size],
      ['unpin', this.#unpin, 0],
      ['unpin', this.#remote, 0],
    ] as const) {
      const position = lane.positionOf(cid)
      if (position !== undefined) return { queue, position: before + position }
    }
    return undefined
  }

  #laneOf(operation: Operation): Lane {
    if (operation.kind !== 'pin') return operation.kind === 'unpin' ? this.#unpin : this.#remote
    if (!operation.priority) return this.#normal
    return isShareable(operation) ? this.#shared : this.#single
  }
}

/** Whether a pin is young enough, and has had few enough attempts, to go first. */
export const hasPriority = ({ createdAt, attempts }: Operation, config: QueueConfig, now: number): boolean =>
  now < createdAt + config.priorityPinMaxAgeMs && attempts <= config.priorityPinMaxRetries

/** Whether it may share a request with others. */
export const isShareable = ({ isSingle, attempts }: Operation): boolean => !isSingle && attempts === 0
