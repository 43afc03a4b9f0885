import type { CidText } from '@cluster/interface'
import type { Backlog } from './backlog.ts'
import type { Operation } from './operation.ts'
import { type End, Ranked } from './ranked.ts'

/**
 * Once a queue holds this many operations as objects, new operations go into its backlog, which stores them compactly.
 * The accounts that have queued operations divide this number among them.
 */
export const FRONT_MAX = 10_000

/** Where a queue packs its operations. `onMovedUp` is called when one is unpacked into an object. */
export interface Overflow {
  readonly backlog: Backlog
  readonly account: string
  readonly onMovedUp: (operation: Operation) => void
}

/**
 * A queue of one account's operations in arrival order (`rank`). The operations at the front are objects, and the rest
 * are packed into a compact backlog, which all accounts share. Whenever an operation leaves the front, another moves up
 * from the backlog, so the front is empty only if the whole queue is.
 */
export class Lane {
  /** Created on first use, since a short-lived account queue uses few of its lanes. */
  #ranked: Ranked<CidText, Operation> | undefined
  readonly #overflow: Overflow | undefined
  /** How many of the backlog's operations belong to this queue. */
  #packed = 0
  #size = 0

  constructor(overflow?: Overflow) {
    this.#overflow = overflow
  }

  get size(): number {
    return this.#size
  }

  /** Queues an operation. If `frontMax` is given, it is packed when that many objects or any packed ones are ahead. */
  push(operation: Operation, frontMax: number | undefined): 'front' | 'backlog' {
    this.#size++
    const isLong = frontMax !== undefined && (this.#packed > 0 || this.#front.size >= frontMax)
    if (isLong && this.#overflow?.backlog.push(operation)) {
      this.#packed++
      return 'backlog'
    }
    this.#front.push(operation.cid, operation, operation.rank)
    return 'front'
  }

  peek(end: End): Operation | undefined {
    return this.#ranked?.peek(end)
  }

  /** Removes and returns the oldest or newest operation. `newest` considers only `#front`, and ignores the backlog. */
  take(end: End): Operation | undefined {
    const operation = this.#ranked?.take(end)
    if (operation !== undefined) this.#size--
    this.moveUp()
    return operation
  }

  delete(cid: CidText): boolean {
    if (this.#ranked?.delete(cid)) this.moveUp()
    else if (this.#overflow?.backlog.delete(cid)) this.#packed--
    else return false
    this.#size--
    return true
  }

  /**
   * Moves the oldest operation from the compact backlog to the end of `#front`. The `onMovedUp` callback assigns the
   * operation's `rank`, its number in arrival order.
   */
  moveUp(): void {
    const operation = this.#overflow?.backlog.shift(this.#overflow.account)
    if (operation === undefined) return
    this.#packed--
    this.#overflow?.onMovedUp(operation)
    this.#front.push(operation.cid, operation, operation.rank)
  }

  /** The number of operations ahead of the CID's operation; undefined if the CID is not in this queue. */
  positionOf(cid: CidText): number | undefined {
    if (this.#front.has(cid)) return this.#front.positionOf(cid)
    const position = this.#overflow?.backlog.positionOf(cid)
    return position === undefined ? undefined : this.#front.size + position
  }

  get #front(): Ranked<CidText, Operation> {
    this.#ranked ??= new Ranked()
    return this.#ranked
  }
}
