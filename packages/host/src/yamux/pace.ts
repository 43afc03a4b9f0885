export interface PaceDeps {
  /**
   * Returns the round-trip time in milliseconds. The remote side responds after it has received everything sent before
   * the ping.
   */
  ping(): Promise<number>
  /** Round-trip time of the last ping, including yamux keep-alives. -1 before the first response. */
  latestRoundTrip(): number
  /** Called when the limit on bytes in flight may allow sending again. */
  onRoom(): void
  log(format: string, ...values: unknown[]): void
}

/**
 * The longest time that a raft heartbeat should wait behind other data on the link. A leader steps down after a second
 * without responses.
 */
const QUEUE_MS = 100
/**
 * The initial and minimum limit on bytes in flight. It is small because a peer that adds a file sends its blocks to
 * many peers concurrently over the same link. The limit doubles with each round trip that is as fast as on an idle
 * link.
 */
const LIMIT_MIN = 4_096
const LIMIT_MAX = 64 * 2 ** 20
/**
 * Minimum send rate, in bytes per millisecond. On an overloaded machine all pings are slow however little is sent, so
 * without a minimum rate, transfers would slow down until they never finish. Four transfers at this rate use half of a
 * 1 Mbit/s link.
 */
const RATE_MIN = 16
/**
 * Congestion is judged by the fastest of this many recent round trips. On a congested link all of them are slow. If
 * only some are slow, the remote machine was just busy.
 */
const RTT_SAMPLES = 4
/** Bytes of short messages, such as heartbeats, that each stream may send per round trip regardless of the limit. */
const SHORT_BYTES = 4_096
/**
 * Minimum interval between pings while the bytes in flight are far below their limit. Without it, every batch of raft
 * entries would trigger a ping.
 */
const MEASURE_MS = QUEUE_MS / 2

/**
 * Limits the bytes in flight on one connection. TCP buffers megabytes, which take many seconds to drain on a slow link,
 * and heartbeats would queue behind them. So bulk transfers slow down as soon as the round-trip time exceeds that of an
 * idle link.
 */
export class Pace {
  readonly #deps: PaceDeps
  /** Bytes sent per stream since the last ping response. */
  readonly #sentBy = new Map<number, number>()
  #limit = LIMIT_MIN
  #sent = 0
  #arrived = 0
  #isMeasuring = false
  #measuredAt = Number.NEGATIVE_INFINITY
  readonly #latest: number[] = []
  /** The shortest round-trip time so far in milliseconds, taken as that of an idle link. */
  shortest = Number.POSITIVE_INFINITY

  constructor(deps: PaceDeps) {
    this.#deps = deps
  }

  /** Returns how many of `size` bytes a stream may send now. If 0, `onRoom` is called later. */
  roomFor(stream: number, size: number): number {
    const short = size > SHORT_BYTES ? 0 : SHORT_BYTES - (this.#sentBy.get(stream) ?? 0)
    const room = Math.max(short, this.#limit - (this.#sent - this.#arrived))
    if (room > 0) return room
    // Send a ping from here, because only its response can make room. Pings are normally triggered by `sent`, which is
    // not called while nothing can be sent.
    this.measure()
    return 0
  }

  sent(stream: number, bytes: number): void {
    this.#sent += bytes
    this.#sentBy.set(stream, (this.#sentBy.get(stream) ?? 0) + bytes)
    const inFlight = this.#sent - this.#arrived
    if (inFlight < SHORT_BYTES) return
    if (inFlight >= this.#limit / 2 || performance.now() - this.#measuredAt >= MEASURE_MS) this.measure()
  }

  /** Sends a ping. Its response confirms that everything sent before it has arrived. */
  measure(): void {
    if (this.#isMeasuring) return
    this.#isMeasuring = true
    this.#measuredAt = performance.now()
    // This only fails if the connection has closed, after which nothing can be sent or measured anyway.
    this.#round().catch((err: unknown) => this.#deps.log('cannot measure the round-trip time: %e', err))
  }

  async #round(): Promise<void> {
    const [sent, inFlight] = [this.#sent, this.#sent - this.#arrived]
    // Include yamux's latest keep-alive ping in the shortest round-trip time, because keep-alives usually measure an
    // idle link.
    const before = this.#deps.latestRoundTrip()
    if (before >= 0) this.shortest = Math.min(this.shortest, before)
    const rtt = await this.#deps.ping()
    this.shortest = Math.min(this.shortest, rtt)
    this.#arrived = sent
    this.#sentBy.clear()
    this.#latest.push(rtt)
    if (this.#latest.length > RTT_SAMPLES) this.#latest.shift()
    // The target round-trip time allows for two idle round trips. Retransmitting a lost packet takes a second round
    // trip, and that must not count as congestion.
    const target = 2 * this.shortest + QUEUE_MS
    const growth = Math.min(2, target / Math.max(1, rtt))
    const change = growth >= 1 ? growth : Math.min(1, target / Math.min(...this.#latest))
    const floor = Math.max(LIMIT_MIN, RATE_MIN * rtt)
    // Raise the limit only if at least half of it was in flight. With less traffic, a fast response does not show that
    // the link can carry more.
    if (change < 1 || inFlight >= this.#limit / 2)
      this.#limit = Math.min(LIMIT_MAX, Math.floor(Math.max(floor, this.#limit * change)))
    this.#isMeasuring = false
    this.#deps.onRoom()
  }
}
