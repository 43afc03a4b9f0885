import type { IncomingMessage } from 'node:http'
import {
  type AccessToken,
  type AccountsApi,
  type Clock,
  ClusterError,
  errorText,
  isClusterError,
  TOKEN_PREFIX,
} from '@cluster/interface'
import type { AnonymousPolicy } from './anonymous.ts'
import { issuerOf, issueToken, verifyToken } from './json-web-token.ts'
import { type HashedLogin, HashVerifier, isPasswordHash, sameText } from './password-hash.ts'
import { type Login, Sessions, sessionIdOf } from './sessions.ts'
import { TokenSignals } from './token-signals.ts'

const REALM = 'realm="Restricted IPFS Cluster API"'

/** Passwords or their hashes by username, or null if the API has no users. */
export type Users = Readonly<Record<string, string>> | null

export interface Refusal {
  readonly ok: false
  readonly message: string
  readonly challenges: readonly string[]
  /** Decides the status and the error code. Without it, the status is 401. */
  readonly error?: unknown
  /** Set if the credentials are valid, but do not allow the request. */
  readonly user?: string | undefined
  /** Credentials that could be guessed were supplied, but are wrong. */
  readonly isWrong?: true
  /** Set if the credentials may yet be right, because they have not been compared with their user's hash. */
  readonly unverified?: HashedLogin
  /** The number of seconds until a rate-limited client may retry. */
  readonly retryAfter?: number | undefined
}

export type Identity =
  | {
      readonly ok: true
      readonly user: string | undefined
      readonly expires?: boolean
      readonly token?: AccessToken
      readonly revoked?: AbortSignal
    }
  | Refusal

const ANONYMOUS: Identity = { ok: true, user: undefined }

/** A symbol is faster than a WeakMap (request-info.ts). */
const AS_ANONYMOUS = Symbol('identity without credentials')
type Request = IncomingMessage & { [AS_ANONYMOUS]?: Identity }

/** Records whether a request may do without credentials. Until then, it may not. */
export function setAnonymousError(request: Request, error: unknown): void {
  request[AS_ANONYMOUS] = error === undefined ? ANONYMOUS : refusalOf(error)
}

