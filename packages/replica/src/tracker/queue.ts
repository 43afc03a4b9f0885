import { Backlog } from './backlog.ts'
import { type Admits, type Choice, type End, FairQueue, LEVELS, type Level } from './fair-queue.ts'
import { createsPin, mayFetchTogether, type Operation, type Target } from './operation.ts'

export type QueueName = 'priority' | 'normal' | 'unpin'

const FETCHES = ['check', 'member', 'search'] as const
type Fetch = (typeof FETCHES)[number]
/**
 * The kinds of slot. Reallocated pins (`remote`) have their own, because each unpin first waits for other peers to
 * confirm their replicas.
 */
export type Pool = 'local' | Fetch | 'unpin' | 'remote'

/** The levels of the pool `local`. */
const [BATCHED, SINGLE, BULK, LATER, OLD_BULK] = LEVELS
/** The levels of the other pools for pins. */
const [PRIORITY, BULK_FETCH, NORMAL, OLD_BULK_FETCH, DEFERRED] = LEVELS
/** The levels of the pools for unpins. */
const [UNPIN, BULK_UNPIN, BULK_UNPIN_RETRY] = LEVELS
const FIRST_ATTEMPTS = [PRIORITY, BULK_FETCH, NORMAL, OLD_BULK_FETCH] as const
const WITHOUT_BULK = [BATCHED, SINGLE, LATER] as const

/**
 * The scheduling order (docs/internals/content.md#pin-scheduling). Recent pins go first, single requests before bulk work, and
 * first attempts before retries. Among pins with local content, those that can be batched go before those that need
 * their own request.
 */
function placeOf({ target: { kind, isBulk }, route, priority, findings: { isDeferred } }: Operation): [Pool, Level] {
  if (kind === 'unpin' || kind === 'remote') return [kind, !isBulk ? UNPIN : isDeferred ? BULK_UNPIN_RETRY : BULK_UNPIN]
  if (route !== 'batch' && route !== 'local') return [route, isDeferred ? DEFERRED : fetchLevelOf(isBulk, priority)]
  if (isBulk && !isDeferred) return ['local', priority ? BULK : OLD_BULK]
  if (!priority || isDeferred) return ['local', LATER]
  return ['local', route === 'batch' ? BATCHED : SINGLE]
}

function fetchLevelOf(isBulk: boolean, priority: boolean): Level {
  if (isBulk) return priority ? BULK_FETCH : OLD_BULK_FETCH
  return priority ? PRIORITY : NORMAL
}

const anyAccount: Admits = () => true

/** The operation that is next in a pool. It stays queued until it is passed to `take`. */
export interface Turn extends Choice {
  readonly pool: Pool
}

/** The part of the queue that scheduling reads. None of it changes the queue. */
export type QueueView = Pick<
  OperationQueue,
  'maxSize' | 'batchable' | 'batchableInBulk' | 'fetchable' | 'isWaiting' | 'next' | 'nextLocal' | 'nextSingle'
>

/** The operations that wait for a slot, in one `FairQueue` for each kind of slot. */
export class OperationQueue {
  /** A backlog for each level that new operations enter. */
  readonly backlogs: readonly Backlog[] = Array.from({ length: 9 }, () => new Backlog())
  /**
   * Whether the last offline attempt has failed because IPFS lacked some blocks. While this is true, offline attempts
   * alternate between the oldest and the newest pin.
   */
  isMissingContent = false
  readonly maxSize: number
  readonly #pools: Readonly<Record<Pool, FairQueue>>
  /** Pins for which IPFS is being asked whether it has the root block. They still count as queued. */
  readonly #checking = new Set<Operation>()

