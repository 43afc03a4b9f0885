import type { CidText } from '@cluster/interface'
import type { Backlog } from './backlog.ts'
import { Lane } from './lane.ts'
import type { Operation, Route } from './operation.ts'
import type { End } from './ranked.ts'

export interface QueueConfig {
  /** Maximum entries per queue and account. */
  maxPinQueueSize: number
  /** The age after which a queued pin loses its priority. */
  priorityPinMaxAgeMs: number
  priorityPinMaxRetries: number
}

/** Each lower-priority queue is served once in this many turns, so that the highest-priority queue cannot starve it. */
const FAIRNESS = 10

/** A group of queues ("lanes") in descending priority, holding the pins that wait for the same concurrency pool. */
class Lanes {
  readonly all: readonly Lane[]
  #picks = 0
  /** The queues from which `eitherEnd` takes the newest operation next, rather than the oldest. */
  readonly #turned = new Set<Lane>()

  constructor(...lanes: readonly Lane[]) {
    this.all = lanes
  }

  get size(): number {
    let size = 0
    for (const lane of this.all) size += lane.size
    return size
  }

  /** Picks the queue to serve next, among the non-empty queues that `isOpen` accepts. */
  pick(isOpen: (lane: Lane) => boolean = () => true): Lane | undefined {
    const lanes = this.all.filter((lane) => lane.size > 0 && isOpen(lane))
    if (lanes.length === 0) return undefined
    this.#picks = (this.#picks + 1) % FAIRNESS
    return lanes[(FAIRNESS - this.#picks) % FAIRNESS] ?? lanes[0]
  }

  /**
   * Returns which end of the queue to take from, alternating between the oldest and the newest. That way, pins queued
   * just before or after a burst do not wait for the whole burst.
   */
  eitherEnd(lane: Lane): End {
    if (this.#turned.delete(lane)) return 'newest'
    this.#turned.add(lane)
    return 'oldest'
  }
}

/**
 * Three queues in descending priority: first attempts of recent pins, first attempts of old pins, and deferred pins
 * such as retries.
 */
class FetchLanes extends Lanes {
  readonly priority: Lane
  readonly normal: Lane
  readonly deferred: Lane

  constructor(priority: Lane, normal: Lane, deferred: Lane) {
    super(priority, normal, deferred)
    this.priority = priority
    this.normal = normal
    this.deferred = deferred
  }
}

/** The compact backlogs of the queues that new operations enter. All accounts share them. */
export type Backlogs = Readonly<Record<'shared' | 'single' | 'normal' | 'unpin' | 'remote', Backlog>>

/**
 * One account's operations that wait for a worker. Pins are queued separately by `route`, which says where their
 * content is expected to come from. Within a route, recent pins go first (docs/go/cluster.md#the-queue-of-pins), and
 * first attempts go before retries. Among pins with local content, those that can be batched go before those that need
 * their own request.
 */
export class AccountQueue {
  readonly account: string
  readonly #config: QueueConfig
  readonly #shared: Lane
  readonly #single: Lane
  readonly #normal: Lane
  readonly #routes: { readonly local: Lanes } & Readonly<Record<Exclude<Route, 'local'>, FetchLanes>>
  readonly #unpin: Lane
  /**
   * Unpins of content that was reallocated to other peers. They have their own queue, because each first waits for the
   * other peers to confirm their replicas, which can be slow.
   */
  readonly #remote: Lane
  readonly #priorityLanes: Lanes
  readonly #pinLanes: Lanes
  readonly #overflowing = new Map<Backlog, Lane>()

  /** `onMovedUp` is called when an operation is unpacked from a compact backlog into an object. */
  constructor(account: string, config: QueueConfig, backlogs: Backlogs, onMovedUp: (operation: Operation) => void) {
    const lane = (backlog: Backlog) => {
      const made = new Lane({ backlog, account, onMovedUp })
      this.#overflowing.set(backlog, made)
      return made
    }
    const lanes = () => new FetchLanes(new Lane(), new Lane(), new Lane())
    this.account = account
    this.#config = config
    this.#shared = lane(backlogs.shared)
    this.#single = lane(backlogs.single)
    this.#normal = lane(backlogs.normal)
    this.#unpin = lane(backlogs.unpin)
    this.#remote = lane(backlogs.remote)
    const [check, member, search] = [lanes(), lanes(), lanes()]
    this.#routes = { local: new Lanes(this.#shared, this.#single, this.#normal), check, member, search }
    this.#priorityLanes = new Lanes(this.#shared, this.#single, check.priority, member.priority, search.priority)
    this.#pinLanes = new Lanes(...Object.values(this.#routes).flatMap(({ all }) => all))
  }

  /** The number of queued pin operations. */
  get pins(): number {
    return this.#pinLanes.size
  }

  waitingFor(route: Route): number {
    return this.#routes[route].size
  }

  /**
   * Estimates how many queued pins can be batched into shared requests. All normal-priority pins with local content are
   * counted, since checking each one would be too slow.
   */
  get sharing(): number {
    return this.#shared.size + this.#normal.size
  }

  get mayHaveSingle(): boolean {
    return this.#single.size + this.#normal.size > 0
  }

  /** Returns where the operation was queued, or `full` if its queue is full. */
  push(operation: Operation, frontMax: number | undefined): 'front' | 'backlog' | 'full' {
    const lane = this.#laneOf(operation)
    return this.#sizeOfQueueWith(lane) >= this.#config.maxPinQueueSize ? 'full' : lane.push(operation, frontMax)
  }

  delete(operation: Operation): void {
    const lanes = operation.kind === 'pin' ? this.#pinLanes.all : [this.#unpin, this.#remote]
    for (const lane of lanes) if (lane.delete(operation.cid)) return
  }

  /** Unpacks the account's oldest operation in `backlog`. */
  moveUp(backlog: Backlog): void {
    this.#overflowing.get(backlog)?.moveUp()
  }

  /**
   * Takes the next pin whose content may be local, plus queued pins that can be batched with it, up to `max` pins in
   * total. With `fromEitherEnd`, the oldest and the newest pins alternate.
   */
  nextLocal(max: number, fromEitherEnd: boolean): Operation[] | undefined {
    const lane = this.#routes.local.pick()
    if (lane === undefined) return undefined
    const end = this.#localEnd(lane, fromEitherEnd)
    const first = lane.take(end)
    if (first === undefined) return undefined
    const batch = [first]
    if (isShareable(first)) this.fill(batch, max, end, lane)
    return batch
  }

  /** Moves pins that can be batched from the queue to `batch`, until that has `max` pins. */
  fill(batch: Operation[], max: number, end: End = 'oldest', lane = this.#shared): void {
    for (const from of [lane, this.#shared, this.#normal]) {
      for (let next = from.peek(end); next && isShareable(next) && batch.length < max; next = from.peek(end)) {
        from.take(end)
        batch.push(next)
      }
    }
  }

  /**
   * Takes the next pin whose content may be local, but only if that pin needs its own request rather than a batched
   * one.
   */
  nextSingle(fromEitherEnd: boolean): Operation | undefined {
    const lane = this.#single.size > 0 ? this.#single : this.#normal
    const end = lane === this.#single ? this.#localEnd(lane, fromEitherEnd) : 'oldest'
    const next = lane.peek(end)
    return next === undefined || isShareable(next) ? undefined : lane.take(end)
  }

  nextFetch(route: Exclude<Route, 'local'>, { mayBeDeferred }: { mayBeDeferred: boolean }): Operation | undefined {
    const lanes = this.#routes[route]
    const lane = lanes.pick((each) => mayBeDeferred || each !== lanes.deferred)
    // If a member holds the content, take the oldest pin: such pins complete quickly, and the most urgent repairs are
    // queued first. Do the same for deferred pins. For all other pins, alternate between the oldest and the newest.
    return lane?.take(route === 'member' || lane === lanes.deferred ? 'oldest' : lanes.eitherEnd(lane))
  }

  nextUnpin(): Operation | undefined {
    return this.#unpin.take('oldest')
  }

  nextRemote(): Operation | undefined {
    return this.#remote.take('oldest')
  }

  /** How many of the account's operations are ahead of this one for the same concurrency pool. */
  positionOf(operation: Operation): number | undefined {
    const lanes = operation.kind === 'pin' ? this.#routes[operation.route].all : [this.#laneOf(operation)]
    return positionIn(lanes, operation.cid)
  }

  #localEnd(lane: Lane, fromEitherEnd: boolean): End {
    return fromEitherEnd ? this.#routes.local.eitherEnd(lane) : 'oldest'
  }

  /**
   * Returns the queue length to compare with `maxPinQueueSize` before an operation is added to `lane`. For this limit,
   * all priority pins count as one queue, and all other pins as a second queue.
   */
  #sizeOfQueueWith(lane: Lane): number {
    if (lane === this.#unpin || lane === this.#remote) return lane.size
    const { size, all } = this.#priorityLanes
    return all.includes(lane) ? size : this.#pinLanes.size - size
  }

  #laneOf(operation: Operation): Lane {
    const { kind, route, priority, isDeferred } = operation
    if (kind !== 'pin') return kind === 'unpin' ? this.#unpin : this.#remote
    if (route !== 'local') return this.#routes[route][isDeferred ? 'deferred' : priority ? 'priority' : 'normal']
    if (!priority || isDeferred) return this.#normal
    return isShareable(operation) ? this.#shared : this.#single
  }
}

function positionIn(lanes: readonly Lane[], cid: CidText): number | undefined {
  let before = 0
  for (const lane of lanes) {
    const position = lane.positionOf(cid)
    if (position !== undefined) return before + position
    before += lane.size
  }
  return undefined
}

/** Whether a pin is recent enough, and has had few enough attempts, to get priority. */
export const hasPriority = ({ createdAt, attempts }: Operation, config: QueueConfig, now: number): boolean =>
  now < createdAt + config.priorityPinMaxAgeMs && attempts <= config.priorityPinMaxRetries

/** Whether a pin can be batched with others into one request. */
export const isShareable = ({ route, isSingle, attempts }: Operation): boolean =>
  route === 'local' && !isSingle && attempts === 0
