export interface PaceDeps {
  /**
   * Gives the milliseconds until the answer. The other side answers after it has received everything that was sent
   * before.
   */
  ping(): Promise<number>
  /** The milliseconds of the last ping. Keep-alive pings of yamux count, too. -1 before the first answer. */
  latestRoundTrip(): number
  /** There may be room again. */
  onRoom(): void
  log(format: string, ...values: unknown[]): void
}

/** How long a heartbeat may wait behind other data, in milliseconds. A leader without answers for a second steps down. */
const QUEUE_MS = 100
/**
 * The limit at the start, and its minimum, in bytes. It is small since an add sends to many peers at once over the same
 * line. The limit doubles with each round trip that is as fast as on an idle line.
 */
const LEAST_LIMIT = 4_096
const LIMIT_MAX = 64 * 2 ** 20
/**
 * So many bytes for each millisecond of a round trip may always be on their way. On a machine with too much work all
 * answers are late, however little is sent, and content would never arrive. Four transfers at this rate leave half of a
 * line of 1 Mbit/s free.
 */
const LEAST_RATE = 16
/**
 * The fastest of so many answers is used. On a full line all answers are late; if only some are, the other machine was
 * just busy.
 */
const ANSWERS = 4
/** Bytes of short messages, such as heartbeats, that each stream may always send in a round trip, whatever the limit is. */
const SHORT_BYTES = 4_096
/** Milliseconds between two pings while the limit is far. Otherwise each batch of raft's entries would be followed by one. */
const MEASURE_MS = QUEUE_MS / 2

/**
 * Limits how many bytes of one connection are on their way. TCP accepts megabytes at once. On a slow line these take
 * many seconds, and heartbeats have to wait behind them. So large transfers slow down as soon as an answer takes longer
 * than on an idle line.
 */
export class Pace {
  readonly #deps: PaceDeps
  /** How many bytes each stream has sent since the last answer. */
  readonly #sentBy = new Map<number, number>()
  #limit = LEAST_LIMIT
  #sent = 0
  #arrived = 0
  #isMeasuring = false
  #measuredAt = Number.NEGATIVE_INFINITY
  readonly #latest: number[] = []
  /** Milliseconds of the shortest round trip so far, which stands for an idle line. */
  shortest = Number.POSITIVE_INFINITY

  constructor(deps: PaceDeps) {
    this.#deps = deps
  }

  /** How many of `size` bytes a stream may send now. If it is 0, `onRoom` is called later. */
  roomFor(stream: number, size: number): number {
    const short = size > SHORT_BYTES ? 0 : SHORT_BYTES - (this.#sentBy.get(stream) ?? 0)
    const room = Math.max(short, this.#limit - (this.#sent - this.#arrived))
    if (room > 0) return room
    // Nothing can be sent now, so `sent` will not begin a measurement.
    this.measure()
    return 0
  }

  sent(stream: number, bytes: number): void {
    this.#sent += bytes
    this.#sentBy.set(stream, (this.#sentBy.get(stream) ?? 0) + bytes)
    const onTheWay = this.#sent - this.#arrived
    if (onTheWay < SHORT_BYTES) return
    if (onTheWay >= this.#limit / 2 || performance.now() - this.#measuredAt >= MEASURE_MS) this.measure()
  }

  /** Sends a ping. Its answer shows that everything that was sent before has arrived. */
  measure(): void {
    if (this.#isMeasuring) return
    this.#isMeasuring = true
    this.#measuredAt = performance.now()
    // This fails only if the connection has ended. Then nothing more can be sent or measured.
    this.#round().catch((err: unknown) => this.#deps.log('the way was not measured: %e', err))
  }

  async #round(): Promise<void> {
    const [sent, onTheWay] = [this.#sent, this.#sent - this.#arrived]
    // A ping that keeps the connection alive mostly meets an idle line.
    const before = this.#deps.latestRoundTrip()
    if (before >= 0) this.shortest = Math.min(this.shortest, before)
    const took = await this.#deps.ping()
    this.shortest = Math.min(this.shortest, took)
    this.#arrived = sent
    this.#sentBy.clear()
    this.#latest.push(took)
    if (this.#latest.length > ANSWERS) this.#latest.shift()
    // A lost packet takes a second round trip. That does not mean that the line is full.
    const aim = 2 * this.shortest + QUEUE_MS
    const growth = Math.min(2, aim / Math.max(1, took))
    const change = growth >= 1 ? growth : Math.min(1, aim / Math.min(...this.#latest))
    const least = Math.max(LEAST_LIMIT, LEAST_RATE * took)
    // If much less was sent than the limit allows, a fast answer does not show that the limit could be higher.
    if (change < 1 || onTheWay >= this.#limit / 2)
      this.#limit = Math.min(LIMIT_MAX, Math.floor(Math.max(least, this.#limit * change)))
    this.#isMeasuring = false
    this.#deps.onRoom()
  }
}
