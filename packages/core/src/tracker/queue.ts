import { ownPinOf, type Pin, requestersOf } from '@cluster/interface'
import { AccountQueue, type Backlogs, isShareable, type QueueConfig } from './account-queue.ts'
import { Backlog } from './backlog.ts'
import { FRONT_MAX } from './lane.ts'
import { NO_ACCOUNT, type Operation, type Route } from './operation.ts'

export type QueueName = 'priority' | 'normal' | 'unpin'

/** Whether a pin of the account may start now. */
export type Admits = (account: string) => boolean

const ROUTES: readonly Route[] = ['local', 'check', 'member', 'search']

/**
 * Operations waiting for a worker. Each account has its own queue, and in each route the accounts are served
 * round-robin (docs/content.md#fairness-between-accounts).
 */
export class OperationQueue {
  readonly #backlogs: Backlogs = {
    shared: new Backlog(),
    single: new Backlog(),
    normal: new Backlog(),
    unpin: new Backlog(),
    remote: new Backlog(),
  }
  readonly backlogs: readonly Backlog[] = Object.values(this.#backlogs)
  readonly #newQueue: (account: string) => AccountQueue
  /** The queue of `NO_ACCOUNT`, which also holds all unpins. The others exist only while they have pins. */
  readonly #own: AccountQueue
  readonly #queues = new Map<string, AccountQueue>()
  /** The queues that have pins for each route. The first one has the next turn. */
  readonly #turns: Readonly<Record<Route, Set<AccountQueue>>> = {
    local: new Set(),
    check: new Set(),
    member: new Set(),
    search: new Set(),
  }
  /** Pins for which IPFS is being asked whether it has the root block. They still count as queued. */
  readonly #checking = new Set<Operation>()
  #pins = 0
  #sharing = 0
  /**
   * Whether the last offline pin attempt failed because IPFS lacked some blocks. While this is true, offline attempts
   * alternate between the oldest and the newest queued pin. Otherwise the oldest pin goes first.
   */
  isMissingContent = false

  /** `onMovedUp` is called when an operation is unpacked from a compact backlog into an object. */
  constructor(config: QueueConfig, onMovedUp: (operation: Operation) => void) {
    this.#newQueue = (account) => {
      const queue = new AccountQueue(account, config, this.#backlogs, onMovedUp)
      this.#queues.set(account, queue)
      return queue
    }
    this.#own = this.#newQueue(NO_ACCOUNT)
  }

  /** The number of queued pin operations. */
  get pins(): number {
    return this.#pins + this.#checking.size
  }

  /** An estimate of how many queued pins can be batched into shared requests. */
  get sharing(): number {
    return this.#sharing
  }

  /** Whether any pin waits for the route; with `admits`, any pin of an account that it accepts. */
  isWaiting(route: Route, admits?: Admits): boolean {
    const turns = this.#turns[route]
    return admits === undefined ? turns.size > 0 : turns.values().some(({ account }) => admits(account))
  }

  /**
   * The account in whose queue a pin should wait. If several need the pin, it is the one with the shortest queue, so
   * that an account cannot move the pin of another behind its own long queue by requesting the same CID.
   */
  accountFor(pin: Pin): string {
    const requesters = requestersOf(pin)
    if (requesters.length === 0) return NO_ACCOUNT
    const lengthOf = (account: string) => this.#queues.get(account)?.pins ?? 0
    const accounts = ownPinOf(pin) === undefined ? requesters : [...requesters, NO_ACCOUNT]
    return accounts.reduce((best, account) => (lengthOf(account) < lengthOf(best) ? account : best))
  }

  /**
   * Returns where the operation was queued, or `full` if its queue is full. Only a new operation may go into a compact
   * backlog, whose records cannot store attempts and errors.
   */
  push(operation: Operation, { isNew }: { isNew: boolean }): 'front' | 'backlog' | 'full' {
    const queue = this.#queues.get(operation.account) ?? this.#newQueue(operation.account)
    return this.#change(queue, () => queue.push(operation, isNew ? FRONT_MAX / this.#queues.size : undefined))
  }

  delete(operation: Operation): void {
    const queue = this.#queues.get(operation.account)
    if (!this.#checking.delete(operation) && queue !== undefined) this.#change(queue, () => queue.delete(operation))
  }

  /** Unpacks one operation from each compact backlog. */
  moveUp(): void {
    for (const backlog of this.backlogs) {
      const [account] = backlog.accounts
      if (account !== undefined) this.#queues.get(account)?.moveUp(backlog)
    }
  }

  /**
   * Takes the next pin whose content may be local, plus queued pins that can be batched with it, up to `max` pins in
   * total. Other accounts fill up the batch without losing their turn.
   */
  nextLocal(max: number, admits: Admits): readonly Operation[] {
    const batch = this.#next('local', admits, (queue) => queue.nextLocal(max, this.isMissingContent)) ?? []
    if (batch[0] === undefined || !isShareable(batch[0])) return batch
    for (const queue of this.#turns.local) {
      if (batch.length >= max) break
      if (queue.account !== batch[0].account) this.#change(queue, () => queue.fill(batch, max))
    }
    return batch
  }

  /** Like `nextLocal`, but only takes a pin that needs its own request rather than a batched one. */
  nextSingle(admits: Admits): readonly Operation[] {
    // Most pins can be batched, so do not ask every account in vain.
    const mayHaveOne = (account: string) => this.#queues.get(account)?.mayHaveSingle === true && admits(account)
    const operation = this.#next('local', mayHaveOne, (queue) => queue.nextSingle(this.isMissingContent))
    return operation === undefined ? [] : [operation]
  }

  /**
   * Takes the next pin for which IPFS has to be asked whether it has the root block. The pin still counts as queued
   * until `delete` is called.
   */
  nextCheck(): Operation | undefined {
    const operation = this.nextFetch('check', anyAccount)
    if (operation !== undefined) this.#checking.add(operation)
    return operation
  }

  isBeingChecked(operation: Operation): boolean {
    return this.#checking.has(operation)
  }

  nextFetch(
    route: Exclude<Route, 'local'>,
    admits: Admits,
    admitsDeferred: Admits = anyAccount,
  ): Operation | undefined {
    return this.#next(route, admits, (queue) =>
      queue.nextFetch(route, { mayBeDeferred: admitsDeferred(queue.account) }),
    )
  }

  nextUnpin(): Operation | undefined {
    return this.#own.nextUnpin()
  }

  nextRemote(): Operation | undefined {
    return this.#own.nextRemote()
  }

  /** The queue that an operation is in, and about how many operations are ahead of it for the same concurrency pool. */
  whereIs(operation: Operation): { queue: QueueName; position: number } | undefined {
    const { kind, account, route, priority } = operation
    const queue = kind !== 'pin' ? 'unpin' : priority ? 'priority' : 'normal'
    if (this.#checking.has(operation)) return { queue, position: 0 }
    const ahead = this.#queues.get(account)?.positionOf(operation)
    if (ahead === undefined) return undefined
    let position = ahead
    for (const other of kind === 'pin' ? this.#turns[route] : [])
      if (other.account !== account) position += Math.min(other.waitingFor(route), ahead + 1)
    return { queue, position }
  }

  /** Takes from the first admitted account for which `take` returns something. That account then has the last turn. */
  #next<T>(route: Route, admits: Admits, take: (queue: AccountQueue) => T | undefined): T | undefined {
    const turns = this.#turns[route]
    for (const queue of turns) {
      const taken = admits(queue.account) ? this.#change(queue, () => take(queue)) : undefined
      if (taken === undefined) continue
      if (turns.size > 1 && turns.delete(queue)) turns.add(queue)
      return taken
    }
    return undefined
  }

  /** Changes an account's queue, and updates the totals and the turns. */
  #change<T>(queue: AccountQueue, change: () => T): T {
    const { pins: before, sharing } = queue
    const result = change()
    const { pins } = queue
    if (pins === before) return result
    this.#pins += pins - before
    this.#sharing += queue.sharing - sharing
    for (const route of ROUTES) {
      if (queue.waitingFor(route) > 0) this.#turns[route].add(queue)
      else this.#turns[route].delete(queue)
    }
    if (pins === 0 && queue !== this.#own) this.#queues.delete(queue.account)
    return result
  }
}

const anyAccount: Admits = () => true
