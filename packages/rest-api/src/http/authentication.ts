import { createHash, timingSafeEqual } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { type Clock, ClusterError } from '@cluster/interface'
import { issueToken, verifyToken } from './json-web-token.ts'
import { Sessions, sessionIdOf } from './sessions.ts'

const REALM = 'realm="Restricted IPFS Cluster API"'

export type Identity =
  | { readonly ok: true; readonly user: string | undefined; readonly expires?: boolean }
  | {
      readonly ok: false
      readonly message: string
      readonly challenges: readonly string[]
      /** Credentials were supplied, but are wrong. */
      readonly isWrong?: true
      /**
       * The number of seconds until the client may retry. Only set if the client is rate-limited, in which case the
       * result says nothing about its credentials.
       */
      readonly retryAfter?: number
    }

const ANONYMOUS: Identity = { ok: true, user: undefined }
const NO_CREDENTIALS: Identity = {
  ok: false,
  message: 'unauthorized: no auth provided',
  challenges: [`Bearer ${REALM}`, `Basic ${REALM}`],
}
const WRONG_CREDENTIALS: Identity = {
  ok: false,
  message: 'unauthorized: access denied',
  challenges: [`Basic ${REALM}`],
  isWrong: true,
}
const INVALID_TOKEN = [`Bearer ${REALM}, error="invalid_token"`]
const BAD_TOKEN: Identity = {
  ok: false,
  message: 'unauthorized: invalid token',
  challenges: INVALID_TOKEN,
  isWrong: true,
}
/** Not a failed login: an open page keeps sending its cookie, and must not get its user rate-limited. */
const SESSION_ENDED: Identity = {
  ok: false,
  message: 'unauthorized: the session has ended: log in again',
  challenges: INVALID_TOKEN,
}

const digest = (text: string) => createHash('sha256').update(text).digest()
const sameText = (a: string, b: string): boolean => timingSafeEqual(digest(a), digest(b))

/** Parses the username and password of a Basic authorization value. Returns undefined if it is malformed. */
const basicOf = (value: string): readonly [string, string] | undefined => {
  if (!/^[A-Za-z0-9+/]+={0,2}$/.test(value)) return undefined
  const text = Buffer.from(value, 'base64').toString()
  const colon = text.indexOf(':')
  return colon < 0 ? undefined : [text.slice(0, colon), text.slice(colon + 1)]
}

/**
 * Issues and revokes credentials. Issuing throws UNAUTHORIZED unless the request has a password or a permanent token:
 * otherwise a session could outlive its expiry.
 */
export interface Credentials {
  /** Whether a request has a password or a permanent token. */
  isPermanent(request: IncomingMessage): boolean
  /** Issues a permanent token for the user of a request. */
  tokenFor(request: IncomingMessage): string
  /**
   * Starts a session, and returns its `Set-Cookie` value. The cookie has no Path attribute, so it is scoped to the
   * directory of the request URL. That scope is also correct behind a proxy that adds a path prefix.
   */
  login(request: IncomingMessage, options: { readonly isEncrypted: boolean }): string
  /** Ends the session of a request, and returns the `Set-Cookie` value that clears the cookie. */
  logout(request: IncomingMessage): string
}

export interface Authentication extends Credentials {
  /**
   * Authenticates a request (docs/go/rest.md#authentication). If credentials are configured, they are required for all
   * paths, even nonexistent ones, unless `isOpen` marks the route as public.
   */
  identify(request: IncomingMessage, isOpen: boolean): Identity
  /** Call this after the users have changed. */
  pruneSessions(): void
}

/** `users` returns the current passwords by username, or null if the API requires no credentials. */
export const createAuthentication = (
  users: () => Readonly<Record<string, string>> | null,
  clock: Clock,
): Authentication => {
  const passwordOf = (user: string) => {
    const passwords = users() ?? {}
    return Object.hasOwn(passwords, user) ? passwords[user] : undefined
  }
  const sessions = new Sessions(clock, passwordOf)

  const byToken = (text: string): Identity => {
    const token = verifyToken(text, passwordOf, clock.now() / 1000)
    return token === undefined ? BAD_TOKEN : { ok: true, ...token }
  }
  const byHeader = (authorization: string): Identity => {
    const [, scheme = '', value = ''] = /^(\S+) +(\S.*)$/.exec(authorization.trim()) ?? []
    if (scheme.toLowerCase() === 'bearer') return byToken(value)
    const basic = scheme.toLowerCase() === 'basic' ? basicOf(value) : undefined
    if (basic === undefined) return NO_CREDENTIALS
    const [user, password] = basic
    const expected = passwordOf(user) ?? ''
    return sameText(password, expected) && user !== '' && expected !== '' ? { ok: true, user } : WRONG_CREDENTIALS
  }
  const byCookie = (request: IncomingMessage): Identity => {
    const id = sessionIdOf(request)
    if (id === undefined) return NO_CREDENTIALS
    const user = sessions.userOf(id)
    return user === undefined ? SESSION_ENDED : { ok: true, user, expires: true }
  }
  const identify = (request: IncomingMessage, isOpen = false): Identity => {
    const { method, headers } = request
    if (method === 'OPTIONS' || isOpen || users() === null) return ANONYMOUS
    return headers.authorization === undefined ? byCookie(request) : byHeader(headers.authorization)
  }
  const permanentUserOf = (request: IncomingMessage): string | undefined => {
    const identity = identify(request)
    return identity.ok && !identity.expires ? identity.user : undefined
  }
  const permanentLoginOf = (request: IncomingMessage): [user: string, password: string] => {
    const user = permanentUserOf(request)
    const password = user === undefined ? undefined : passwordOf(user)
    if (user === undefined || !password) throw new ClusterError('UNAUTHORIZED', {})
    return [user, password]
  }

  return {
    identify,
    pruneSessions: () => sessions.prune(),
    isPermanent: (request) => permanentUserOf(request) !== undefined,
    tokenFor: (request) => issueToken(...permanentLoginOf(request)),
    login: (request, { isEncrypted }) =>
      `${sessions.start(request, ...permanentLoginOf(request))}${isEncrypted ? '; Secure' : ''}`,
    logout: (request) => sessions.end(request),
  }
}
