import type { IncomingMessage } from 'node:http'
import type { Clock, Logger } from '@cluster/interface'
import { lru } from '@cluster/runtime/lru'
import type { Identity } from './authentication.ts'
import { fingerprintOf } from './password-hash.ts'

/**
 * The number of wrong credentials that a client address may try in quick succession. After that, the address may only try
 * once every PENALTY_MS.
 */
const BURST = 10
const PENALTY_MS = 5_000
/** Maximum number of client addresses that are tracked, and also of valid credentials that are remembered. */
const TRACKED_MAX = 10_000
/** Maximum number of wrong credentials that are remembered. These can be tried against a new password at no cost. */
const REFUSED_MAX = 1_000

/**
 * Rate-limits password guessing. Credentials that an address has sent before are no guess, so a client with an old
 * password locks nobody out. Credentials that were accepted from an address, and access tokens, are exempt from its limit.
 * An attacker therefore cannot lock out active users, even if all requests come through one proxy.
 */
export class LoginGuard {
  readonly #clock: Clock
  readonly #logger: Logger
  /**
   * A leaky bucket of failed logins per client address, stored as the monotonic time at which the bucket will be empty.
   * Each failure adds PENALTY_MS.
   */
  readonly #debts = lru<number>(TRACKED_MAX)
  /** Fingerprints of an address with its credentials. There are two sets, so that guesses cannot displace users. */
  readonly #accepted = lru<true>(TRACKED_MAX)
  readonly #refused = lru<true>(REFUSED_MAX)

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock
    this.#logger = logger
  }

  /** Returns the result of `identify`, or a rate-limit rejection that does not reveal whether the login is valid. */
  check(request: IncomingMessage, identify: () => Identity): Identity {
    const identity = identify()
    if (identity.ok ? identity.user === undefined || identity.token !== undefined : identity.isWrong !== true)
      return identity
    const { authorization } = request.headers
    // A session cookie cannot be guessed.
    if (authorization === undefined) return identity
    const from = networkOf(request.socket.remoteAddress)
    const key = fingerprintOf(from, authorization)
    const wasAccepted = this.#accepted.get(key)
    if (identity.ok && wasAccepted) return identity
    const isRepeated = wasAccepted ?? this.#refused.get(key)
    const now = this.#clock.monotonic()
    const debt = Math.max(this.#debts.peek(from) ?? 0, now)
    const waitMs = debt - now - BURST * PENALTY_MS
    // A repetition gets the same answer as a guess, which would otherwise show what others have sent.
    if (waitMs > 0) return tooMany(Math.ceil(waitMs / 1_000))
    if (identity.ok) this.#accepted.set(key, true)
    else if (!isRepeated) {
      this.#refused.set(key, true)
      this.#failed(from, debt + PENALTY_MS, now)
    }
    return identity
  }

  isLimited({ socket }: IncomingMessage): boolean {
    return (this.#debts.peek(networkOf(socket.remoteAddress)) ?? 0) - this.#clock.monotonic() > BURST * PENALTY_MS
  }

  #failed(from: string, debt: number, now: number): void {
    if (debt - now > BURST * PENALTY_MS)
      this.#logger.warn('too many failed logins: rate-limiting this address', { from })
    this.#debts.set(from, debt)
  }
}

const tooMany = (seconds: number): Identity => ({
  ok: false,
  message: `too many failed logins from this address: try again in ${seconds} s`,
  challenges: [],
  retryAfter: seconds,
})

/** Groups IPv6 addresses by /64, since a client usually controls the whole prefix. */
const networkOf = (address = ''): string =>
  address.includes(':') && !address.startsWith('::ffff:') ? address.split(':').slice(0, 4).join(':') : address
