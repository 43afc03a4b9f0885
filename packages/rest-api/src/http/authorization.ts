import { setMaxListeners } from 'node:events'
import type { IncomingMessage, ServerResponse } from 'node:http'
import {
  type AccessToken,
  type AccountView,
  ADMIN_ACCOUNT,
  type Clock,
  ClusterError,
  isClusterError,
  type Logger,
  SCOPES,
} from '@cluster/interface'
import { ACCOUNT_HEADER, type Access, missingScope } from '@cluster/interface/api'
import { type AnonymousPolicy, andThen, anonymousError } from './anonymous.ts'
import {
  type Authentication,
  type Credentials,
  createAuthentication,
  hasBearerAccessToken,
  type Identity,
  type Refusal,
  refusalOf,
  setAnonymousError,
  UPLOAD_TOKEN_NEEDED,
  type UserPolicy,
} from './authentication.ts'
import { sharedCatchUp } from './catch-up.ts'
import { isCrossSite } from './csrf.ts'
import { errorStatus } from './error-status.ts'
import { LoginGuard } from './login-guard.ts'
import { OpenStreams } from './open-streams.ts'
import { ERROR_CODE } from './raw-response.ts'
import { accessTimeOf, accountsOf, notImplemented, type ServedCluster } from './served-cluster.ts'

/** Who makes a request that is allowed. */
export interface Caller {
  /** The name for logs and the history. Undefined if the request needs no credentials. */
  readonly user: string | undefined
  readonly token?: AccessToken | undefined
  /** If set, the request must be served from this view, and never from the cluster's own API. */
  readonly view?: AccountView | undefined
  /**
   * Aborts when the caller's access token ends or, for an anonymous request to a peer that has not caught up, if the
   * cluster turns out to have accounts. It must cancel any write that outlives its connection.
   */
  readonly revoked?: AbortSignal | undefined
}

export type Verdict = ({ readonly ok: true } & Caller) | Refusal

/** What a route declares about its callers. */
export interface RouteAccess {
  readonly access: Access
  /** The route manages accounts, so it makes no difference in which one an administrator acts. */
  readonly managesAccounts?: boolean
}

/** Throws unless a route declares who may call it. */
export function requireAccess(route: string, { access }: { readonly access?: Access } = {}): void {
  if (access === undefined) throw new TypeError(`${route} declares no scope: set its \`access\` in the route table`)
}

export interface AuthorizationDeps extends AnonymousPolicy, UserPolicy {
  readonly cluster: ServedCluster
  readonly clock: Clock
  readonly logger: Logger
}

/** The token may have been created, or its account resumed, through another peer a moment ago. */
const mayBeOutdated = ({ error }: Refusal): boolean =>
  isClusterError(error, 'ACCOUNT_SUSPENDED') || (isClusterError(error, 'TOKEN_INVALID') && error.data.why === 'unknown')

export const isAdministrator = ({ token }: Pick<Caller, 'token'>): boolean => token?.scopes.includes('admin') ?? true

const selectedAccount = ({ headers }: IncomingMessage): string | undefined => headers[ACCOUNT_HEADER]?.toString()

const TOO_MANY_LOGINS: Refusal = {
  ok: false,
  message: 'too many logins are waiting to be checked: try again in 1 s',
  challenges: [],
  retryAfter: 1,
}

const denied = (why: string): ClusterError => new ClusterError('ACCESS_DENIED', { why })

/**
 * Whether another site may have made the browser send a token that it has cached as a password. No CORS setting allows
 * that. A custom header rules it out, since it needs a preflight that allows credentials for that very origin.
 */
const mayBeForged = (req: IncomingMessage): boolean =>
  req.headers.authorization !== undefined &&
  req.headers['x-requested-with'] === undefined &&
  isCrossSite(req) &&
  !hasBearerAccessToken(req)

/**
 * Decides who may make a request, for all three APIs (docs/reference/security.md#access-tokens). It also closes a request whose
 * credentials become invalid.
 */
