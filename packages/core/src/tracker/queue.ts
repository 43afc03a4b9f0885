import type { CidText } from '@cluster/interface'
import { Lane } from './lane.ts'
import type { Operation, Route } from './operation.ts'
import type { End } from './ranked.ts'

export type QueueName = 'priority' | 'normal' | 'unpin'

export interface QueueConfig {
  /** Maximum entries per queue. */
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

/**
 * Operations waiting for a worker. Pins are queued separately by `route`, which says where their content is expected to
 * come from. Within a route, recent pins go first (docs/go/cluster.md#the-queue-of-pins), and first attempts go before
 * retries. Among pins with local content, those that can be batched go before those that need their own request.
 */
export class OperationQueue {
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
  /** Pins for which IPFS is being asked whether it has the root block. They still count as queued. */
  readonly #checking = new Set<Operation>()
  readonly #priorityLanes: Lanes
  readonly #pinLanes: Lanes
  /** The queues that new operations enter. Only these queues can overflow into a compact backlog. */
  readonly lanes: readonly Lane[]
  /**
   * Whether the last offline pin attempt failed because IPFS lacked some blocks. While this is true, offline attempts
   * alternate between the oldest and the newest queued pin. Otherwise the oldest pin goes first.
   */
  isMissingContent = false

  /** `onMovedUp` is called when an operation is unpacked from a queue's compact backlog into an object. */
  constructor(config: QueueConfig, onMovedUp: (operation: Operation) => void) {
    const lane = () => new Lane(onMovedUp)
    const lanes = () => new FetchLanes(lane(), lane(), lane())
    this.#config = config
    this.#shared = lane()
    this.#single = lane()
    this.#normal = lane()
    this.#unpin = lane()
    this.#remote = lane()
    const [check, member, search] = [lanes(), lanes(), lanes()]
    this.#routes = { local: new Lanes(this.#shared, this.#single, this.#normal), check, member, search }
    this.#priorityLanes = new Lanes(this.#shared, this.#single, check.priority, member.priority, search.priority)
    this.#pinLanes = new Lanes(...Object.values(this.#routes).flatMap(({ all }) => all))
    this.lanes = [this.#shared, this.#single, this.#normal, this.#unpin, this.#remote]
  }

  /** The number of queued pin operations. */
  get pins(): number {
    return this.#pinLanes.size + this.#checking.size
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

  /** Returns where the operation was queued, or `full` if its queue is full. */
  push(operation: Operation, options: { isNew: boolean }): 'front' | 'backlog' | 'full' {
    const lane = this.#laneOf(operation)
    return this.#sizeOfQueueWith(lane) >= this.#config.maxPinQueueSize ? 'full' : lane.push(operation, options)
  }

  delete(operation: Operation): void {
    const lanes = operation.kind === 'pin' ? this.#pinLanes.all : [this.#unpin, this.#remote]
    if (!this.#checking.delete(operation)) for (const lane of lanes) if (lane.delete(operation.cid)) return
  }

  /**
   * Takes the next pin whose content may be local, plus queued pins that can be batched with it, up to `max` pins in
   * total.
   */
  nextLocal(max: number): readonly Operation[] {
    const lane = this.#routes.local.pick()
    if (lane === undefined) return []
    const end = this.#localEnd(lane)
    const first = lane.take(end)
    if (first === undefined) return []
    const together = [first]
    if (!isShareable(first)) return together
    for (const from of [lane, this.#shared, this.#normal]) {
      for (let next = from.peek(end); next && isShareable(next) && together.length < max; next = from.peek(end)) {
        from.take(end)
        together.push(next)
      }
    }
    return together
  }

  /**
   * Takes the next pin whose content may be local, but only if that pin needs its own request rather than a batched
   * one.
   */
  nextSingle(): readonly Operation[] {
    const lane = this.#single.size > 0 ? this.#single : this.#normal
    const end = lane === this.#single ? this.#localEnd(lane) : 'oldest'
    const next = lane.peek(end)
    if (next === undefined || isShareable(next)) return []
    lane.take(end)
    return [next]
  }

  /**
   * Takes the next pin for which IPFS has to be asked whether it has the root block. The pin still counts as queued
   * until `delete` is called.
   */
  nextCheck(): Operation | undefined {
    const operation = this.nextFetch('check', { mayBeDeferred: true })
    if (operation !== undefined) this.#checking.add(operation)
    return operation
  }

  isBeingChecked(operation: Operation): boolean {
    return this.#checking.has(operation)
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

  /** The queue that an operation is in, and how many operations are ahead of it for the same concurrency pool. */
  whereIs(operation: Operation): { queue: QueueName; position: number } | undefined {
    const isPin = operation.kind === 'pin'
    const queue = !isPin ? 'unpin' : operation.priority ? 'priority' : 'normal'
    const lanes = isPin ? this.#routes[operation.route].all : [this.#laneOf(operation)]
    const position = this.#checking.has(operation) ? 0 : positionIn(lanes, operation.cid)
    return position === undefined ? undefined : { queue, position }
  }

  #localEnd(lane: Lane): End {
    return this.isMissingContent ? this.#routes.local.eitherEnd(lane) : 'oldest'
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
