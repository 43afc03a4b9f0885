export interface PaceDeps {
  /**
   * Returns the round-trip time in milliseconds. The remote side responds after it has received everything sent before
   * the ping.
   */
  ping(): Promise<number>
  /** Round-trip time of the last ping, including yamux keep-alives. -1 before the first response. */
  latestRoundTrip(): number
  /** Called when sending may be possible again, because the bytes in flight may have dropped below their limit. */
  onRoom(): void
  log(format: string, ...values: unknown[]): void
}

/**
 * The longest time that a raft heartbeat should wait behind other data on the link. A leader steps down after a second
 * without responses.
 */
const QUEUE_MS = 100
/**
 * The initial and minimum limit on the bytes in flight on one connection. The value is small because many connections
 * may share one link, as when a peer sends a file's blocks to many peers at once. The limit doubles after each ping
 * that shows no congestion.
 */
const LIMIT_MIN = 4_096
const LIMIT_MAX = 64 * 2 ** 20
/**
 * Minimum send rate, in bytes per millisecond. The sender lowers its rate whenever pings are slow. On an overloaded
 * machine, pings stay slow however little is sent, so without this minimum the rate would keep falling and transfers
 * would never finish. Four transfers at this rate use half of a 1 Mbit/s link.
 */
const RATE_MIN = 16
/**
 * Slow responses mean congestion once they have lasted for this many times the target round-trip time. Before that, the
 * remote machine may just be busy. A number of responses would not do, since congestion makes each of them take longer.
 */
const CONGESTION_TARGETS = 2
/**
 * How many bytes of short messages, such as heartbeats, each stream may send per round trip. This allowance applies
 * even when the connection has reached its limit on bytes in flight.
 */
const SHORT_BYTES = 4_096
/**
 * Minimum interval between pings while the bytes in flight are far below their limit. Without it, every batch of raft
 * entries would trigger a ping.
 */
const MEASURE_MS = QUEUE_MS / 2
/** A connection that needs no ping for this long only carries a trickle, such as heartbeats. */
const IDLE_MS = 250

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
  #answeredAt = performance.now()
  /** For how long all responses have been slow. */
  #slowMs = 0
  /** The shortest round-trip time measured so far, in milliseconds. It serves as the estimate for an idle link. */
  shortest = Number.POSITIVE_INFINITY

  constructor(deps: PaceDeps) {
    this.#deps = deps
  }

  /** Returns how many of `size` bytes a stream may send now. If 0, `onRoom` is called later. */
  roomFor(stream: number, size: number): number {
    const short = size > SHORT_BYTES ? 0 : SHORT_BYTES - (this.#sentBy.get(stream) ?? 0)
    const room = Math.max(short, this.#limit - (this.#sent - this.#arrived))
    if (room > 0) return room
    // Nothing can be sent now, so send a ping: only a ping response confirms the bytes in flight and allows more to be
    // sent. `sent` normally triggers the pings, but it is not called while sending is blocked.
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
    const wasIdle = performance.now() - this.#answeredAt >= IDLE_MS
    // Include yamux's latest keep-alive ping in the shortest round-trip time, because keep-alives usually measure an
    // idle link.
    const before = this.#deps.latestRoundTrip()
    if (before >= 0) this.shortest = Math.min(this.shortest, before)
    const rtt = await this.#deps.ping()
    this.shortest = Math.min(this.shortest, rtt)
    this.#arrived = sent
    this.#sentBy.clear()
    this.#answeredAt = performance.now()
    // An unused limit decays, like TCP's congestion window (RFC 2861). Otherwise transfers to several peers would start
    // with bursts that overflow a shared link.
    if (wasIdle) this.#limit = Math.max(LIMIT_MIN, Math.floor(this.#limit / 2))
    else this.#adjust(rtt, inFlight)
    this.#isMeasuring = false
    this.#deps.onRoom()
  }

  #adjust(rtt: number, inFlight: number): void {
    // Set the target to twice the round-trip time of an idle link, plus the allowed queueing delay. The factor of two
    // lets a lost packet be retransmitted without that counting as congestion.
    const target = 2 * this.shortest + QUEUE_MS
    const growth = Math.min(2, target / Math.max(1, rtt))
    this.#slowMs = rtt > target ? this.#slowMs + rtt : 0
    const change = this.#slowMs > CONGESTION_TARGETS * target ? growth : Math.max(1, growth)
    const floor = Math.max(LIMIT_MIN, RATE_MIN * rtt)
    // Raise the limit on bytes in flight only if at least half of the limit was in use. With less traffic, a fast ping
    // response does not show that the link can carry more.
    if (change < 1 || inFlight >= this.#limit / 2)
      this.#limit = Math.min(LIMIT_MAX, Math.floor(Math.max(floor, this.#limit * change)))
  }
}
