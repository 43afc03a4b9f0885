import type { CidText } from '@cluster/interface'
import { Lane } from './lane.ts'
import type { Operation, Route } from './operation.ts'
import type { End } from './ranked.ts'

export type QueueName = 'priority' | 'normal' | 'unpin'

export interface QueueConfig {
  /** Entries of each queue. */
  maxPinQueueSize: number
  /** Milliseconds after which a pin that still waits loses its priority. */
  priorityPinMaxAgeMs: number
  priorityPinMaxRetries: number
}

/** Of this many picks, each of the later lanes goes first once. Otherwise the first lane could keep them waiting for ever. */
const FAIRNESS = 10

/** The pins that wait for one kind of slot, in lanes that are served in this order. */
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

  /** The lane whose turn it is, among those that `isOpen` accepts. */
  pick(isOpen: (lane: Lane) => boolean = () => true): Lane | undefined {
    const lanes = this.all.filter((lane) => lane.size > 0 && isOpen(lane))
    if (lanes.length === 0) return undefined
    this.#picks = (this.#picks + 1) % FAIRNESS
    return lanes[(FAIRNESS - this.#picks) % FAIRNESS] ?? lanes[0]
  }

  /** Takes turns between the ends, so that neither the pin before a burst nor the one after it waits for the burst. */
  eitherEnd(lane: Lane): End {
    if (this.#turned.delete(lane)) return 'newest'
    this.#turned.add(lane)
    return 'oldest'
  }
}

/** Young first attempts, old first attempts, and deferred pins. */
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
 * Operations that wait for a worker. Pins wait apart by their `route`. Within one, young pins go first
 * (docs/go/cluster.md#the-queue-of-pins), and first attempts before retries. Among local pins, those that can share a
 * request go before those that need one for themselves.
 */
export class OperationQueue {
  readonly #config: QueueConfig
  readonly #shared: Lane
  readonly #single: Lane
  readonly #normal: Lane
  readonly #routes: { readonly local: Lanes } & Readonly<Record<Exclude<Route, 'local'>, FetchLanes>>
  readonly #unpin: Lane
  /**
   * Pins that other peers hold now. These peers are asked first, which can take long, so the unpins have a queue of
   * their own.
   */
  readonly #remote: Lane
  /** Pins whose root is being checked. They still count as queued. */
  readonly #checking = new Set<Operation>()
  readonly #priorityLanes: Lanes
  readonly #pinLanes: Lanes
  /** The lanes that new operations enter. Only these have backlogs. */
  readonly lanes: readonly Lane[]
  /** The last local attempt has found content missing. Until one succeeds, local pins are taken from both ends, too. */
  isMissingContent = false

  /** `onMovedUp`: an operation of a backlog has become an object. */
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

  /** Pin operations that wait. */
  get pins(): number {
    return this.#pinLanes.size + this.#checking.size
  }

  waitingFor(route: Route): number {
    return this.#routes[route].size
  }

  /**
   * How many pins may share a request. Those in the normal queue are all counted, since checking each would take too
   * long.
   */
  get sharing(): number {
    return this.#shared.size + this.#normal.size
  }

  /** Tells where it waits now. `full`: the queue that it belongs to has no room. */
  push(operation: Operation, options: { isNew: boolean }): 'front' | 'backlog' | 'full' {
    const lane = this.#laneOf(operation)
    return this.#sizeOfQueueWith(lane) >= this.#config.maxPinQueueSize ? 'full' : lane.push(operation, options)
  }

  delete(operation: Operation): void {
    const lanes = operation.kind === 'pin' ? this.#pinLanes.all : [this.#unpin, this.#remote]
    if (!this.#checking.delete(operation)) for (const lane of lanes) if (lane.delete(operation.cid)) return
  }

  /** The next local pin, and up to `max` in all of its neighbours that may share its request. */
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

  /** The next local pin if there is one that gets a request by itself. */
  nextSingle(): readonly Operation[] {
    const lane = this.#single.size > 0 ? this.#single : this.#normal
    const end = lane === this.#single ? this.#localEnd(lane) : 'oldest'
    const next = lane.peek(end)
    if (next === undefined || isShareable(next)) return []
    lane.take(end)
    return [next]
  }

  /** The pin stays queued until it is deleted. */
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
    // What a member holds arrives quickly, so it keeps its order, in which the most urgent repairs come first.
    return lane?.take(route === 'member' || lane === lanes.deferred ? 'oldest' : lanes.eitherEnd(lane))
  }

  nextUnpin(): Operation | undefined {
    return this.#unpin.take('oldest')
  }

  nextRemote(): Operation | undefined {
    return this.#remote.take('oldest')
  }

  /** Where an operation waits, and how many have come before it for the same kind of slot. */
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

  /** The limit is for the priority queue and the normal queue, whatever the routes of their pins. */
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

/** Whether a pin is young enough, and has had few enough attempts, to go first. */
export const hasPriority = ({ createdAt, attempts }: Operation, config: QueueConfig, now: number): boolean =>
  now < createdAt + config.priorityPinMaxAgeMs && attempts <= config.priorityPinMaxRetries

/** Whether it may share a request with others. */
export const isShareable = ({ route, isSingle, attempts }: Operation): boolean =>
  route === 'local' && !isSingle && attempts === 0
