import type { AbortOptions, Clock, PeerId } from '@cluster/interface'
import { PEER_TIMEOUT_MS, within } from '@cluster/runtime'

/** A call that fails after this long has timed out, or its dial has. */
const SLOW_MS = 3_000
/** How long such a failure is remembered. */
const REMEMBER_MS = 30_000
/** How long callers wait for the call that tests whether the peer is back. */
const TRIAL_WAIT_MS = 1_000

interface Failure {
  readonly error: unknown
  /** In monotonic milliseconds, like `startedAt`. */
  readonly at: number
  trial?: { readonly startedAt: number; readonly ended: Promise<unknown> }
}

/**
 * A circuit breaker for peers that fail slowly. A page of statuses is built from many lookups, and each of them would
 * otherwise wait a full timeout for the same frozen peer.
 */
export class SlowPeers {
  readonly #clock: Clock
  readonly #failures = new Map<PeerId, Failure>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Makes the call, unless the peer has just failed slowly and still does not respond. `call` may run twice. */
  async call<T>(peer: PeerId, options: AbortOptions, call: (options: AbortOptions) => Promise<T>): Promise<T> {
    const clock = this.#clock
    const failure = this.#failures.get(peer)
    if (failure === undefined || clock.monotonic() - failure.at >= REMEMBER_MS) return call(options)
    failure.trial ??= { startedAt: clock.monotonic(), ended: this.#try(peer, call) }
    const { startedAt, ended } = failure.trial
    const waitMs = startedAt + TRIAL_WAIT_MS - clock.monotonic()
    if (waitMs <= 0) throw failure.error
    await within(clock, waitMs, options, () => ended).catch(() => Promise.reject(failure.error))
    return call(options)
  }

  /** Records the failure of a call that began at `startedAt`, in monotonic milliseconds. */
  failed(peer: PeerId, error: unknown, startedAt: number): void {
    const at = this.#clock.monotonic()
    if (at - startedAt >= SLOW_MS) this.#failures.set(peer, { error, at })
  }

  async #try(peer: PeerId, call: (options: AbortOptions) => Promise<unknown>): Promise<void> {
    const startedAt = this.#clock.monotonic()
    try {
      await within(this.#clock, PEER_TIMEOUT_MS, {}, call).finally(() => this.#failures.delete(peer))
    } catch (err) {
      this.failed(peer, err, startedAt)
    }
  }
}
