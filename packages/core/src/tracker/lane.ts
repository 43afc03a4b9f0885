import type { CidText } from '@cluster/interface'
import { Backlog } from './backlog.ts'
import type { Operation } from './operation.ts'
import { type End, Ranked } from './ranked.ts'

/** When so many operations wait in a lane, new ones go into its backlog. */
export const FRONT_MAX = 10_000

/**
 * Operations that wait in the order of their rank. Those at the front are objects, and the rest is in a backlog. For each one
 * that leaves the front, one of the backlog moves up. So the front is empty only if the backlog is.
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

  /** An operation that was queued before stays an object, since a record has no room for its attempts and errors. */
  push(operation: Operation, { isNew }: { isNew: boolean }): 'front' | 'backlog' {
    const isLong = this.backlog.size > 0 || this.#front.size >= FRONT_MAX
    if (isNew && isLong && this.backlog.push(operation)) return 'backlog'
    this.#front.push(operation.cid, operation, operation.rank)
    return 'front'
  }

  peek(end: End): Operation | undefined {
    return this.#front.peek(end)
  }

  /** The newest end is that of the front. */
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

  /** The number of operations before this one; undefined if it is not here. */
  positionOf(cid: CidText): number | undefined {
    if (this.#front.has(cid)) return this.#front.positionOf(cid)
    const position = this.backlog.positionOf(cid)
    return position === undefined ? undefined : this.#front.size + position
  }
}
