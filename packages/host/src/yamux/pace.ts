export interface PaceDeps {
  readonly starts: Starts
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
 * The limit on the bytes in flight with which a transfer starts: TCP's initial window (RFC 6928). The limit doubles
 * after each ping that shows no congestion.
 */
const LIMIT_FIRST = 14_600
/** How many transfers of a host get `LIMIT_FIRST` in `STARTS_MS`. Together they fill 1 Mbit/s for 350 ms. */
const STARTS_MAX = 3
const STARTS_MS = 500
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
 * Minimum time from a response to the next ping while the bytes in flight are far below their limit. Without it, every
 * batch of raft entries would trigger a ping, and so would the first frame of a burst, which says nothing about the rest.
 */
const MEASURE_MS = QUEUE_MS / 2
/** A transfer has ended once the connection has carried only short messages for this long. */
const IDLE_MS = 1_000
/** An unused limit decays, like TCP's congestion window (RFC 2861), so that no old limit floods a shared link. */
const HALF_LIFE_MS = 2_000
/**
 * Probes start at multiples of this interval on the wall clock. Thus all transfers that share a link pause together,
 * in both directions and in all processes, and none measures the queue of another.
 */
const PROBE_EVERY_MS = 4_000
/** The first ping of a probe waits for the queue to drain, and the second crosses the empty link. */
const PROBE_PINGS = 2
/** A round trip that exceeds the base delay by no more than this confirms it, which makes a probe unnecessary. */
const JITTER_MS = 20
/**
 * The base delay never rises beyond this, because a probe cannot drain the queues of other programs, or of peers whose
 * clocks differ. The resulting target still lets heartbeats through.
 */
const RISE_MAX_MS = 250

/**
 * Rations the initial windows of one host. Its connections may share a slow link, and start together when it sends a
 * file's blocks to many peers.
 */
export class Starts {
  #times: number[] = []

  /** Returns the limit on the bytes in flight for a transfer that starts now. */
  take(): number {
    const now = performance.now()
    this.#times = this.#times.filter((at) => now - at < STARTS_MS)
    if (this.#times.length >= STARTS_MAX) return LIMIT_MIN
    this.#times.push(now)
    return LIMIT_FIRST
  }
}

/**
 * Limits the bytes in flight on one connection. TCP buffers megabytes, which take many seconds to drain on a slow link,
 * and heartbeats would queue behind them. So bulk transfers slow down as soon as the round-trip time exceeds that of an
 * idle link, the base delay.
 *
 * Any ping can lower the base delay. Only a ping that had none of this connection's data ahead of it, in either
 * direction, can raise it: the one that precedes a transfer, or that of a probe, for which a transfer pauses (as in
 * BBR's ProbeRTT).
 */
export class Pace {
  readonly #deps: PaceDeps
  /** Bytes sent per stream since the last ping response. */
  readonly #sentBy = new Map<number, number>()
  #limit = LIMIT_MIN
  #sent = 0
  #arrived = 0
  #isMeasuring = false
  #answeredAt = Number.NEGATIVE_INFINITY
  #received = 0
  /** When a stream last had more than a short message to send. */
  #sendingAt = Number.NEGATIVE_INFINITY
  /** When the connection last carried more than a short message, in either direction. */
  #busyAt = Number.NEGATIVE_INFINITY
  #confirmedAt = Number.NEGATIVE_INFINITY
  #probeInterval = 0
  /** How many pings the current probe has yet to get a response to. */
  #probePings = 0
  #probeShortest = Number.POSITIVE_INFINITY
  /** For how long all responses have been slow. */
  #slowMs = 0
  /** The base delay: the shortest round-trip time on the current route, in milliseconds. */
  shortest = Number.POSITIVE_INFINITY
  /** The shortest round-trip time of any ping on any route, including the keep-alives of an idle connection. */
  shortestEver = Number.POSITIVE_INFINITY

  constructor(deps: PaceDeps) {
    this.#deps = deps
  }

  /** Returns how many of `size` bytes a stream may send now. If 0, `onRoom` is called later. */
  roomFor(stream: number, size: number): number {
    if (size > SHORT_BYTES) this.#decay()
    this.#watchRoute(size)
    const short = size > SHORT_BYTES ? 0 : SHORT_BYTES - (this.#sentBy.get(stream) ?? 0)
    const room = Math.max(short, this.#probePings > 0 ? 0 : this.#limit - (this.#sent - this.#arrived))
    if (room > 0) return room
    // Nothing can be sent now, so send a ping: only a ping response confirms the bytes in flight and allows more to be
    // sent. `sent` normally triggers the pings, but it is not called while sending is blocked.
    this.measure()
    return 0
  }

  sent(stream: number, bytes: number): void {
    this.#sent += bytes
    this.#sentBy.set(stream, (this.#sentBy.get(stream) ?? 0) + bytes)
    this.#measureIfDue()
  }

  received(bytes: number): void {
    this.#received += bytes
    const latest = this.#deps.latestRoundTrip()
    if (latest >= 0) this.shortestEver = Math.min(this.shortestEver, latest)
    this.#watchRoute(bytes)
  }

  /** Sends a ping. Its response confirms that everything sent before it has arrived. */
  measure(): void {
    this.#ping(0)
  }

  #measureIfDue(): void {
    const inFlight = this.#sent - this.#arrived
    if (inFlight < SHORT_BYTES) return
    if (inFlight >= this.#limit / 2 || performance.now() - this.#answeredAt >= MEASURE_MS) this.measure()
  }

  #decay(): void {
    const now = performance.now()
    const unusedMs = now - this.#sendingAt
    this.#sendingAt = now
    // A stream that waits for a slow response has not left the limit unused.
    if (unusedMs < IDLE_MS || (this.#isMeasuring && this.#sent - this.#arrived >= this.#limit)) return
    this.#limit = Math.max(this.#deps.starts.take(), Math.floor(this.#limit / 2 ** (unusedMs / HALF_LIFE_MS)))
  }

  /** Measures the base delay when a transfer starts, and during a transfer that has not confirmed it lately. */
  #watchRoute(size: number): void {
    const now = performance.now()
    const wasIdle = now - this.#busyAt >= IDLE_MS
    const interval = Math.floor(Date.now() / PROBE_EVERY_MS)
    const isDue = interval !== this.#probeInterval && now - this.#confirmedAt >= IDLE_MS
    this.#probeInterval = interval
    if (size > SHORT_BYTES) this.#busyAt = now
    if (wasIdle && size > SHORT_BYTES && !this.#isMeasuring) {
      // The tail of the last transfer was too short to need a ping, and has long arrived.
      this.#arrived = this.#sent
      // Other connections do not pause for this ping, so it is trusted with no more delay than they may cause anyway.
      this.#ping(QUEUE_MS)
    }
    if (wasIdle || !isDue) return
    this.#probePings = PROBE_PINGS
    this.#probeShortest = RISE_MAX_MS
    this.measure()
  }

  /** If the link turns out to be empty, the response may raise the base delay up to `riseMax`. */
  #ping(riseMax: number): void {
    if (this.#isMeasuring) return
    this.#isMeasuring = true
    // This only fails if the connection has closed, after which nothing can be sent or measured anyway.
    this.#round(riseMax).catch((err: unknown) => this.#deps.log('cannot measure the round-trip time: %e', err))
  }

  async #round(riseMax: number): Promise<void> {
    const [sent, received, inFlight] = [this.#sent, this.#received, this.#sent - this.#arrived]
    const probePings = this.#probePings
    // Include yamux's latest keep-alive ping in the shortest round-trip time, because keep-alives usually measure an
    // idle link.
    const before = this.#deps.latestRoundTrip()
    if (before >= 0) this.shortest = Math.min(this.shortest, before)
    const rtt = await this.#deps.ping()
    if (rtt <= this.shortest + JITTER_MS) this.#confirmedAt = performance.now()
    const wasEmpty = inFlight + this.#received - received <= 2 * SHORT_BYTES
    if (wasEmpty) this.shortest = Math.max(this.shortest, probePings === 1 ? this.#probeShortest : riseMax)
    this.#probeShortest = Math.min(this.#probeShortest, rtt)
    this.shortest = Math.min(this.shortest, rtt)
    this.#arrived = sent
    this.#answeredAt = performance.now()
    this.#sentBy.clear()
    if (probePings > 0) this.#probePings--
    else this.#adjust(rtt, inFlight)
    this.#isMeasuring = false
    this.#deps.onRoom()
    if (this.#probePings > 0) this.measure()
    else this.#measureIfDue()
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
