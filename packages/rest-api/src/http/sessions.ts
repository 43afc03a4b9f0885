import { randomBytes } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import type { Clock } from '@cluster/interface'

const SESSION_SECONDS = 12 * 60 * 60
/** Beyond this many sessions of all users, or of one access token, a login ends the oldest of them. */
const USER_SESSIONS_MAX = 10_000
const TOKEN_SESSIONS_MAX = 100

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

/** The credentials that started a session. It is valid only as long as they are. */
export type Login = { readonly user: string; readonly password: string } | { readonly token: string }

/** Sessions with the same owner share a limit. */
const ownerOf = (login: Login): string => ('token' in login ? login.token : '')

interface Session {
  readonly login: Login
  /** Only the system clock runs while the machine sleeps, and only the monotonic one cannot be set back. */
  readonly endsAt: { readonly system: number; readonly monotonic: number }
}

/**
 * The login sessions of one API. The cookie is a random id that means something only to this process, so a session that
 * has ended is not valid on another peer or after a restart either.
 */
export class Sessions {
  readonly #clock: Clock
  readonly #passwordOf: (user: string) => string | undefined
  readonly #byId = new Map<string, Session>()
  readonly #idsByOwner = new Map<string, Set<string>>()

  constructor(clock: Clock, passwordOf: (user: string) => string | undefined) {
    this.#clock = clock
    this.#passwordOf = passwordOf
  }

  /** Starts a session in place of the request's current one. Returns the `Set-Cookie` value. */
  start(request: IncomingMessage, login: Login): string {
    this.end(request)
    for (const [id, session] of this.#byId) {
      if (!this.#hasExpired(session)) break
      this.#delete(id)
    }
    const ids = this.#idsByOwner.get(ownerOf(login)) ?? new Set()
    const [oldest = ''] = ids
    if (ids.size >= ('token' in login ? TOKEN_SESSIONS_MAX : USER_SESSIONS_MAX)) this.#delete(oldest)
    const id = randomBytes(32).toString('base64url')
    this.#idsByOwner.set(ownerOf(login), ids.add(id))
    const ms = SESSION_SECONDS * 1_000
    this.#byId.set(id, { login, endsAt: { system: this.#clock.now() + ms, monotonic: this.#clock.monotonic() + ms } })
    return cookieText(request, id, SESSION_SECONDS)
  }

  /** Ends the session of a request. Returns the `Set-Cookie` value that clears the cookie. */
  end(request: IncomingMessage): string {
    this.#delete(sessionIdOf(request) ?? '')
    return cookieText(request, '', 0)
  }

  /** The credentials of a session, or undefined if it has ended. The caller must verify an access token. */
  loginOf(id: string): Login | undefined {
    const session = this.#byId.get(id)
    if (session === undefined) return undefined
    const { login } = session
    if (!this.#hasExpired(session) && ('token' in login || this.#passwordOf(login.user) === login.password))
      return login
    this.#delete(id)
    return undefined
  }

  /** Forgets the sessions that have ended, so that adding a removed user again does not revive them. */
  prune(): void {
    for (const id of this.#byId.keys()) this.loginOf(id)
  }

  #hasExpired({ endsAt }: Session): boolean {
    return this.#clock.now() >= endsAt.system || this.#clock.monotonic() >= endsAt.monotonic
  }

  #delete(id: string): void {
    const session = this.#byId.get(id)
    if (session === undefined) return
    const owner = ownerOf(session.login)
    const ids = this.#idsByOwner.get(owner)
    ids?.delete(id)
    if (ids?.size === 0) this.#idsByOwner.delete(owner)
    this.#byId.delete(id)
  }
}
