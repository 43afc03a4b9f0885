import type { CidText } from '@cluster/interface'
import { Backlog } from './backlog.ts'
import type { Operation } from './operation.ts'
import { type End, Ranked } from './ranked.ts'

/** Once a lane holds this many operations, new ones go into its backlog. */
export const FRONT_MAX = 10_000

/**
 * A queue of operations in rank order. Those at the front are objects, and the rest are packed into a backlog. Whenever
 * one leaves the front, one moves up from the backlog, so the front is empty only if the backlog is too.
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

  /** A requeued operation stays an object, since a backlog record cannot store its attempts and errors. */
  push(operation: Operation, { isNew }: { isNew: boolean }): 'front' | 'backlog' {
    const isLong = this.backlog.size > 0 || this.#front.size >= FRONT_MAX
    if (isNew && isLong && this.backlog.push(operation)) return 'backlog'
    this.#front.push(operation.cid, operation, operation.rank)
    return 'front'
  }

  peek(end: End): Operation | undefined {
    return this.#front.peek(end)
  }

  /** `newest` means the newest operation of the front, not of the backlog. */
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

  /** The first operation of the backlog becomes the last of the front. `onMovedUp` sets its rank. */
  moveUp(): void {
    const operation = this.backlog.shift()
    if (operation === undefined) return
    this.#onMovedUp(operation)
    this.#front.push(operation.cid, operation, operation.rank)
  }

  /** The number of operations ahead of this one; undefined if it is not in this lane. */
  positionOf(cid: CidText): number | undefined {
    if (this.#front.has(cid)) return this.#front.positionOf(cid)
    const position = this.backlog.positionOf(cid)
    return position === undefined ? undefined : this.#front.size + position
  }
}
