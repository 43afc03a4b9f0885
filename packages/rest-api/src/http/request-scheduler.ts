import type { IncomingMessage } from 'node:http'
import type { TrackedResponse } from './tracked-response.ts'

/**
 * While new connections keep arriving, the server postpones requests in order to accept those connections first. It
 * does so for at most this many event-loop iterations in a row.
 */
const ACCEPT_PRIORITY_MAX = 50
/**
 * Maximum number of requests that each queue starts per event-loop iteration. Write requests that start together are
 * committed to raft in one batch.
 */
const START_BATCH_MAX = 64
/** When the event loop is idle, a queue may start this many extra requests despite its concurrency limit. */
const IDLE_BURST = 8
/**
 * Interval between checks for an idle event loop. The loop is idle, for example, when all running requests are blocked
 * on I/O.
 */
const IDLE_CHECK_MS = 5
/** If a queue has not started any request for this long, it starts one even though the event loop is busy. */
const MAX_STALL_MS = 500
/** The longest time for which a streamed list goes on without yielding. */
const TURN_MAX_MS = 20

/** Routes that are served from memory. Load balancers and monitoring poll them constantly. */
const QUICK = new Set(['/id', '/version', '/health', '/health/live', '/health/ready'])
/**
 * Path patterns of expensive requests, by HTTP method. These requests scan all pins, or ask every peer about every
 * other peer.
 */
const LARGE: Readonly<Record<string, RegExp>> = {
  GET: /^\/(pins|allocations|health\/graph|api\/v0\/pin\/ls)(\?|$)/,
  POST: /^\/(pins\/recover|api\/v0\/pin\/ls)(\?|$)/,
}
/** Matches the paths of uploads, which put load on several peers. */
const UPLOAD = /^\/(add|add\/blocks|api\/v0\/add)(\?|$)/
/** Matches the query parameters that restrict a listing to a few pins, which makes the request cheap. */
const NARROW = /[?&](limit|cids|arg)=/

interface Waiting {
  /** Used to skip requests whose client has disconnected. */
  readonly res: { readonly destroyed: boolean }
  readonly start: () => void
}

/** A queue for one class of requests, with a concurrency limit. */
class RequestQueue {
  readonly #concurrency: number
  readonly #waiting: Waiting[] = []
  #running = 0
  /** When the last request started, or when the queue became non-empty. */
  #latestAt = 0
  #isNewestNext = true

  constructor(concurrency: number) {
    this.#concurrency = concurrency
  }

  get isWaiting(): boolean {
    return this.#waiting.length > 0
  }

  get hasCapacity(): boolean {
    return this.#running < this.#concurrency
  }

  /**
   * Queues the request, or starts it immediately if no other request is waiting and `isAlone` is set. `isAlone` means
   * that the server's previous request came from the same connection.
   */
  push(next: Waiting, isAlone: boolean): void {
    if (isAlone && !isAccepting() && !this.isWaiting && this.hasCapacity) return void this.#start(next)
    if (this.#waiting.push(next) === 1) this.#latestAt = performance.now()
    schedule()
  }

  dispatch(): void {
    if (this.isWaiting && this.hasCapacity) this.#latestAt = performance.now()
    for (let started = 0; started < START_BATCH_MAX && this.isWaiting && this.hasCapacity; started++) this.#startNext()
  }

  /**
   * Starts requests beyond the concurrency limit: `IDLE_BURST` requests if the event loop is idle, or one request if
   * none has started for `MAX_STALL_MS`.
   */
  startExtra(isIdle: boolean): void {
    const isStalled = performance.now() - this.#latestAt > MAX_STALL_MS
    if (isIdle || isStalled) this.#latestAt = performance.now()
    for (let more = isIdle ? IDLE_BURST : Number(isStalled); more > 0 && this.isWaiting; more--) this.#startNext()
  }

  end(): void {
    this.#running--
    if (this.isWaiting) schedule()
  }

  /**
   * Starts a waiting request. Picks the newest and the oldest in turn, so that no client has to wait for the whole
   * backlog of another client.
   */
  #startNext(): void {
    const next = this.#isNewestNext ? this.#waiting.pop() : this.#waiting.shift()
    this.#isNewestNext = !this.#isNewestNext
    if (next?.res.destroyed === false) this.#start(next)
  }

  #start({ start }: Waiting): void {
    this.#running++
    start()
  }
}

const quick = new RequestQueue(Number.POSITIVE_INFINITY)
/**
 * The queue for writes. Its concurrency limit is high, because concurrent writes share one raft message and one disk
 * write on each peer.
 */
