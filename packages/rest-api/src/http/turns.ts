import type { IncomingMessage } from 'node:http'
import type { GoResponse } from './go-response.ts'

/** For so many turns of the event loop, new connections may go first. */
const HELD_MAX = 50
/** The most requests of each kind that begin in one turn. Writes that begin together are committed together. */
const BEGUN_MAX = 64
/** How many more begin at a time when there is no room, but time. */
const MORE = 8
/** Milliseconds between two looks at whether there is time for more: those at work may wait for something else. */
const LOOK_MS = 5
/** Milliseconds after which one more begins in any case, also while the event loop is busy. */
const PATIENCE_MS = 500

/** What is answered from memory. Load balancers and monitoring ask for it all the time. */
const QUICK = new Set(['/id', '/version', '/health', '/health/live', '/health/ready'])
/** By method: the requests that read all pins, or ask each peer about each other one. */
const LARGE: Readonly<Record<string, RegExp>> = {
  GET: /^\/(pins|allocations|health\/graph|api\/v0\/pin\/ls)(\?|$)/,
  POST: /^\/(pins\/recover|api\/v0\/pin\/ls)(\?|$)/,
}
/** Each upload keeps this peer and others busy. */
const UPLOAD = /^(\/api\/v0)?\/add(\?|$)/
/** With one of these, only some pins are read. */
const NARROW = /[?&](limit|cids|arg)=/

interface Waiting {
  /** Whether its client has left. */
  readonly res: { readonly destroyed: boolean }
  readonly begin: () => void
}

/** Work of one kind, of which only some is done at the same time. */
class Line {
  readonly #atOnce: number
  readonly #waiting: Waiting[] = []
  #atWork = 0
  /** When the latest one began, or when others began to wait. */
  #latestAt = 0
  #isNewestNext = true

  constructor(atOnce: number) {
    this.#atOnce = atOnce
  }

  get isWaiting(): boolean {
    return this.#waiting.length > 0
  }

  get hasRoom(): boolean {
    return this.#atWork < this.#atOnce
  }

  /** Begins at once if no other request waits, and `isAlone`. */
  push(next: Waiting, isAlone: boolean): void {
    if (isAlone && !areConnectionsComing() && !this.isWaiting && this.hasRoom) return void this.#begin(next)
    if (this.#waiting.push(next) === 1) this.#latestAt = performance.now()
    schedule()
  }

  takeTurn(): void {
    if (this.isWaiting && this.hasRoom) this.#latestAt = performance.now()
    for (let begun = 0; begun < BEGUN_MAX && this.isWaiting && this.hasRoom; begun++) this.#beginNext()
  }

  /** Begins requests beyond the limit: `MORE` if the peer is idle, and one if none has begun for `PATIENCE_MS`. */
  beginMore(isIdle: boolean): void {
    const isLate = performance.now() - this.#latestAt > PATIENCE_MS
    if (isIdle || isLate) this.#latestAt = performance.now()
    for (let more = isIdle ? MORE : Number(isLate); more > 0 && this.isWaiting; more--) this.#beginNext()
  }

  end(): void {
    this.#atWork--
    if (this.isWaiting) schedule()
  }

  /** The newest and the oldest one are next in turn, so that nobody waits for all requests of another client. */
  #beginNext(): void {
    const next = this.#isNewestNext ? this.#waiting.pop() : this.#waiting.shift()
    this.#isNewestNext = !this.#isNewestNext
    if (next?.res.destroyed === false) this.#begin(next)
  }

  #begin({ begin }: Waiting): void {
    this.#atWork++
    begin()
  }
}

const quick = new Line(Number.POSITIVE_INFINITY)
/** Writes that wait together share one message of raft, and one write to the disk of each peer. */
const writes = new Line(256)
// With more at a time, none is faster.
const others = new Line(64)
const uploads = new Line(16)
const large = new Line(4)
const LINES = [quick, writes, others, uploads, large]

/** Lists that go on with their next chunk. */
const chunks: (() => void)[] = []
let isScheduled = false
let isLooking = false
let hasAccepted = false
let held = 0
/** The connection of the latest request. */
let latestSocket: unknown

const areConnectionsComing = (): boolean => hasAccepted || held > 0

const schedule = (): void => {
  if (isScheduled) return
  isScheduled = true
  setImmediate(takeTurn)
}

const takeTurn = (): void => {
  isScheduled = false
  // Node accepts only one connection in each turn. If there was one, there may be more.
  if (hasAccepted && held < HELD_MAX) held++
  else {
    held = 0
    chunks.shift()?.()
    quick.takeTurn()
    // They would make each turn longer, so that new connections wait.
    if (!hasAccepted) for (const line of [writes, others, uploads, large]) line.takeTurn()
  }
  hasAccepted = false
  const waiting = LINES.filter((line) => line.isWaiting)
  if (chunks.length > 0 || waiting.some((line) => line.hasRoom)) schedule()
  if (waiting.length > 0) lookLater()
}

const lookLater = (): void => {
  if (isLooking) return
  isLooking = true
  const before = performance.eventLoopUtilization()
  setTimeout(() => {
    isLooking = false
    const { idle, active } = performance.eventLoopUtilization(before)
    for (const line of LINES) line.beginMore(idle > active)
    schedule()
  }, LOOK_MS)
}

/**
 * Gives each caller its own turn of the event loop. If a hundred long lists all continued in each turn, a new
 * connection would wait for seconds.
 */
export const ownTurn = (): Promise<void> =>
  new Promise((resolve) => {
    chunks.push(resolve)
    schedule()
  })

const lineOf = ({ method = '', url = '' }: IncomingMessage): Line => {
  if (QUICK.has(url)) return quick
  if (UPLOAD.test(url)) return uploads
  if (LARGE[method]?.test(url) && !NARROW.test(url)) return large
  return method === 'POST' || method === 'DELETE' ? writes : others
}

/**
 * Begins to answer a request. If thousands come together, connections are accepted first, then what is answered from
 * memory has its turn, and the others wait until those under way have their answers.
 */
export const beginRequest = (req: IncomingMessage, res: GoResponse, begin: () => void): void => {
  const line = lineOf(req)
  // Requests of several connections begin together, at the end of the turn. To read all, then handle all, then answer all takes
  // less processor time than one request after the other, here and in the clients.
  const isAlone = req.socket === latestSocket
  latestSocket = req.socket
  line.push(
    {
      res,
      begin: () => {
        // Another answer that has begun does not count any more: some have no end.
        if (line === large) res.once('close', () => line.end())
        else res.onceBegun(() => line.end())
        begin()
      },
    },
    isAlone,
  )
}

/** Call this for each new connection. Others that wait to be accepted then go first. */
export const connectionAccepted = (): void => {
  hasAccepted = true
  schedule()
}
