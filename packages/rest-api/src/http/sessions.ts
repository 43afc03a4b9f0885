import { randomBytes } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import type { Clock } from '@cluster/interface'

const SESSION_SECONDS = 12 * 60 * 60
/** Beyond this many sessions, a login ends the oldest one. */
const SESSIONS_MAX = 10_000

/**
 * Browsers send a cookie to every port of its host, so the name includes the port: otherwise two peers on one host would
 * overwrite each other's cookie. Pages from other ports cannot read the responses, and their writes are rejected (csrf.ts).
 */
const cookieNameOf = ({ headers: { host = '' } }: IncomingMessage): string =>
  `cluster_session${/:\d+$/.exec(host)?.[0].replace(':', '_') ?? ''}`

const cookieText = (request: IncomingMessage, value: string, seconds: number): string =>
  `${cookieNameOf(request)}=${value}; Max-Age=${seconds}; HttpOnly; SameSite=Strict`

/** The session id in the cookie of a request. */
export const sessionIdOf = (request: IncomingMessage): string | undefined => {
  const prefix = `${cookieNameOf(request)}=`
  return request.headers.cookie
    ?.split('; ')
    .find((pair) => pair.startsWith(prefix))
    ?.slice(prefix.length)
}

interface Session {
  readonly user: string
  readonly password: string
  readonly expiresAt: number
}

/**
 * The login sessions of one API. The cookie is a random id that means something only to this process, so a session that
 * has ended is not valid on another peer or after a restart either.
 */
export class Sessions {
  readonly #clock: Clock
  readonly #passwordOf: (user: string) => string | undefined
  readonly #byId = new Map<string, Session>()

  constructor(clock: Clock, passwordOf: (user: string) => string | undefined) {
    this.#clock = clock
    this.#passwordOf = passwordOf
  }

  /** Starts a session in place of the request's current one. Returns the `Set-Cookie` value. */
  start(request: IncomingMessage, user: string, password: string): string {
    this.end(request)
    const [oldest] = this.#byId.keys()
    if (oldest !== undefined && this.#byId.size >= SESSIONS_MAX) this.#byId.delete(oldest)
    const id = randomBytes(32).toString('base64url')
    this.#byId.set(id, { user, password, expiresAt: this.#clock.now() + SESSION_SECONDS * 1_000 })
    return cookieText(request, id, SESSION_SECONDS)
  }

  /** Ends the session of a request. Returns the `Set-Cookie` value that clears the cookie. */
  end(request: IncomingMessage): string {
    this.#byId.delete(sessionIdOf(request) ?? '')
    return cookieText(request, '', 0)
  }

  /** The user of a session, or undefined if it has ended. */
  userOf(id: string): string | undefined {
    const session = this.#byId.get(id)
    if (session === undefined) return undefined
    if (this.#clock.now() < session.expiresAt && this.#passwordOf(session.user) === session.password)
      return session.user
    this.#byId.delete(id)
    return undefined
  }

  /** Forgets the sessions that have ended, so that adding a removed user again does not revive them. */
  prune(): void {
    for (const id of this.#byId.keys()) this.userOf(id)
  }
}