const writes = new RequestQueue(256)
// The queue for requests that fit no other class. A higher concurrency limit does not improve throughput.
const others = new RequestQueue(64)
const uploads = new RequestQueue(16)
const large = new RequestQueue(4)
/** The queue of a server that limits its own concurrency. Its paths say nothing about the cost of a request. */
const selfLimited = new RequestQueue(Number.POSITIVE_INFINITY)
const QUEUES = [quick, writes, others, uploads, large, selfLimited]

/** Callbacks that resume the streamed responses that are waiting to write their next chunk. */
const chunks: (() => void)[] = []
/** When a streamed response last yielded, and until when the one that resumed last may go on. */
let yieldedAt = 0
let turnEndsAt = 0
let isScheduled = false
let isIdleCheckScheduled = false
let hasAccepted = false
let deferred = 0
/** The connection of the latest request. */
let latestSocket: unknown

const isAccepting = (): boolean => hasAccepted || deferred > 0

const schedule = (): void => {
  if (isScheduled) return
  isScheduled = true
  setImmediate(dispatch)
}

const resumeStream = (): void => {
  const resume = chunks.shift()
  if (resume === undefined) return
  const now = performance.now()
  turnEndsAt = now + Math.min(now - yieldedAt, TURN_MAX_MS)
  resume()
}

const dispatch = (): void => {
  isScheduled = false
  // Node accepts only one connection per event-loop iteration. If it just accepted one, more may be pending.
  if (hasAccepted && deferred < ACCEPT_PRIORITY_MAX) deferred++
  else {
    deferred = 0
    resumeStream()
    quick.dispatch()
    // While connections are being accepted, start only quick requests. Slower requests would lengthen each event-loop
    // iteration, and so delay the pending connections.
    if (!hasAccepted) for (const queue of [writes, others, uploads, large, selfLimited]) queue.dispatch()
  }
  hasAccepted = false
  const waiting = QUEUES.filter((queue) => queue.isWaiting)
  if (chunks.length > 0 || waiting.some((queue) => queue.hasCapacity)) schedule()
  if (waiting.length > 0) scheduleIdleCheck()
}

const scheduleIdleCheck = (): void => {
  if (isIdleCheckScheduled) return
  isIdleCheckScheduled = true
  const before = performance.eventLoopUtilization()
  setTimeout(() => {
    isIdleCheckScheduled = false
    const { idle, active } = performance.eventLoopUtilization(before)
    for (const queue of QUEUES) queue.startExtra(idle > active)
    schedule()
  }, IDLE_CHECK_MS)
}

/**
 * Yields to the event loop, and resumes only one waiting caller per iteration. If a hundred streamed responses all
 * resumed in every iteration, a new connection would wait for seconds.
 */
export const yieldFairly = (): Promise<void> =>
  new Promise((resolve) => {
    yieldedAt = performance.now()
    chunks.push(resolve)
    schedule()
  })

/**
 * Whether a streamed response should yield. Its turn lasts as long as the other work before it, so a busy peer still
 * gives its lists a share of the time, and an idle one answers new requests at once.
 */
export const isTurnOver = (): boolean => performance.now() >= turnEndsAt

const queueOf = ({ method = '', url = '' }: IncomingMessage): RequestQueue => {
  if (QUICK.has(url)) return quick
  if (UPLOAD.test(url)) return uploads
  if (LARGE[method]?.test(url) && !NARROW.test(url)) return large
  return method === 'POST' || method === 'DELETE' ? writes : others
}

/**
 * Schedules a request. Under heavy load, accepting connections comes first, then requests that are served from memory.
 * Any other request waits until its queue is below its concurrency limit.
 */
export const scheduleRequest = (
  req: IncomingMessage,
  res: TrackedResponse,
  start: () => void,
  isSelfLimited = false,
): void => {
  const queue = isSelfLimited ? selfLimited : queueOf(req)
  // Requests from different connections are started together, at the end of the event-loop iteration. The server then
  // reads them all, handles them all, and sends all the responses. That uses less CPU than finishing one request at a
  // time, both in the server and in the clients.
  const isAlone = req.socket === latestSocket
  latestSocket = req.socket
  queue.push(
    {
      res,
      start: () => {
        // A large request counts against its queue's concurrency limit until it ends. Other requests only count until
        // their response starts, because some responses never end.
        if (queue === large) res.once('close', () => queue.end())
        else res.onceStarted(() => queue.end())
        start()
      },
    },
    isAlone,
  )
}

/**
 * Call this for each new connection. More connections may be waiting, and the scheduler gives accepting them priority
 * over starting requests.
 */
export const connectionAccepted = (): void => {
  hasAccepted = true
  schedule()
}
