import { createHash } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import type { Clock, Logger } from '@cluster/interface'
import type { Identity } from './authentication.ts'

/** An address may fail so often in a row. After that, one login is looked at in each pause. */
const FREE = 10
const PAUSE_MS = 5_000
/** Addresses, and logins that were right, that are remembered. */
const REMEMBERED = 10_000

/**
 * Slows down clients that guess passwords. Logins that were right before always pass, so that nobody can lock out users who work
 * with the API, also where all requests come from one proxy.
 */
export class LoginGuard {
  readonly #clock: Clock
  readonly #logger: Logger
  /** By address: until when its failures count, if each counts for one pause. Monotonic milliseconds. */
  readonly #debts = new Map<string, number>()
  readonly #right = new Set<string>()

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock
    this.#logger = logger
  }

  /** Gives what `identify` says, or a refusal that does not tell whether the login is right. */
  check(request: IncomingMessage, identify: () => Identity): Identity {
    const identity = identify()
    if (identity.ok ? identity.user === undefined : identity.isWrong !== true) return identity
    const { authorization, cookie = '' } = request.headers
    const key = createHash('sha256')
      .update(authorization ?? cookie)
      .digest('base64')
    if (identity.ok && this.#right.has(key)) return identity
    const from = networkOf(request.socket.remoteAddress)
    const now = this.#clock.monotonic()
    const debt = Math.max(this.#debts.get(from) ?? 0, now)
    const waitMs = debt - now - FREE * PAUSE_MS
    if (waitMs > 0) return tooMany(Math.ceil(waitMs / 1_000))
    if (identity.ok) remember(this.#right, key, REMEMBERED)
    else this.#failed(from, debt + PAUSE_MS, now)
    return identity
  }

  #failed(from: string, debt: number, now: number): void {
    if (debt - now > FREE * PAUSE_MS) this.#logger.warn('many logins fail: those that follow have to wait', { from })
    // The newest are last.
    this.#debts.delete(from)
    if (this.#debts.size >= REMEMBERED) {
      const [oldest] = this.#debts.keys()
      if (oldest !== undefined) this.#debts.delete(oldest)
    }
    this.#debts.set(from, debt)
  }
}

const tooMany = (seconds: number): Identity => ({
  ok: false,
  message: `too many failed logins from this address: try again in ${seconds} s`,
  challenges: [],
  retryAfter: seconds,
})

/** A client with one IPv6 address has its whole network. */
const networkOf = (address = ''): string =>
  address.includes(':') && !address.startsWith('::ffff:') ? address.split(':').slice(0, 4).join(':') : address

function remember(keys: Set<string>, key: string, max: number): void {
  const [oldest] = keys
  if (keys.size >= max && oldest !== undefined) keys.delete(oldest)
  keys.add(key)
}
