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

/** Out of this many picks, each lower-priority lane goes first once, so that the first lane cannot starve them. */
const FAIRNESS = 10

/** The pins waiting for one kind of slot, in lanes of descending priority. */
class Lanes {
  readonly all: readonly Lane[]
  #picks = 0
  /** The lanes whose next pick is from the newest end. */
  readonly #turned = new Set<Lane>()

  constructor(...lanes: readonly Lane[]) {
    this.all = lanes
  }

  get size(): number {
    let size = 0
    for (const lane of this.all) size += lane.size
    return size
  }

  /** Picks the next lane to serve, among those that `isOpen` accepts. */
  pick(isOpen: (lane: Lane) => boolean = () => true): Lane | undefined {
    const lanes = this.all.filter((lane) => lane.size > 0 && isOpen(lane))
    if (lanes.length === 0) return undefined
    this.#picks = (this.#picks + 1) % FAIRNESS
    return lanes[(FAIRNESS - this.#picks) % FAIRNESS] ?? lanes[0]
  }

  /** Alternates between both ends, so that pins queued just before or after a burst do not wait for the whole burst. */
  eitherEnd(lane: Lane): End {
    if (this.#turned.delete(lane)) return 'newest'
    this.#turned.add(lane)
    return 'oldest'
  }
}

/** Lanes for first attempts of recent pins, first attempts of old pins, and deferred pins. */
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
 * Operations waiting for a worker. Pins are queued separately by `route`. Within a route, recent pins go first
 * (docs/go/cluster.md#the-queue-of-pins), and first attempts go before retries. Among local pins, those that can be
 * batched go before those that need their own request.
 */
export class OperationQueue {
  readonly #config: QueueConfig
  readonly #shared: Lane
  readonly #single: Lane
  readonly #normal: Lane
  readonly #routes: { readonly local: Lanes } & Readonly<Record<Exclude<Route, 'local'>, FetchLanes>>
  readonly #unpin: Lane
  /**
   * Pins that have moved to other peers. Those peers have to confirm their replicas first, which can be slow, so these
   * unpins are queued separately.
   */
  readonly #remote: Lane
  /** Pins whose root is being checked. They still count as queued. */
  readonly #checking = new Set<Operation>()
  readonly #priorityLanes: Lanes
  readonly #pinLanes: Lanes
  /** The lanes that new operations enter. Only these have backlogs. */
  readonly lanes: readonly Lane[]
  /** The last local attempt found content missing. Until one succeeds, local pins are also taken from both ends. */
  isMissingContent = false

  /** `onMovedUp` is called when an operation leaves a backlog and becomes an object. */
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
   * Estimates how many pins can be batched. It counts the whole normal queue, since checking each pin would be too
   * slow.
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

  /** Takes the next local pin, plus neighbours that can be batched with it, up to `max` pins in total. */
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

  /** Takes the next local pin if it needs its own request. */
  nextSingle(): readonly Operation[] {
    const lane = this.#single.size > 0 ? this.#single : this.#normal
    const end = lane === this.#single ? this.#localEnd(lane) : 'oldest'
    const next = lane.peek(end)
    if (next === undefined || isShareable(next)) return []
    lane.take(end)
    return [next]
  }

  /** Takes the next pin whose root has to be checked. It counts as queued until it is deleted. */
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
    // Content held by a member arrives quickly, so keep the FIFO order, in which the most urgent repairs come first.
    return lane?.take(route === 'member' || lane === lanes.deferred ? 'oldest' : lanes.eitherEnd(lane))
  }

  nextUnpin(): Operation | undefined {
    return this.#unpin.take('oldest')
  }

  nextRemote(): Operation | undefined {
    return this.#remote.take('oldest')
  }

  /** The queue that an operation is in, and how many operations are ahead of it for the same kind of slot. */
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

  /** The size limit applies to the priority queue and to the normal queue, each summed over all routes. */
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
