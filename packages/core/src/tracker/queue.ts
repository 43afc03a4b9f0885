import { Backlog } from './backlog.ts'
import { type Admits, type End, FairQueue, LEVELS, type Level } from './fair-queue.ts'
import { createsPin, NO_ACCOUNT, type Operation } from './operation.ts'

export type QueueName = 'priority' | 'normal' | 'unpin'

const FETCHES = ['check', 'member', 'search'] as const
type Fetch = (typeof FETCHES)[number]
/**
 * The kinds of worker. Reallocated pins (`remote`) have their own, because each unpin first waits for other peers to
 * confirm their replicas.
 */
type Pool = 'local' | Fetch | 'unpin' | 'remote'

/** The levels of the pool `local`. */
const [BATCHED, SINGLE, LATER] = LEVELS
/** The levels of the other pools for pins. */
const [PRIORITY, NORMAL, DEFERRED] = LEVELS
const FIRST_ATTEMPTS = [PRIORITY, NORMAL] as const

/**
 * The scheduling order (docs/content.md#pin-scheduling). Recent pins go first, and first attempts before retries. Among
 * pins with local content, those that can be batched go before those that need their own request.
 */
function placeOf({ target: { kind }, route, priority, findings: { isDeferred } }: Operation): [Pool, Level] {
  if (kind === 'unpin' || kind === 'remote') return [kind, 0]
  if (route !== 'batch' && route !== 'local') return [route, isDeferred ? DEFERRED : priority ? PRIORITY : NORMAL]
  if (!priority || isDeferred) return ['local', LATER]
  return ['local', route === 'batch' ? BATCHED : SINGLE]
}

const anyAccount: Admits = () => true

/** The operations that wait for a worker, in one `FairQueue` for each kind of worker. */
export class OperationQueue {
  /** One for each level that new operations enter. */
  readonly backlogs: readonly Backlog[] = Array.from({ length: 5 }, () => new Backlog())
  /**
   * Whether the last offline attempt has failed because IPFS lacked some blocks. While this is true, offline attempts
   * alternate between the oldest and the newest pin.
   */
  isMissingContent = false
  readonly #pools: Readonly<Record<Pool, FairQueue>>
  readonly #maxSize: number
  /** Pins for which IPFS is being asked whether it has the root block. They still count as queued. */
  readonly #checking = new Set<Operation>()

  constructor(maxSize: number, onUnpacked: (operation: Operation) => void) {
    const pool = (from = 0, to = 0) => new FairQueue(this.backlogs.slice(from, to), onUnpacked)
    this.#maxSize = maxSize
    this.#pools = {
      local: pool(0, 3),
      unpin: pool(3, 4),
      remote: pool(4, 5),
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
    return this.#pools.local.sizeAt(BATCHED) + this.#pools.local.sizeAt(LATER)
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

  /**
   * Takes the next pin whose content may be local, and pins that can be batched with it, up to `max` in total. Other
   * accounts fill up the batch without losing their turn.
   */
  nextLocal(max: number, admits: Admits): readonly Operation[] {
    const { local } = this.#pools
    const account = local.nextAccount(admits)
    if (account === undefined) return []
    const level = local.nextLevel(account)
    const end = this.#localEnd(account, level)
    const first = local.take(account, level, end)
    const batch = first === undefined ? [] : [first]
    if (first?.route !== 'batch') return batch
    this.#fill(batch, max, account, [level, BATCHED, LATER], end)
    for (const other of local.accounts()) {
      if (batch.length >= max) break
      if (other !== account) this.#fill(batch, max, other, [BATCHED, LATER], 'oldest')
    }
    return batch
  }

  /** Like `nextLocal`, but takes only a pin that needs its own request. */
  nextSingle(admits: Admits): readonly Operation[] {
    const { local } = this.#pools
    const levelOf = (account: string) =>
      [SINGLE, LATER].find((level) => local.peek(account, level, 'oldest')?.route === 'local')
    const account = local.nextAccount((each) => levelOf(each) !== undefined && admits(each))
    if (account === undefined) return []
    const level = levelOf(account) ?? SINGLE
    const operation = local.take(account, level, level === SINGLE ? this.#localEnd(account, level) : 'oldest')
    return operation === undefined ? [] : [operation]
  }

  /** Takes the next pin whose root block has to be looked up. It still counts as queued until `delete` is called. */
  nextCheck(): Operation | undefined {
    const operation = this.nextFetch('check', anyAccount)
    if (operation !== undefined) this.#checking.add(operation)
    return operation
  }

  isBeingChecked(operation: Operation): boolean {
    return this.#checking.has(operation)
  }

  nextFetch(pool: Fetch, admits: Admits, admitsDeferred = anyAccount): Operation | undefined {
    const queue = this.#pools[pool]
    const levelsOf = (account: string) => (admitsDeferred(account) ? LEVELS : FIRST_ATTEMPTS)
    const account = queue.nextAccount((each) => admits(each) && queue.sizeOf(each, levelsOf(each)) > 0)
    if (account === undefined) return undefined
    const level = queue.nextLevel(account, levelsOf(account))
    // Pins that a member holds complete quickly, and the most urgent repairs are queued first.
    const isInOrder = pool === 'member' || level === DEFERRED
    return queue.take(account, level, isInOrder ? 'oldest' : queue.alternate(account, level))
  }

  nextUnpin(kind: 'unpin' | 'remote'): Operation | undefined {
    return this.#pools[kind].take(NO_ACCOUNT, 0, 'oldest')
  }

  /** The queue that an operation is in, and about how many operations are ahead of it for the same workers. */
  whereIs(operation: Operation): { queue: QueueName; position: number } | undefined {
    if (operation.state.phase !== 'queued') return undefined
    const queue = !createsPin(operation.target) ? 'unpin' : operation.priority ? 'priority' : 'normal'
    const [pool, level] = placeOf(operation)
    return { queue, position: this.#checking.has(operation) ? 0 : this.#pools[pool].positionOf(operation, level) }
  }

  #fill(batch: Operation[], max: number, account: string, levels: readonly Level[], end: End): void {
    const { local } = this.#pools
    for (const level of levels) {
      while (batch.length < max) {
        const next = local.peek(account, level, end)
        if (next?.route !== 'batch') break
        local.delete(next, level)
        batch.push(next)
      }
    }
  }

  #localEnd(account: string, level: Level): End {
    return this.isMissingContent ? this.#pools.local.alternate(account, level) : 'oldest'
  }

  /** As in Go, the limit applies to an account's priority pins, and again to its other pins. */
  #isFull({ target, priority, findings }: Operation, pool: Pool): boolean {
    if (!createsPin(target)) return this.#pools[pool].size >= this.#maxSize
    if (this.pins < this.#maxSize) return false
    const { account } = target
    let recent = this.#pools.local.sizeOf(account, [BATCHED, SINGLE])
    for (const fetch of FETCHES) recent += this.#pools[fetch].sizeOf(account, [PRIORITY])
    return (priority && !findings.isDeferred ? recent : this.pinsOf(account) - recent) >= this.#maxSize
  }
}