export class Authorization {
  readonly credentials: Credentials
  readonly #deps: AuthorizationDeps
  readonly #authentication: Authentication
  readonly #logins: LoginGuard
  readonly #streams: OpenStreams
  readonly #catchUp: () => Promise<void>
  readonly #anonymous = new AbortController()
  readonly #closed = new AbortController()
  #stopWatching: (() => void) | undefined

  constructor(deps: AuthorizationDeps) {
    const { clock, logger } = deps
    const accessTime = () => accessTimeOf(deps.cluster, clock)
    const authentication = createAuthentication(deps, clock, () => this.#accounts, accessTime)
    const streams = new OpenStreams(clock, (raw) => authentication.identify(raw).ok)
    setMaxListeners(0, this.#anonymous.signal)
    this.#deps = deps
    this.#authentication = authentication
    this.#logins = new LoginGuard(clock, logger)
    this.#streams = streams
    this.#catchUp = sharedCatchUp(clock, async () => this.#accounts?.catchUp({ signal: this.#closed.signal }))
    this.credentials = {
      ...authentication,
      logout: (request) => {
        const cookie = authentication.logout(request)
        streams.check()
        return cookie
      },
    }
  }

  get #accounts() {
    return accountsOf(this.#deps.cluster)
  }

  close(): void {
    this.#closed.abort()
    this.#stopWatching?.()
  }

  usersChanged(): void {
    this.#authentication.pruneSessions()
    this.#streams.check()
  }

  /** Returns a promise, which never rejects, only if it has to look something up or to hash a login. */
  check(res: ServerResponse, route: RouteAccess): Verdict | Promise<Verdict> {
    if (route.access === 'open') return { ok: true, user: undefined }
    // Every web page can call this route and read the response, so it must not even test a password or a cookie.
    if (route.access === 'upload' && !hasBearerAccessToken(res.req)) return UPLOAD_TOKEN_NEEDED
    // Not in the constructor: a program may start its servers before the cluster exists.
    this.#stopWatching ??= this.#accounts?.onChange(() => this.#accountsChanged())
    if (this.#authentication.requiresCredentials()) return this.#authenticate(res, route)
    const error = anonymousError(res.req, this.#deps)
    return andThen(error instanceof Promise ? error.catch((err: unknown) => err) : error, (known) => {
      setAnonymousError(res.req, known)
      return this.#authenticate(res, route)
    })
  }

  #authenticate(res: ServerResponse, route: RouteAccess): Verdict | Promise<Verdict> {
    const identity = this.#authentication.identify(res.req)
    if (identity.ok || identity.unverified === undefined || this.#logins.isLimited(res.req))
      return this.#checkAs(res, route, identity)
    const check = () => this.#checkAs(res, route, this.#authentication.identify(res.req))
    return this.#authentication.hashes.learn(identity.unverified)?.then(check, refusalOf) ?? TOO_MANY_LOGINS
  }

  #checkAs(res: ServerResponse, route: RouteAccess, claimed: Identity): Verdict | Promise<Verdict> {
    const identity = this.#logins.check(res.req, () => claimed)
    const hasAccount = identity.ok
      ? (identity.token ?? selectedAccount(res.req)) !== undefined
      : mayBeOutdated(identity)
    return hasAccount ? this.#checkInAccount(res, route) : this.#decide(res, route, identity)
  }

  #accountsChanged(): void {
    if (this.#accounts?.requiresCredentials) {
      this.#streams.closeAnonymous()
      this.#anonymous.abort(denied('this peer now requires credentials'))
    }
    this.#streams.check()
    this.#authentication.checkTokens()
  }

  #identify(raw: IncomingMessage): Identity {
    return this.#logins.check(raw, () => this.#authentication.identify(raw))
  }

  async #checkInAccount(res: ServerResponse, route: RouteAccess): Promise<Verdict> {
    // Behind a load balancer, the account's last write, or its token, may have gone through another peer a moment ago.
    await this.#catchUp()
    const identity = this.#identify(res.req)
    const account = selectedAccount(res.req) ?? ADMIN_ACCOUNT
    try {
      if (identity.ok && isAdministrator(identity) && account !== ADMIN_ACCOUNT) await this.#accounts?.get(account)
      if (identity.ok && identity.token && !isAdministrator(identity)) await this.#admit(res, identity.token.account)
    } catch (err) {
      return { ...refusalOf(err), user: identity.user }
    }
    // The credentials may have ended in the meantime.
    return this.#decide(res, route, this.#identify(res.req))
  }

