import type { Clock, Timer } from '@cluster/interface'

const TICK_MS = 2_500
/** A connection is pinged after up to 10 seconds of silence, and closed if it stays silent for 5 more. */
const PING_AFTER_TICKS = 4
const CLOSE_AFTER_TICKS = 6
/**
 * With more connections than this, the ticks get longer, up to yamux's default of a ping every 30 seconds. A full mesh
 * would otherwise spend most of its idle time on pings, and answer a load spike with a storm of handshakes.
 */
const FAST_CONNECTIONS_MAX = 25
const SLOWDOWN_MAX = 3

export interface Watched {
  /** Sends something that the remote end answers. */
  ping(): void
  abort(err: Error): void
}

/**
 * Closes connections whose remote end has gone without notice. libp2p's connection monitor opens a stream from each end
 * of every connection for that, which is much of the work of an idle peer in a large cluster. Here any received byte
 * counts, and a silent connection costs one yamux ping.
 *
 * Silence is counted in ticks, so that a stall of this process does not count against the remote end.
 */
export class KeepAlive {
  readonly #silentTicks = new Map<Watched, number>()
  readonly #clock: Clock
  #timer: Timer | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  add(connection: Watched): void {
    this.#silentTicks.set(connection, 0)
    this.#timer ??= this.#clock.schedule(TICK_MS, () => this.#tick())
  }

  heard(connection: Watched): void {
    if (this.#silentTicks.has(connection)) this.#silentTicks.set(connection, 0)
  }

  delete(connection: Watched): void {
    this.#silentTicks.delete(connection)
    if (this.#silentTicks.size > 0) return
    this.#timer?.cancel()
    this.#timer = undefined
  }

  #tick(): void {
    const slowdown = Math.min(SLOWDOWN_MAX, Math.max(1, this.#silentTicks.size / FAST_CONNECTIONS_MAX))
    this.#timer = this.#clock.schedule(slowdown * TICK_MS, () => this.#tick())
    for (const [connection, before] of this.#silentTicks) {
      const ticks = before + 1
      this.#silentTicks.set(connection, ticks)
      if (ticks === PING_AFTER_TICKS) connection.ping()
      if (ticks < CLOSE_AFTER_TICKS) continue
      this.delete(connection)
      connection.abort(new Error('the remote end did not answer a keep-alive ping'))
    }
  }
}
