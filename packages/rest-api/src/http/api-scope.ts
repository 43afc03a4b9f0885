import { type Clock, ClusterError, errorText, isClusterError, type Logger } from '@cluster/interface'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { type Credentials, createAuthentication } from './authentication.ts'
import type { RestApiConfig } from './config.ts'
import { type Cors, createCors } from './cors.ts'
import { isCrossSiteWrite, rebindableOrigin } from './csrf.ts'
import { errorStatus, isUnexpected } from './error-status.ts'
import { LoginGuard } from './login-guard.ts'
import { OpenStreams } from './open-streams.ts'
import { disableBodyParsing } from './raw-bodies.ts'
import { ERROR_CODE } from './raw-response.ts'
import { setRequestInfo } from './request-info.ts'
import { parseTarget } from './url.ts'

declare module 'fastify' {
  interface FastifyRequest {
    /** The authenticated user, if credentials are configured. */
    clusterUser: string | undefined
  }
  interface FastifyContextConfig {
    /** The route needs no credentials. */
    isOpen?: true
    /** Only origins that `cors_allowed_origins` lists may read the response. `*` does not count. */
    isPrivate?: true
  }
}

/**
 * The settings that affect how an API handles requests. They come from the API's section in service.json, and exclude
 * the settings of its listeners.
 */
export type RequestConfig = Pick<
  RestApiConfig,
  | 'basic_auth_credentials'
  | 'headers'
  | 'cors_allowed_origins'
  | 'cors_allowed_methods'
  | 'cors_allowed_headers'
  | 'cors_exposed_headers'
  | 'cors_allow_credentials'
  | 'cors_max_age'
>

export interface ScopeDeps {
  /** Returns the current settings. It is called for each request, so that configuration changes apply immediately. */
  readonly config: () => RequestConfig
  /** Registers a listener for changes of `config`. */
  readonly onConfigChange?: ((listener: () => void) => void) | undefined
  readonly clock: Clock
  readonly logger: Logger
  /** Builds the body of an error response. */
  readonly errorBody: (status: number, message: string) => string
  /**
   * Returns the status for a request that matches no route: 405 if the path has routes for other methods, otherwise
   * 404. `path` excludes the plugin's prefix.
   */
  readonly unmatchedStatus: (method: string, path: string) => 404 | 405
  /**
   * Whether this API also responds to paths that match no route, instead of leaving them to the fastify application.
   */
  readonly answersAll: boolean
}