  /** Waits until the account's rate allows the request. Throws RATE_LIMITED. */
  async #admit(res: ServerResponse, account: string): Promise<void> {
    const disconnected = new AbortController()
    const abort = () => disconnected.abort()
    if (res.destroyed) abort()
    res.once('close', abort)
    try {
      await this.#accounts?.admit(account, { signal: disconnected.signal })
    } finally {
      res.off('close', abort)
    }
  }

  #decide(res: ServerResponse, route: RouteAccess, identity: Identity): Verdict {
    if (!identity.ok) return identity
    const { user, token } = identity
    if (token?.maxBytes === undefined) {
      if (token !== undefined) this.#accounts?.recordUse(token.id)
      if (route.access === 'upload') return { ...UPLOAD_TOKEN_NEEDED, user }
    }
    try {
      if (token !== undefined && mayBeForged(res.req))
        throw denied('a page on another site must send a token as a bearer token, not as a password')
      const view = this.#viewFor(token, selectedAccount(res.req), route)
      // Anonymous requests are tracked too, since a reload may add the first user.
      this.#streams.add(res, user === undefined)
      const isProvisional = user === undefined && this.#accounts?.isCaughtUp === false
      return { ok: true, user, token, view, revoked: isProvisional ? this.#anonymous.signal : identity.revoked }
    } catch (err) {
      return { ...refusalOf(err), user }
    }
  }

  /** Returns undefined if the request acts on the whole cluster. Throws if it is not allowed. */
  #viewFor(token: AccessToken | undefined, selected: string | undefined, route: RouteAccess): AccountView | undefined {
    const { cluster } = this.#deps
    if (token === undefined || isAdministrator({ token })) {
      if (selected === undefined || route.managesAccounts) return undefined
      if (route.access !== 'admin') return cluster.viewOf?.(selected, SCOPES) ?? notImplemented('viewOf')
      throw denied(
        `this request concerns the whole cluster, not the account ${JSON.stringify(selected)}: select no account`,
      )
    }
    if (selected !== undefined && selected !== token.account)
      throw denied('only administrators can act in another account')
    if (token.maxBytes !== undefined) {
      if (route.access !== 'upload')
        throw denied('an upload token only allows POST /upload, which the client uses with auth: { uploadToken }')
      return cluster.uploadViewOf?.(token) ?? notImplemented('uploadViewOf')
    }
    const scope = missingScope(route.access, token.scopes)
    if (scope !== undefined) throw new ClusterError('SCOPE_MISSING', { scope })
    return cluster.viewOf?.(token.account, token.scopes) ?? notImplemented('viewOf')
  }
}

/** The status and headers of the response to a refused request. */
export function responseOf({ error, retryAfter, challenges }: Refusal, { headers: sent }: IncomingMessage) {
  const status = retryAfter !== undefined ? 429 : error === undefined ? 401 : errorStatus(error)
  const headers: Record<string, string | string[]> = {}
  if (isClusterError(error)) headers[ERROR_CODE] = error.code
  if (retryAfter !== undefined) headers['retry-after'] = String(retryAfter)
  // Omit the authentication challenge if a script made the request (`X-Requested-With`). A challenge would open the
  // browser's login dialog, which the page cannot dismiss.
  if (status === 401 && sent['x-requested-with'] === undefined) headers['www-authenticate'] = [...challenges]
  return { status, headers }
}
