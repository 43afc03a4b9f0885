import { createHash, timingSafeEqual } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import type { Clock } from '@cluster/interface'
import { issueToken, verifyToken } from './json-web-token.ts'

const REALM = 'realm="Restricted IPFS Cluster API"'

export type Identity =
  | { readonly ok: true; readonly user: string | undefined }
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
const BAD_TOKEN: Identity = {
  ok: false,
  message: 'unauthorized: invalid token',
  challenges: [`Bearer ${REALM}, error="invalid_token"`],
  isWrong: true,
}

/**
 * The name of the HttpOnly session cookie, which authenticates the web pages of this server. Browsers also send the
 * cookie with requests from other origins on the same host. Pages from those origins cannot read the responses, and
 * their write requests are rejected (csrf.ts).
 */
const COOKIE = 'cluster_session'
const SESSION_SECONDS = 12 * 60 * 60
const cookieText = (value: string, seconds: number): string =>
  `${COOKIE}=${value}; Max-Age=${seconds}; HttpOnly; SameSite=Strict`

const cookieOf = ({ headers: { cookie = '' } }: IncomingMessage): string | undefined =>
  cookie
    .split('; ')
    .find((pair) => pair.startsWith(`${COOKIE}=`))
    ?.slice(COOKIE.length + 1)

const digest = (text: string) => createHash('sha256').update(text).digest()
const sameText = (a: string, b: string): boolean => timingSafeEqual(digest(a), digest(b))

/** Parses the username and password of a Basic authorization value. Returns undefined if it is malformed. */
const basicOf = (value: string): readonly [string, string] | undefined => {
  if (!/^[A-Za-z0-9+/]+={0,2}$/.test(value)) return undefined
  const text = Buffer.from(value, 'base64').toString()
  const colon = text.indexOf(':')
  return colon < 0 ? undefined : [text.slice(0, colon), text.slice(colon + 1)]
}

export interface Authentication {
  /**
   * Authenticates a request (docs/go/rest.md#authentication). If credentials are configured, they are required for all
   * paths, even nonexistent ones, unless `isOpen` marks the route as public.
   */
  identify(request: IncomingMessage, isOpen: boolean): Identity
  /** Issues a token for a user. Returns undefined if no credentials are configured. */
  tokenFor(user: string): string | undefined
  /**
   * Returns the `Set-Cookie` value that starts a session for this user, or undefined if no credentials are configured.
   * The cookie has no Path attribute, so it is scoped to the directory of the request URL. That scope is also correct
   * behind a proxy that adds a path prefix.
   */
  cookieFor(user: string, options: { readonly isEncrypted: boolean }): string | undefined
  /** The `Set-Cookie` value that ends the session. */
  readonly noCookie: string
}

export const createAuthentication = (
  credentials: Readonly<Record<string, string>> | null,
  clock: Clock,
): Authentication => {
  const noCookie = cookieText('', 0)
  if (credentials === null)
    return { identify: () => ANONYMOUS, tokenFor: () => undefined, cookieFor: () => undefined, noCookie }
  const passwords = new Map(Object.entries(credentials))
  const passwordOf = (user: string) => passwords.get(user)

  const byToken = (token: string): Identity => {
    const user = verifyToken(token, passwordOf, clock.now() / 1000)
    return user === undefined ? BAD_TOKEN : { ok: true, user }
  }
  const identify = (authorization: string): Identity => {
    const [, scheme = '', value = ''] = /^(\S+) +(\S.*)$/.exec(authorization.trim()) ?? []
    if (scheme.toLowerCase() === 'bearer') return byToken(value)
    const basic = scheme.toLowerCase() === 'basic' ? basicOf(value) : undefined
    if (basic === undefined) return NO_CREDENTIALS
    const [user, password] = basic
    const expected = passwordOf(user) ?? ''
    return sameText(password, expected) && user !== '' && expected !== '' ? { ok: true, user } : WRONG_CREDENTIALS
  }

  return {
    identify: (request, isOpen) => {
      const { method, headers } = request
      if (method === 'OPTIONS' || isOpen) return ANONYMOUS
      if (headers.authorization !== undefined) return identify(headers.authorization)
      const token = cookieOf(request)
      return token === undefined ? NO_CREDENTIALS : byToken(token)
    },
    tokenFor: (user) => {
      const password = passwordOf(user)
      return password ? issueToken(user, password) : undefined
    },
    cookieFor: (user, { isEncrypted }) => {
      const password = passwordOf(user)
      if (!password) return undefined
      const token = issueToken(user, password, Math.floor(clock.now() / 1000) + SESSION_SECONDS)
      return `${cookieText(token, SESSION_SECONDS)}${isEncrypted ? '; Secure' : ''}`
    },
    noCookie,
  }
}