  constructor(maxSize: number, onUnpacked: (operation: Operation) => void) {
    const pool = (from = 0, to = 0) => new FairQueue(this.backlogs.slice(from, to), onUnpacked)
    this.maxSize = maxSize
    this.#pools = {
      local: pool(0, 5),
      unpin: pool(5, 7),
      remote: pool(7, 9),
      check: pool(),
      member: pool(),
      search: pool(),
    }
  }

  /** The number of queued pins. */
  get pins(): number {
    const { local, check, member, search } = this.#pools
    return local.size + check.size + member.size + search.size + this.#checking.size
  }

  /** An upper bound for the queued pins that can be batched. */
  get batchable(): number {
    return this.#pools.local.size - this.#pools.local.sizeAt(SINGLE)
  }

  /** The part of `batchable` that is bulk work. */
  get batchableInBulk(): number {
    return this.#pools.local.sizeAt(BULK) + this.#pools.local.sizeAt(OLD_BULK)
  }

  /** The queued first attempts at recent pins whose content may be local, apart from bulk work. */
  get recentLocal(): number {
    return this.#pools.local.sizeAt(BATCHED) + this.#pools.local.sizeAt(SINGLE)
  }

  /** The queued unpins of removed pins, apart from bulk work. */
  get singleUnpins(): number {
    return this.#pools.unpin.sizeAt(UNPIN)
  }

  /** The number of queued pins that a member holds. */
  get fetchable(): number {
    return this.#pools.member.size
  }

  /** How full the queue for bulk work like `target` is. At 1, the caller must add no more: `push` refuses none. */
  bulkLoadOf({ kind, account }: Target): number {
    const size =
      kind === 'unpin' || kind === 'remote' ? this.#pools[kind].sizeAt(BULK_UNPIN) : this.#bulkPinsOf(account)
    return size / this.maxSize
  }

  pinsOf(account: string): number {
    return FETCHES.reduce((sum, pool) => sum + this.#pools[pool].sizeOf(account), this.#pools.local.sizeOf(account))
  }

  isWaiting(pool: Pool, admits?: Admits): boolean {
    return admits === undefined ? this.#pools[pool].size > 0 : this.#pools[pool].accounts().some(admits)
  }

  /** Only a new operation may be packed into a backlog, whose records cannot store attempts and errors. */
  push(operation: Operation, { isNew }: { isNew: boolean }): 'queued' | 'packed' | 'full' {
    const [pool, level] = placeOf(operation)
    if (this.#isFull(operation, pool)) return 'full'
    return this.#pools[pool].push(operation, level, isNew) ? 'packed' : 'queued'
  }

  delete(operation: Operation): void {
    const [pool, level] = placeOf(operation)
    if (!this.#checking.delete(operation)) this.#pools[pool].delete(operation, level)
  }

  unpackSome(): void {
    for (const pool of Object.values(this.#pools)) pool.unpackSome()
  }

  /** The next operation of an account that `admits` accepts. A deferred one also needs `admitsDeferred`. */
  next(pool: Exclude<Pool, 'local'>, admits = anyAccount, admitsDeferred = anyAccount): Turn | undefined {
    const queue = this.#pools[pool]
    const levelsOf = (account: string) => (admitsDeferred(account) ? LEVELS : FIRST_ATTEMPTS)
    const account = queue.nextAccount((each) => admits(each) && queue.sizeOf(each, levelsOf(each)) > 0)
    if (account === undefined) return undefined
    const level = queue.nextLevel(account, levelsOf(account))
    // Unpins and pins that a member holds go in order: they complete quickly, and urgent repairs are queued first.
    const usesEndTurn = (pool === 'check' || pool === 'search') && level !== DEFERRED
    return this.#turn(pool, account, { level, usesLevelTurn: true, usesEndTurn })
  }

  /** The next pin whose content may be local. */
  nextLocal(admits: Admits, { skipsBulk = false } = {}): Turn | undefined {
    const { local } = this.#pools
    const levels = skipsBulk ? WITHOUT_BULK : LEVELS
    const account = local.nextAccount((each) => local.sizeOf(each, levels) > 0 && admits(each))
    if (account === undefined) return undefined
    const level = local.nextLevel(account, levels)
    return this.#turn('local', account, { level, usesLevelTurn: true, usesEndTurn: this.isMissingContent })
  }

  /** Like `nextLocal`, but only a pin that needs its own request. */
  nextSingle(admits: Admits): Turn | undefined {
    const { local } = this.#pools
    const levelOf = (account: string) =>
      [SINGLE, BULK, LATER, OLD_BULK].find((level) => local.peek(account, level, 'oldest')?.route === 'local')
    const account = local.nextAccount((each) => levelOf(each) !== undefined && admits(each))
    if (account === undefined) return undefined
    const level = levelOf(account) ?? SINGLE
    const usesEndTurn = level === SINGLE && this.isMissingContent
    return this.#turn('local', account, { level, usesLevelTurn: false, usesEndTurn })
  }

  /** Removes the operation of a turn. One from the pool `check` still counts as queued until `delete` is called. */
  take(turn: Turn): Operation {
    this.#pools[turn.pool].take(turn)
    if (turn.pool === 'check') this.#checking.add(turn.operation)
    return turn.operation
  }

  /**
   * Removes the pin of a turn, and pins that can be batched with it, up to `max` in total. Other accounts fill up the
   * batch without losing their turn.
   */
  takeBatch(turn: Turn, max: number): readonly Operation[] {
    const { pool, level, end } = turn
    const { account } = turn.operation.target
    const batch = [this.take(turn)]
    // A download takes a slot of its account, which others must not get for free.
    if (pool === 'member') return this.#fill(batch, max, { pool, account, levels: [level], end })
    // One pin without local content fails a whole batch, so single requests do not share theirs with bulk work.
    const alike = level === BULK || level === OLD_BULK ? [BULK, OLD_BULK] : [BATCHED, LATER]
    this.#fill(batch, max, { pool, account, levels: [level, ...alike], end })
    for (const other of this.#pools.local.accounts()) {
      if (batch.length >= max) break
      if (other !== account) this.#fill(batch, max, { pool, account: other, levels: alike, end: 'oldest' })
    }
    return batch
  }

  isBeingChecked(operation: Operation): boolean {
    return this.#checking.has(operation)
  }

  /** The queue that an operation is in, and about how many operations are ahead of it for the same slots. */
  whereIs(operation: Operation): { queue: QueueName; position: number } | undefined {
    if (operation.state.phase !== 'queued') return undefined
    const queue = !createsPin(operation.target) ? 'unpin' : operation.priority ? 'priority' : 'normal'
    const [pool, level] = placeOf(operation)
    return { queue, position: this.#checking.has(operation) ? 0 : this.#pools[pool].positionOf(operation, level) }
  }

  #fill(
    batch: Operation[],
    max: number,
    from: { pool: Pool; account: string; levels: readonly Level[]; end: End },
  ): Operation[] {
    const queue = this.#pools[from.pool]
    for (const level of from.levels) {
      while (batch.length < max) {
        const next = queue.peek(from.account, level, from.end)
        if (next === undefined || !(next.route === 'batch' || mayFetchTogether(next))) break
        queue.delete(next, level)
        batch.push(next)
      }
    }
    return batch
  }

  #turn(pool: Pool, account: string, how: Omit<Choice, 'operation' | 'end'>): Turn | undefined {
    const { level, usesLevelTurn, usesEndTurn } = how
    const end = usesEndTurn ? this.#pools[pool].nextEnd(account, level) : 'oldest'
    const operation = this.#pools[pool].peek(account, level, end)
    return operation && { pool, operation, level, end, usesLevelTurn, usesEndTurn }
  }

  #bulkPinsOf(account: string): number {
    let size = this.#pools.local.sizeOf(account, [BULK, OLD_BULK])
    for (const fetch of FETCHES) size += this.#pools[fetch].sizeOf(account, [BULK_FETCH, OLD_BULK_FETCH])
    return size
  }

  /** As in Go, the limit applies to an account's priority pins, and again to its other pins. Bulk work counts apart. */
  #isFull({ target, priority, findings }: Operation, pool: Pool): boolean {
    if (target.isBulk && !findings.isDeferred) return false
    if (!createsPin(target)) return this.#pools[pool].size - this.#pools[pool].sizeAt(BULK_UNPIN) >= this.maxSize
    if (this.pins < this.maxSize) return false
    const { account } = target
    let recent = this.#pools.local.sizeOf(account, [BATCHED, SINGLE])
    for (const fetch of FETCHES) recent += this.#pools[fetch].sizeOf(account, [PRIORITY])
    if (priority && !findings.isDeferred) return recent >= this.maxSize
    return this.pinsOf(account) - recent - this.#bulkPinsOf(account) >= this.maxSize
  }
}