const escapeHtml = (text: string): string => text.replace(/[&<>"']/g, (char) => `&#${char.charCodeAt(0)};`)

/**
 * Whether a request needs no credentials. As in Go, the route must be marked `isOpen`, and the request path must equal
 * the route's path exactly.
 */
const isOpen = ({ config, url }: FastifyRequest['routeOptions'], originalUrl: string): boolean =>
  config.isOpen === true && originalUrl.split('?', 1)[0] === url

const passThrough = (text: string): string => text

/** Sends pre-encoded JSON. Without a serializer, fastify would add a charset to the content type. */
export const sendJson = (reply: FastifyReply, status: number, text: string): FastifyReply =>
  reply.code(status).type('application/json').serializer(passThrough).send(text)

/** Sends JSON headers without a body, for status 204 or 202. */
export const sendNothing = (reply: FastifyReply, status = 204): FastifyReply =>
  reply.code(status).type('application/json').send()

/** The CORS rules and fixed headers derived from one configuration. */
const rulesOf = (config: RequestConfig) => ({
  config,
  cors: createCors(config),
  fixed: Object.entries(config.headers).map(([name, values]): [string, unknown] =>
    values.length === 1 ? [name, values[0]] : [name, values],
  ),
})

const ALLOW_ORIGIN = 'access-control-allow-origin'

/** Adds the fixed headers. On a private route, withdraws the CORS wildcard, which may also be one of those headers. */
const setHeaders = (
  reply: FastifyReply,
  { fixed, cors }: ReturnType<typeof rulesOf>,
  { config }: FastifyRequest['routeOptions'],
): void => {
  for (const [name, values] of fixed) reply.header(name, values)
  if (!config.isPrivate || reply.getHeader(ALLOW_ORIGIN) !== '*') return
  const { origin } = reply.request.headers
  if (origin !== undefined && cors.lists(origin)) reply.header(ALLOW_ORIGIN, origin)
  else reply.removeHeader(ALLOW_ORIGIN)
}

/** The error for a request to a private route that may come from another site, by DNS rebinding. */
const rebindingError = ({ raw, clusterUser }: FastifyRequest, cors: Cors): Error | undefined => {
  // Credentials rule out DNS rebinding, since the browser has none for the attacker's domain.
  const page = clusterUser === undefined ? rebindableOrigin(raw) : undefined
  if (page === undefined || cors.lists(page)) return undefined
  return new ClusterError('ACCESS_DENIED', {
    why: `a browser cannot read this from ${page}, which could be DNS rebinding: add that origin to cors_allowed_origins, enable TLS or users, or use an IP address`,
  })
}

/**
 * Installs the hooks that the REST API and the pinning service share. The hooks run in the same order as in Go:
 * authentication, CORS, trailing slash removal, path normalization (docs/go/rest.md#routing). They also reject
 * cross-site write requests (CSRF).
 */
export const prepareScope = (app: FastifyInstance, deps: ScopeDeps): Credentials => {
  const { config, clock, logger } = deps
  const logins = new LoginGuard(clock, logger)
  const authentication = createAuthentication(() => config().basic_auth_credentials, clock)
  const streams = new OpenStreams(clock, (raw) => authentication.identify(raw, false).ok)
  deps.onConfigChange?.(() => {
    authentication.pruneSessions()
    streams.check()
  })
  let latest = rulesOf(config())
  const rules = () => {
    const now = config()
    if (now !== latest.config) latest = rulesOf(now)
    return latest
  }

  const reject = (reply: FastifyReply, status: number, message: string) => {
    setHeaders(reply, rules(), reply.request.routeOptions)
    return sendJson(reply, status, deps.errorBody(status, message))
  }
  const fail = (reply: FastifyReply, err: unknown) => {
    if (isClusterError(err)) reply.header(ERROR_CODE, err.code)
    return reject(reply, errorStatus(err), errorText(err))
  }
  /** Redirects a non-canonical path, or rejects a malformed one. Returns undefined for a canonical path. */
  const redirect = (request: FastifyRequest, reply: FastifyReply): FastifyReply | undefined => {
    const target = parseTarget(request.originalUrl)
    if (target.kind === 'path') return undefined
    if (target.kind === 'malformed') return reject(reply, 400, 'malformed path')
    // Use status 307 to redirect a write request. After a 301, most clients switch to GET, so the write would appear to
    // succeed without being applied.
    const status = request.method === 'GET' || request.method === 'HEAD' ? target.status : 307
    reply.code(status).header('location', target.location)
    if (status !== 307 || request.method !== 'GET') return reply.send()
    const page = `<a href="${escapeHtml(target.location)}">Temporary Redirect</a>.\n\n`
    return reply.type('text/html; charset=utf-8').send(page)
  }

  disableBodyParsing(app)
  app.decorateRequest('clusterUser', undefined)
  app.addHook('onRequest', (request, reply, done) => {
    // Read `routeOptions` only once, because fastify rebuilds it on every access.
    const { raw, routeOptions } = request
    const { cors } = rules()
    const identity = logins.check(raw, () => authentication.identify(raw, isOpen(routeOptions, request.originalUrl)))
    if (!identity.ok) {
      // Add CORS headers to the rejection, so that a web app can distinguish a wrong password from a CORS
      // misconfiguration.
      if (raw.headers.origin !== undefined) reply.headers(cors.headers(raw))
      if (identity.retryAfter !== undefined) {
        reply.header('retry-after', identity.retryAfter)
        return void reject(reply, 429, identity.message)
      }
      // Omit the authentication challenge if a script made the request (`X-Requested-With`). A challenge would open the
      // browser's login dialog, which the page cannot dismiss.
      if (raw.headers['x-requested-with'] === undefined) reply.header('www-authenticate', identity.challenges)
      return void reject(reply, 401, identity.message)
    }
    if (cors.isPreflight(raw)) return void reply.headers(cors.preflightHeaders(raw)).code(204).send()
    reply.headers(cors.headers(raw))
    if (isCrossSiteWrite(raw) && !cors.allowsWrite(raw)) {
      const { origin = 'another site' } = raw.headers
      const allow = 'the origin is listed in cors_allowed_origins of this API'
      return void fail(reply, new ClusterError('FOREIGN_PAGE', { origin, allow }))
    }
    if (redirect(request, reply) !== undefined) return
    request.clusterUser = identity.user
    setRequestInfo(raw, { user: identity.user, route: routeOptions.url })
    setHeaders(reply, rules(), routeOptions)
    const denied = routeOptions.config.isPrivate && rebindingError(request, cors)
    if (denied) return void fail(reply, denied)
    // Anonymous requests are tracked too, since a reload may add the first user.
    streams.add(reply.raw)
    done()
  })
  app.setErrorHandler((err, { raw }, reply) => {
    if (isUnexpected(err, reply.raw)) logger.error('request failed', { method: raw.method, path: raw.url, err })
    if (reply.raw.headersSent) reply.raw.destroy()
    else fail(reply, err)
  })
  if (deps.answersAll)
    app.setNotFoundHandler((request, reply) => {
      const path = decodeURIComponent(request.url.slice(app.prefix.length).split('?', 1)[0] ?? '')
      if (deps.unmatchedStatus(request.method, path) === 404) return reject(reply, 404, 'not found')
      for (const [name] of rules().fixed) reply.removeHeader(name)
      return reply.code(405).send()
    })
  return {
    ...authentication,
    logout: (request) => {
      const cookie = authentication.logout(request)
      streams.check()
      return cookie
    },
  }
}
