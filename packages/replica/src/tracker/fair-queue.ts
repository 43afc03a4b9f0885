import { OrderedMap } from '@js-sdsl/ordered-map'
import type { Backlog } from './backlog.ts'
import type { Operation } from './operation.ts'

/** Once a level holds this many operations as objects, new ones go into its backlog. The accounts divide this number. */
export const FRONT_MAX = 10_000
/** Each lower level is served once in this many turns, so that the highest cannot starve it. */
const FAIRNESS = 10

/** The levels, in descending priority. */
export const LEVELS = [0, 1, 2, 3, 4] as const
export type Level = (typeof LEVELS)[number]
export type End = 'oldest' | 'newest'
/** Whether an operation of the account may start now. */
export type Admits = (account: string) => boolean

/** A queued operation, and how it was chosen. */
export interface Choice {
  readonly operation: Operation
  readonly level: Level
  readonly end: End
  /** `level` came from `nextLevel`. */
  readonly usesLevelTurn: boolean
  /** `end` came from `nextEnd`. */
  readonly usesEndTurn: boolean
}

/** One account's operations of one level. */
interface Lane {
  /** The unpacked operations by rank. The backlog replaces each that leaves, so this is empty only if the lane is. */
  readonly front: OrderedMap<number, Operation>
  /** The end that is served next, if the ends alternate. */
  end: End
}

interface Share {
  readonly lanes: readonly [Lane, Lane, Lane, Lane, Lane]
  /** The position in the cycle of `FAIRNESS` turns. */
  picks: number
}

const newLane = (): Lane => ({ front: new OrderedMap(), end: 'oldest' })
const newShare = (): Share => ({ lanes: [newLane(), newLane(), newLane(), newLane(), newLane()], picks: 0 })

/**
 * The operations that wait for one kind of slot. The accounts take turns. Each has five levels of priority, and
 * within a level its operations are in arrival order (docs/internals/content.md#fairness-between-accounts).
 */
export class FairQueue {
  /** The accounts that have operations. The first has the next turn. */
  readonly #shares = new Map<string, Share>()
  readonly #sizes: Record<Level, number> = [0, 0, 0, 0, 0]
  #size = 0
  readonly #backlogs: readonly Backlog[]
  readonly #onUnpacked: (operation: Operation) => void

  /** `backlogs` are for the first levels. `onUnpacked` must give an operation that leaves one of them its rank. */
  constructor(backlogs: readonly Backlog[], onUnpacked: (operation: Operation) => void) {
    this.#backlogs = backlogs
    this.#onUnpacked = onUnpacked
  }

  get size(): number {
    return this.#size
  }

  sizeAt(level: Level): number {
    return this.#sizes[level]
  }

  sizeOf(account: string, levels: readonly Level[] = LEVELS): number {
    const lanes = this.#shares.get(account)?.lanes
    let size = 0
    for (const level of lanes ? levels : [])
      size += (lanes?.[level].front.size() ?? 0) + (this.#backlogs[level]?.sizeOf(account) ?? 0)
    return size
  }

  /** The accounts, in the order of their turns. */
  accounts(): IteratorObject<string> {
    return this.#shares.keys()
  }

  /** Returns whether the operation was packed into a backlog, whose records can store only a new one (`mayPack`). */
  push(operation: Operation, level: Level, mayPack: boolean): boolean {
    const { account } = operation.target
    const share = this.#shares.getOrInsertComputed(account, newShare)
    this.#sizes[level]++
    this.#size++
    const { front } = share.lanes[level]
    const backlog = mayPack ? this.#backlogs[level] : undefined
    const isLong = front.size() >= FRONT_MAX / this.#shares.size || (backlog?.sizeOf(account) ?? 0) > 0
    if (isLong && backlog?.push(operation)) return true
    front.setElement(operation.rank, operation)
    return false
  }

  delete({ cid, rank, target: { account } }: Operation, level: Level): void {
    const lanes = this.#shares.get(account)?.lanes
    if (lanes === undefined) return
    if (lanes[level].front.eraseElementByKey(rank)) this.unpack(account, level)
    else if (!this.#backlogs[level]?.delete(cid)) return
    this.#sizes[level]--
    this.#size--
    if (lanes[level].front.empty() && lanes.every(({ front }) => front.empty())) this.#shares.delete(account)
  }

  /** The operation at one end of a lane. `newest` ignores the backlog. */
  peek(account: string, level: Level, end: End): Operation | undefined {
    const front = this.#shares.get(account)?.lanes[level].front
    return (end === 'oldest' ? front?.front() : front?.back())?.[1]
  }

  /** The first account in turn that `admits` accepts. */
  nextAccount(admits: Admits): string | undefined {
    for (const account of this.#shares.keys()) if (admits(account)) return account
    return undefined
  }

  /** The level of the account's next operation, among those of `levels` that have one. */
  nextLevel(account: string, levels: readonly Level[]): Level {
    const share = this.#shares.get(account)
    if (share === undefined) return 0
    const waiting = levels.filter((level) => !share.lanes[level].front.empty())
    return waiting[FAIRNESS - 1 - share.picks] ?? waiting[0] ?? 0
  }

  /** The end of a lane that is in turn. Ends alternate so that pins just before or after a burst need not wait for it. */
  nextEnd(account: string, level: Level): End {
    return this.#shares.get(account)?.lanes[level].end ?? 'oldest'
  }

  /** Removes an operation, and passes on the turns that it has used. */
  take({ operation, level, usesLevelTurn, usesEndTurn }: Choice): void {
    const { account } = operation.target
    const share = this.#shares.get(account)
    if (share === undefined) return
    if (this.#shares.size > 1 && this.#shares.delete(account)) this.#shares.set(account, share)
    if (usesLevelTurn) share.picks = (share.picks + 1) % FAIRNESS
    const lane = share.lanes[level]
    if (usesEndTurn) lane.end = lane.end === 'oldest' ? 'newest' : 'oldest'
    this.delete(operation, level)
  }

  /** Turns the account's oldest record in a backlog into an object. */
  unpack(account: string, level: Level): void {
    const operation = this.#backlogs[level]?.shift(account)
    if (operation === undefined) return
    this.#onUnpacked(operation)
    this.#shares.get(account)?.lanes[level].front.setElement(operation.rank, operation)
  }

  /** Unpacks one operation from each backlog. */
  unpackSome(): void {
    for (const level of LEVELS) {
      const [account] = this.#backlogs[level]?.accounts ?? []
      if (account !== undefined) this.unpack(account, level)
    }
  }

  /** About how many operations are ahead of a queued one. This takes O(n), and is used only for `pin explain`. */
  positionOf({ cid, rank, target: { account } }: Operation, level: Level): number {
    const packed = this.#backlogs[level]?.positionOf(cid)
    let ahead = this.sizeOf(account, LEVELS.slice(0, level)) + (packed ?? 0)
    for (const [other] of this.#shares.get(account)?.lanes[level].front ?? [])
      if (packed !== undefined || other < rank) ahead++
    let position = ahead
    for (const other of this.#shares.keys()) if (other !== account) position += Math.min(this.sizeOf(other), ahead + 1)
    return position
  }
}
