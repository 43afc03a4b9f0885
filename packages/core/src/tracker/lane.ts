import type { CidText } from '@cluster/interface'
import { Backlog } from './backlog.ts'
import type { Operation } from './operation.ts'
import { type End, Ranked } from './ranked.ts'

/**
 * Once a queue holds this many operations as objects, new operations go into its backlog, which stores them compactly.
 */
export const FRONT_MAX = 10_000

/**
 * A queue of operations in arrival order (`rank`). The operations at the front are objects, and the rest are packed
 * into a compact backlog. Whenever an operation leaves the front, another moves up from the backlog, so the front is
 * empty only if the backlog is too.
 */
export class Lane {
  readonly backlog = new Backlog()
  readonly #front = new Ranked<CidText, Operation>()
  readonly #onMovedUp: (operation: Operation) => void

  constructor(onMovedUp: (operation: Operation) => void) {
    this.#onMovedUp = onMovedUp
  }

  get size(): number {
    return this.#front.size + this.backlog.size
  }

  /**
   * Queues an operation. Only a new operation may go into the compact backlog, whose records cannot store attempts and
   * errors.
   */
  push(operation: Operation, { isNew }: { isNew: boolean }): 'front' | 'backlog' {
    const isLong = this.backlog.size > 0 || this.#front.size >= FRONT_MAX
    if (isNew && isLong && this.backlog.push(operation)) return 'backlog'
    this.#front.push(operation.cid, operation, operation.rank)
    return 'front'
  }

  peek(end: End): Operation | undefined {
    return this.#front.peek(end)
  }

  /** Removes and returns the oldest or newest operation. `newest` considers only `#front`, and ignores the backlog. */
  take(end: End): Operation | undefined {
    const operation = this.#front.take(end)
    this.moveUp()
    return operation
  }

  delete(cid: CidText): boolean {
    if (!this.#front.delete(cid)) return this.backlog.delete(cid)
    this.moveUp()
    return true
  }

  /**
   * Moves the oldest operation from the compact backlog to the end of `#front`. The `onMovedUp` callback assigns the
   * operation's `rank`, its number in arrival order.
   */
  moveUp(): void {
    const operation = this.backlog.shift()
    if (operation === undefined) return
    this.#onMovedUp(operation)
    this.#front.push(operation.cid, operation, operation.rank)
  }

  /** The number of operations ahead of the CID's operation; undefined if the CID is not in this queue. */
  positionOf(cid: CidText): number | undefined {
    if (this.#front.has(cid)) return this.#front.positionOf(cid)
    const position = this.backlog.positionOf(cid)
    return position === undefined ? undefined : this.#front.size + position
  }
}
