import { type Clock, ClusterError, errorText, isClusterError, type Logger } from '@cluster/interface'
import type { Access } from '@cluster/interface/api'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { Credentials, Users } from './authentication.ts'
import {
  Authorization,
  type Caller,
  type RouteAccess,
  requireAccess,
  responseOf,
  type Verdict,
} from './authorization.ts'
import type { RestApiConfig } from './config.ts'
import { createCors, UPLOAD_CORS } from './cors.ts'
import { isCrossSiteWrite, isGatewayPage } from './csrf.ts'
import { errorStatus, isUnexpected } from './error-status.ts'
import { disableBodyParsing } from './raw-bodies.ts'
import { ERROR_CODE } from './raw-response.ts'
import { setRequestInfo } from './request-info.ts'
import { gatewayOf, type ServedCluster } from './served-cluster.ts'
import { parseTarget, type Target } from './url.ts'

declare module 'fastify' {
  interface FastifyRequest {
    /** The authenticated user, if credentials are configured. */
    clusterUser: string | undefined
    /** Undefined until the request is authorized. */
    clusterCaller: Caller | undefined
  }
  interface FastifyContextConfig {
    /** Required on the routes of an API. */
    access?: Access
    managesAccounts?: boolean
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
  readonly cluster: ServedCluster
  /** Returns the current settings. It is called for each request, so that configuration changes apply immediately. */
  readonly config: () => RequestConfig
  /** Registers a listener for changes of `config`. */
  readonly onConfigChange?: ((listener: () => void) => void) | undefined
  readonly clock: Clock
  readonly logger: Logger
  /** Builds the body of an error response. */
  readonly errorBody: (status: number, message: string, reply: FastifyReply) => string
  /**
   * Returns the status for a request that matches no route: 405 if the path has routes for other methods, otherwise
   * 404. `path` excludes the plugin's prefix.
   */
  readonly unmatchedStatus: (method: string, path: string) => 404 | 405
  /**
   * Whether this API also responds to paths that match no route, instead of leaving them to the fastify application.
   */
  readonly answersAll: boolean
  readonly allowAnonymous?: boolean | undefined
  readonly fallbackUsers?: (() => Users) | undefined
}

const escapeHtml = (text: string): string => text.replace(/[&<>"']/g, (char) => `&#${char.charCodeAt(0)};`)

/** As in Go, an open route needs no credentials only under its exact path. An `OPTIONS` request reaches no route. */
function accessOf(
  { method, originalUrl }: FastifyRequest,
  { config, url }: FastifyRequest['routeOptions'],
): RouteAccess {
  if (method === 'OPTIONS') return { access: 'open' }
  // Only a request that matches no route has no `access`.
  const { access = 'any', managesAccounts = false } = config
  return { access: access === 'open' && originalUrl.split('?', 1)[0] !== url ? 'any' : access, managesAccounts }
}

const passThrough = (text: string): string => text

/** Sends pre-encoded JSON. Without a serializer, fastify would add a charset to the content type. */
export const sendJson = (reply: FastifyReply, status: number, text: string): FastifyReply =>
  reply.code(status).type('application/json').serializer(passThrough).send(text)

/** Sends JSON headers without a body, for status 204 or 202. */
export const sendNothing = (reply: FastifyReply, status = 204): FastifyReply =>
  reply.code(status).type('application/json').send()

/** The CORS rules and fixed headers derived from one configuration. */
const rulesOf = (config: RequestConfig, { cluster }: ScopeDeps) => ({
  config,
  cors: createCors(config, (origin) => isGatewayPage(origin, gatewayOf(cluster))),
  fixed: Object.entries(config.headers).map(([name, values]): [string, unknown] =>
    values.length === 1 ? [name, values[0]] : [name, values],
  ),
})

const HOW_TO_LIST = 'the origin is listed in cors_allowed_origins of this API'

const setHeaders = (
  reply: FastifyReply,
  { fixed }: ReturnType<typeof rulesOf>,
  { config }: FastifyRequest['routeOptions'],
): void => {
  for (const [name, values] of fixed) reply.header(name, values)
  if (config.access === 'upload') reply.headers(UPLOAD_CORS.response)
}

/** Redirects a request with a non-canonical path. */
function redirect(reply: FastifyReply, target: Target & { kind: 'redirect' }): FastifyReply {
  const { method } = reply.request
  // Use status 307 to redirect a write request. After a 301, most clients switch to GET, so the write would appear to
  // succeed without being applied.
  const status = method === 'GET' || method === 'HEAD' ? target.status : 307
  reply.code(status).header('location', target.location)
  if (status !== 307 || method !== 'GET') return reply.send()
  const page = `<a href="${escapeHtml(target.location)}">Temporary Redirect</a>.\n\n`
  return reply.type('text/html; charset=utf-8').send(page)
}

/**
 * Installs the hooks that the REST API and the pinning service share. The hooks run in the same order as in Go:
 * authentication, CORS, trailing slash removal, path normalization (docs/internals/go/rest.md#routing). They also reject
 * cross-site write requests (CSRF).
 */
export const prepareScope = (app: FastifyInstance, deps: ScopeDeps): Credentials => {
  const { config, logger } = deps
  const authorization = new Authorization({
    ...deps,
    users: () => config().basic_auth_credentials,
    listsOrigin: (origin) => rules().cors.lists(origin),
    howToList: `${HOW_TO_LIST}, where "*" does not count`,
  })
  const { credentials } = authorization
  deps.onConfigChange?.(() => authorization.usersChanged())
  app.addHook('onClose', async () => authorization.close())
  const uploadPaths = new Set<string | undefined>()
  app.addHook('onRoute', ({ method, url, config }) => {
    requireAccess(`${method} ${url}`, config)
    if (config?.access === 'upload') uploadPaths.add(url)
  })
  let latest = rulesOf(config(), deps)
  const rules = () => {
    const now = config()
    if (now !== latest.config) latest = rulesOf(now, deps)
    return latest
  }

  const reject = (reply: FastifyReply, status: number, message: string) => {
    setHeaders(reply, rules(), reply.request.routeOptions)
    return sendJson(reply, status, deps.errorBody(status, message, reply))
  }
  const fail = (reply: FastifyReply, err: unknown) => {
    if (isClusterError(err)) reply.header(ERROR_CODE, err.code)
    return reject(reply, errorStatus(err), errorText(err))
  }
  /** Responds to a request that must not reach its route. Returns undefined for any other request. */
  const intercept = (reply: FastifyReply, routeOptions: FastifyRequest['routeOptions'], verdict: Verdict) => {
    const { request } = reply
    const { raw } = request
    const { cors } = rules()
    setRequestInfo(raw, { user: verdict.user, route: routeOptions.url })
    if (!verdict.ok) {
      // Add CORS headers to the rejection, so that a web app can distinguish a wrong password from a CORS
      // misconfiguration.
      if (raw.headers.origin !== undefined) reply.headers(cors.headers(raw))
      // Otherwise the session would work again once its account is resumed.
      if (routeOptions.url === `${app.prefix}/logout` && isClusterError(verdict.error, 'ACCOUNT_SUSPENDED'))
        return sendNothing(reply.header('set-cookie', credentials.logout(raw)))
      const { status, headers } = responseOf(verdict, raw)
      return reject(reply.headers(headers), status, verdict.message)
    }
    request.clusterCaller = verdict
    request.clusterUser = verdict.user
    if (cors.isPreflight(raw)) {
      const isUpload = uploadPaths.has(request.originalUrl.split('?', 1)[0])
      const headers = isUpload ? UPLOAD_CORS.preflight : cors.preflightHeaders(raw, credentials.areAccountsEnabled())
      return reply.headers(headers).code(204).send()
    }
    reply.headers(cors.headers(raw))
    if (routeOptions.config.access !== 'upload' && isCrossSiteWrite(raw) && !cors.allowsWrite(raw)) {
      const { origin = 'another site' } = raw.headers
      return fail(reply, new ClusterError('FOREIGN_PAGE', { origin, allow: HOW_TO_LIST }))
    }
    const target = parseTarget(request.originalUrl)
    if (target.kind === 'malformed') return reject(reply, 400, 'malformed path')
    if (target.kind === 'redirect') return redirect(reply, target)
    setHeaders(reply, rules(), routeOptions)
    return undefined
  }

  disableBodyParsing(app)
  app.decorateRequest('clusterUser', undefined)
  app.decorateRequest('clusterCaller', undefined)
  app.addHook('onRequest', (request, reply, done) => {
    // Read `routeOptions` only once, because fastify rebuilds it on every access.
    const { routeOptions } = request
    const proceed = (verdict: Verdict) => {
      if (intercept(reply, routeOptions, verdict) === undefined) done()
    }
    const verdict = authorization.check(reply.raw, accessOf(request, routeOptions))
    if (!(verdict instanceof Promise)) return proceed(verdict)
    // A handler would wait in vain for the end of a request that has ended already.
    verdict.then((late) => (reply.raw.destroyed ? undefined : proceed(late))).catch(done)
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
  return credentials
}
