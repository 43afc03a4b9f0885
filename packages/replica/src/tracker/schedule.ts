import { mayFetchTogether, type Operation } from './operation.ts'
import type { Pace } from './pace.ts'
import type { QueueView, Turn } from './queue.ts'
import type { Run } from './run.ts'
import type { SlotsView } from './slots.ts'

/**
 * Maximum concurrent requests that do not count against `concurrent_pins`: unpins of removed pins, unpins of
 * reallocated pins, and lookups of root blocks. Each is above one, so that a hanging request does not block the rest.
 */
const RUNNING_MAX = { unpin: 4, remote: 4, check: 8 } as const
/**
 * Maximum requests started per event-loop iteration. With a limit of a hundred, each iteration would take as long as
 * a hundred IPFS calls. That would slow down cluster writes, each of which takes several iterations.
 */
const STARTS_PER_TICK = 16
/** Maximum pins per batched request, whose URL contains all their CIDs. */
const BATCH_MAX = 100
/**
 * Maximum concurrent batched requests. IPFS handles them one after another, so with more, the last one could time out.
 */
const BATCH_CONCURRENCY = 4
/**
 * The number of queued pins that are sent without waiting for more. The connector queries IPFS before it pins, and
 * batches that are sent together can share those queries.
 */
const ENOUGH_GATHERED = BATCH_MAX * BATCH_CONCURRENCY
/** With fewer pins waiting for a member's content, the node that links them would cost more than it saves. */
const FETCHED_TOGETHER_MIN = 8

/** Where the content of a pin is expected. Each class has its own slots. */
export type PinClass = 'local' | 'member' | 'search'

/** Everything that `schedule` depends on. */
export interface ScheduleView {
  readonly queue: QueueView
  readonly slots: Readonly<Record<PinClass, SlotsView>>
  /** The numbers of running requests that have a limit of their own. */
  readonly running: Readonly<Record<keyof typeof RUNNING_MAX | 'batch', number>>
  /** The time in monotonic milliseconds. */
  readonly now: number
  readonly pace: Pace
  /** The number of earlier event-loop iterations in which something has started. */
  readonly tick: number
  readonly startsInTick: number
  /** A batch has started since the last `wait`. */
  readonly hasSentBatch: boolean
  /** The connector can pin several CIDs in one request. */
  readonly canBatch: boolean
  /** The connector can fetch several pins in one request. */
  readonly canFetchTogether: boolean
  readonly arePinsPaused: boolean
  readonly isIpfsUnreachable: boolean
}

export type Decision =
  /** Start one operation. */
  | { readonly type: 'start'; readonly turn: Turn }
  /** Start a pin together with others, up to `max` in total. */
  | { readonly type: 'batch'; readonly turn: Turn; readonly max: number }
  /** Move a running pin from the `search` slots to the `member` slots. */
  | { readonly type: 'promote'; readonly run: Run; readonly operation: Operation }
  /** Abort a stalled attempt to make room. */
  | { readonly type: 'preempt'; readonly run: Run }
  /** Do nothing until the view changes, or the time is `until`. */
  | { readonly type: 'wait'; readonly until: number | undefined }

/**
 * Decides what the executor does next (docs/internals/content.md#pin-scheduling). It changes nothing, and its cost does not
 * depend on the number of queued pins. The caller carries out the decision and asks again, until it is told to wait.
 */
export function schedule(view: ScheduleView): Decision {
  if (view.isIpfsUnreachable || view.startsInTick >= STARTS_PER_TICK) return wait(view)
  return (
    startOther(view, 'unpin') ?? startOther(view, 'remote') ?? startPin(view) ?? startOther(view, 'check') ?? wait(view)
  )
}

const start = (turn: Turn | undefined): Decision | undefined => turn && { type: 'start', turn }

function wait({ pace: { gatherUntil, holdBulkUntil }, now }: ScheduleView): Decision {
  const first = Math.min(gatherUntil, holdBulkUntil)
  const until = first > now ? first : Math.max(gatherUntil, holdBulkUntil)
  return { type: 'wait', until: until > now ? until : undefined }
}

/** Starts a request that needs no slot. */
function startOther({ queue, running }: ScheduleView, pool: keyof typeof RUNNING_MAX): Decision | undefined {
  return running[pool] < RUNNING_MAX[pool] && queue.isWaiting(pool) ? start(queue.next(pool)) : undefined
}

/** Starts a pin. Local and fetched content go first in alternate ticks, since either could use up a tick's starts. */
function startPin(view: ScheduleView): Decision | undefined {
  if (view.arePinsPaused) return undefined
  return view.tick % 2 === 0 ? (startLocal(view) ?? startOnline(view)) : (startOnline(view) ?? startLocal(view))
}

function startLocal(view: ScheduleView): Decision | undefined {
  const { queue, slots, pace, now } = view
  if (!queue.isWaiting('local') || slots.local.isCrowded) return undefined
  const admits = slots.local.admission()
  // Once the queue is half full, bulk work runs at full speed, so that its pace never makes the queue overflow.
  const skipsBulk = now < pace.holdBulkUntil && queue.batchableInBulk < queue.maxSize / 2
  const gathered = queue.batchable - (skipsBulk ? queue.batchableInBulk : 0)
  const turn = isBatchDue(view, gathered) ? queue.nextLocal(admits, { skipsBulk }) : undefined
  if (view.canBatch && turn?.operation.route === 'batch') return { type: 'batch', turn, max: BATCH_MAX }
  return start(turn ?? queue.nextSingle(admits))
}

/** Whether a batch may start. Each one begins a new time of gathering, but full batches may go along with it. */
function isBatchDue({ running, pace, now, hasSentBatch }: ScheduleView, gathered: number): boolean {
  if (running.batch >= BATCH_CONCURRENCY) return false
  return now >= pace.gatherUntil || gathered >= (hasSentBatch ? BATCH_MAX : ENOUGH_GATHERED)
}

const startOnline = (view: ScheduleView): Decision | undefined =>
  promote(view) ?? startFetch(view, 'member') ?? startFetch(view, 'search')

/** Promotes a search whose content a member turns out to hold. That makes room for another search. */
function promote({ slots }: ScheduleView): Decision | undefined {
  for (const [run, operation] of slots.search.runs) {
    const { route, findings, target } = operation
    if (route === 'member' && !findings.isDeferred && slots.member.hasRoomFor(target.account))
      return { type: 'promote', run, operation }
  }
  return undefined
}

function startFetch(view: ScheduleView, pool: 'member' | 'search'): Decision | undefined {
  const { queue } = view
  if (!queue.isWaiting(pool)) return undefined
  const slots = view.slots[pool]
  const admits = slots.admission()
  if (!slots.isCrowded) {
    const turn = queue.next(pool, admits, pool === 'member' ? slots.deferredAdmission() : undefined)
    const isBacklog = view.canFetchTogether && queue.fetchable >= FETCHED_TOGETHER_MIN
    return turn && isBacklog && mayFetchTogether(turn.operation) ? { type: 'batch', turn, max: BATCH_MAX } : start(turn)
  }
  const run = queue.isWaiting(pool, admits) ? slots.victim() : undefined
  return run && { type: 'preempt', run }
}