const NO_CREDENTIALS: Identity = {
  ok: false,
  message: 'unauthorized: no auth provided',
  challenges: [`Bearer ${REALM}`, `Basic ${REALM}`],
}
const WRONG_CREDENTIALS: Refusal = {
  ok: false,
  message: 'unauthorized: access denied',
  challenges: [`Basic ${REALM}`],
  isWrong: true,
}
const INVALID_TOKEN = [`Bearer ${REALM}, error="invalid_token"`]
const BAD_TOKEN: Refusal = {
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

export const refusalOf = (error: unknown): Refusal => ({
  ok: false,
  message: errorText(error),
  challenges: INVALID_TOKEN,
  error,
  retryAfter: isClusterError(error, 'RATE_LIMITED')
    ? Math.max(1, Math.ceil(error.data.retryAfterMs / 1_000))
    : undefined,
})

function schemeAndValue(authorization = ''): readonly [scheme: string, value: string] {
  const [, scheme = '', value = ''] = /^(\S+) +(\S.*)$/.exec(authorization.trim()) ?? []
  return [scheme.toLowerCase(), value]
}

/** Parses the username and password of a Basic authorization value. Returns undefined if it is malformed. */
const basicOf = (value: string): readonly [string, string] | undefined => {
  if (!/^[A-Za-z0-9+/]+={0,2}$/.test(value)) return undefined
  const text = Buffer.from(value, 'base64').toString()
  const colon = text.indexOf(':')
  return colon < 0 ? undefined : [text.slice(0, colon), text.slice(colon + 1)]
}

/**
 * An access token is sent as a bearer token, or as the password of any user name. The exception is a user whose own
 * password looks like a token: that must keep working, and guesses at it must be rate-limited.
 */
function tokenIn({ headers }: IncomingMessage, passwordOf: (user: string) => string | undefined): string | undefined {
  const [scheme, value] = schemeAndValue(headers.authorization)
  if (scheme === 'bearer') return value.startsWith(TOKEN_PREFIX) ? value : undefined
  const [user = '', password = ''] = (scheme === 'basic' && basicOf(value)) || []
  return password.startsWith(TOKEN_PREFIX) && !passwordOf(user)?.startsWith(TOKEN_PREFIX) ? password : undefined
}

interface Passwords {
  readonly of: (user: string) => string | undefined
  readonly hashes: HashVerifier
}

/** The system time, and the time by which access ends. */
interface Times {
  readonly now: () => number
  readonly access: () => number
}

function byHash(login: HashedLogin, { hashes }: Passwords, refusal: Refusal): Identity {
  const known = hashes.tokenOf(login.hash)
  if (known !== undefined && sameText(login.token, known)) return { ok: true, user: login.user }
  return known === undefined ? { ...refusal, unverified: login } : refusal
}

function byJwt(token: string, passwords: Passwords, times: Times): Identity {
  const user = issuerOf(token)
  if (user === undefined) return BAD_TOKEN
  const password = passwords.of(user) ?? ''
  if (isPasswordHash(password)) return byHash({ user, hash: password, token }, passwords, BAD_TOKEN)
  const verified = verifyToken(token, password, times.now(), times.access())
  return verified === undefined ? BAD_TOKEN : { ok: true, user, ...verified }
}

function byHeader(authorization: string, passwords: Passwords, times: Times): Identity {
  const [scheme, value] = schemeAndValue(authorization)
  if (scheme === 'bearer') return byJwt(value, passwords, times)
  const basic = scheme === 'basic' ? basicOf(value) : undefined
  if (basic === undefined) return NO_CREDENTIALS
  const [user, password] = basic
  const expected = (user !== '' && passwords.of(user)) || ''
  if (isPasswordHash(expected))
    return byHash({ user, hash: expected, token: issueToken(user, password) }, passwords, WRONG_CREDENTIALS)
  return sameText(password, expected) && expected !== '' ? { ok: true, user } : WRONG_CREDENTIALS
}

/** Unlike a password or a cookie, a browser never sends a bearer token on its own. */
export function hasBearerAccessToken({ headers }: IncomingMessage): boolean {
  const [scheme, value] = schemeAndValue(headers.authorization)
  return scheme === 'bearer' && value.startsWith(TOKEN_PREFIX)
}

export const UPLOAD_TOKEN_NEEDED: Refusal = {
  ok: false,
  message: 'unauthorized: this route needs an upload token (POST /tokens/upload), sent as a bearer token',
  challenges: [`Bearer ${REALM}`],
}

/**
 * Issues and revokes credentials. Issuing throws UNAUTHORIZED unless the request has a password or a permanent token:
 * otherwise a session could outlive its expiry. An access token can only start a session, which ends with the token.
 */
export interface Credentials {
  areAccountsEnabled(): boolean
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
  /** Authenticates a request (docs/internals/go/rest.md#authentication). */
  identify(request: IncomingMessage): Identity
  /** Whether no request can do without credentials. */
  requiresCredentials(): boolean
  readonly hashes: HashVerifier
  /** Call this after the users have changed. */
  pruneSessions(): void
  /** Call this after accounts or tokens have changed. It aborts `revoked` for the tokens that have ended. */
  checkTokens(): void
}

export interface UserPolicy extends Pick<AnonymousPolicy, 'allowAnonymous'> {
  /** With users of its own, an API requires credentials from everyone. */
  readonly users: () => Users
  /** The users of an API that has none of its own. They close it too, except with `allowAnonymous`. */
  readonly fallbackUsers?: (() => Users) | undefined
}

export const createAuthentication = (
  { users, fallbackUsers = () => null, allowAnonymous }: UserPolicy,
  clock: Clock,
  accounts: () => AccountsApi | undefined = () => undefined,
  accessTime: () => number = () => clock.now(),
): Authentication => {
  const passwordOf = (user: string) => {
    const all = users() ?? fallbackUsers() ?? {}
    return Object.hasOwn(all, user) ? all[user] : undefined
  }
  const accessTokenIn = (request: IncomingMessage) => tokenIn(request, passwordOf)
  const sessions = new Sessions(clock, passwordOf)
  const tokens = new TokenSignals(accounts, clock, accessTime)
  const times = { now: () => clock.now(), access: accessTime }
  const passwords = { of: passwordOf, hashes: new HashVerifier() }

  /** A failure does not count as a failed login: these tokens cannot be guessed, and tenants may share an address. */
  const byAccessToken = (text: string): Identity | undefined => {
    try {
      const found = tokens.authenticate(text)
      // The name of a user cannot contain a colon.
      return found && { ok: true, user: `${found.token.account}:${found.token.id}`, expires: true, ...found }
    } catch (err) {
      return refusalOf(err)
    }
  }
  const byCookie = (request: IncomingMessage): Identity => {
    const id = sessionIdOf(request)
    if (id === undefined) return NO_CREDENTIALS
    const login = sessions.loginOf(id)
    if (login === undefined) return SESSION_ENDED
    return 'token' in login
      ? (byAccessToken(login.token) ?? SESSION_ENDED)
      : { ok: true, user: login.user, expires: true }
  }
  const areAccountsEnabled = () => accounts()?.isEnabled === true
  const requiresCredentials = () =>
    users() !== null || (!allowAnonymous && fallbackUsers() !== null) || accounts()?.requiresCredentials === true
  const identify = (request: Request): Identity => {
    // Checked first, so that a peer that has not heard of the first account yet does not take it for an administrator.
    const token = accessTokenIn(request)
    const identity = token === undefined ? undefined : byAccessToken(token)
    if (identity !== undefined) return identity
    const { authorization } = request.headers
    const anonymous = requiresCredentials() ? undefined : request[AS_ANONYMOUS]
    // The credentials of a caller who needs none are ignored: `ipfs pin remote` always sends a key.
    if (anonymous && (anonymous.ok || authorization === undefined || fallbackUsers() === null)) return anonymous
    return authorization === undefined ? byCookie(request) : byHeader(authorization, passwords, times)
  }
  const permanentUserOf = (request: IncomingMessage): string | undefined => {
    const identity = identify(request)
    return identity.ok && !identity.expires ? identity.user : undefined
  }
  const permanentLoginOf = (request: IncomingMessage): { user: string; password: string } => {
    const user = permanentUserOf(request)
    const password = user === undefined ? undefined : passwordOf(user)
    if (user === undefined || !password) throw new ClusterError('UNAUTHORIZED', {})
    return { user, password }
  }
  const loginOf = (request: IncomingMessage): Login => {
    const [token, identity] = [accessTokenIn(request), identify(request)]
    return token !== undefined && identity.ok && identity.token ? { token } : permanentLoginOf(request)
  }

  return {
    identify,
    requiresCredentials,
    hashes: passwords.hashes,
    areAccountsEnabled,
    pruneSessions: () => sessions.prune(),
    checkTokens: () => tokens.check(),
    isPermanent: (request) => permanentUserOf(request) !== undefined,
    tokenFor: (request) => {
      if (accessTokenIn(request) !== undefined)
        throw new ClusterError('ACCESS_DENIED', {
          why: 'an access token cannot create a JWT, which would outlive it: use the password',
        })
      const { user, password } = permanentLoginOf(request)
      return passwords.hashes.tokenOf(password) ?? issueToken(user, password)
    },
    login: (request, { isEncrypted }) => `${sessions.start(request, loginOf(request))}${isEncrypted ? '; Secure' : ''}`,
    logout: (request) => sessions.end(request),
  }
}
