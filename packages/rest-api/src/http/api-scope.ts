import { type Clock, ClusterError, errorText, isClusterError, type Logger } from '@cluster/interface'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { type Authentication, createAuthentication } from './authentication.ts'
import type { RestApiConfig } from './config.ts'
import { createCors } from './cors.ts'
import { errorStatus, isUnforeseen } from './error-status.ts'
import { noteOfRequest } from './known-of-request.ts'
import { LoginGuard } from './login-guard.ts'
import { isForeignWrite } from './page-guard.ts'
import { ERROR_CODE } from './raw-answer.ts'
import { leaveBodies } from './raw-bodies.ts'
import { parseTarget } from './url.ts'

declare module 'fastify' {
  interface FastifyRequest {
    /** Who asks, if credentials are configured. */
    clusterUser: string | undefined
  }
  interface FastifyContextConfig {
    /** The route needs no credentials. */
    isOpen?: true
  }
}

/** The keys of a section that say how requests are answered. The others say where the service listens. */
export type AnswerConfig = Pick<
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
  /** Is asked for each request. */
  readonly config: () => AnswerConfig
  readonly clock: Clock
  readonly logger: Logger
  /** The body of an error. */
  readonly errorBody: (status: number, message: string) => string
  /** 405 if the path has routes for other methods, or else 404. The path is that below the prefix. */
  readonly unmatchedStatus: (method: string, path: string) => 404 | 405
  /** Whether paths without a route are answered here. */
  readonly answersAll: boolean
}

const escapeHtml = (text: string): string => text.replace(/[&<>"']/g, (char) => `&#${char.charCodeAt(0)};`)

/** As in Go, the path has to be written exactly as the route. */
const isOpen = ({ config, url }: FastifyRequest['routeOptions'], originalUrl: string): boolean =>
  config.isOpen === true && originalUrl.split('?', 1)[0] === url

const asItIs = (text: string): string => text

/** Sends a JSON text. Without a serializer, fastify would add a character set to the type. */
export const sendJson = (reply: FastifyReply, status: number, text: string): FastifyReply =>
  reply.code(status).type('application/json').serializer(asItIs).send(text)

/** Sends the headers of a JSON answer without a body, for the status 204 or 202. */
export const sendNothing = (reply: FastifyReply, status = 204): FastifyReply =>
  reply.code(status).type('application/json').send()

/** How requests are answered by one configuration. */
const rulesOf = (config: AnswerConfig, clock: Clock) => ({
  config,
  authentication: createAuthentication(config.basic_auth_credentials, clock),
  cors: createCors(config),
  fixed: Object.entries(config.headers).map(([name, values]): [string, unknown] =>
    values.length === 1 ? [name, values[0]] : [name, values],
  ),
})

/**
 * Gives a scope of fastify what the REST API and the pinning service have in common. Each request is checked in the
 * order of Go: credentials, CORS, slash at the end, clean path (docs/go/rest.md#routing). Changes by web pages of other
 * sites are refused.
 */
export const prepareScope = (app: FastifyInstance, deps: ScopeDeps): Authentication => {
  const { config, clock, logger } = deps
  const logins = new LoginGuard(clock, logger)
  let latest = rulesOf(config(), clock)
  const rules = () => {
    const now = config()
    if (now !== latest.config) latest = rulesOf(now, clock)
    return latest
  }

  const refuse = (reply: FastifyReply, status: number, message: string) => {
    for (const [name, values] of rules().fixed) reply.header(name, values)
    return sendJson(reply, status, deps.errorBody(status, message))
  }
  const fail = (reply: FastifyReply, err: unknown) => {
    if (isClusterError(err)) reply.header(ERROR_CODE, err.code)
    return refuse(reply, errorStatus(err), errorText(err))
  }
  /** Answers a path that has to be written otherwise. Undefined for a clean one. */
  const redirect = (request: FastifyRequest, reply: FastifyReply): FastifyReply | undefined => {
    const target = parseTarget(request.originalUrl)
    if (target.kind === 'path') return undefined
    if (target.kind === 'malformed') return refuse(reply, 400, 'malformed path')
    // Behind 301 most clients go on with GET, so that a write would seem to be done.
    const status = request.method === 'GET' || request.method === 'HEAD' ? target.status : 307
    reply.code(status).header('location', target.location)
    if (status !== 307 || request.method !== 'GET') return reply.send()
    const page = `<a href="${escapeHtml(target.location)}">Temporary Redirect</a>.\n\n`
    return reply.type('text/html; charset=utf-8').send(page)
  }

  leaveBodies(app)
  app.decorateRequest('clusterUser', undefined)
  app.addHook('onRequest', (request, reply, done) => {
    // Fastify builds `routeOptions` anew each time it is read.
    const { raw, routeOptions } = request
    const { authentication, cors, fixed } = rules()
    const identity = logins.check(raw, () => authentication.identify(raw, isOpen(routeOptions, request.originalUrl)))
    if (!identity.ok) {
      // A page that may not read the answer would take a wrong password for missing settings.
      if (raw.headers.origin !== undefined) reply.headers(cors.headers(raw))
      if (identity.retryAfter !== undefined) {
        reply.header('retry-after', identity.retryAfter)
        return void refuse(reply, 429, identity.message)
      }
      // For its own pages a browser would ask for a password in a window that they cannot close.
      if (raw.headers['x-requested-with'] === undefined) reply.header('www-authenticate', identity.challenges)
      return void refuse(reply, 401, identity.message)
    }
    if (cors.isPreflight(raw)) return void reply.headers(cors.preflightHeaders(raw)).code(204).send()
    reply.headers(cors.headers(raw))
    if (isForeignWrite(raw) && !cors.allowsWrite(raw)) {
      const { origin = 'another site' } = raw.headers
      const allow = 'cors_allowed_origins of this API names it'
      return void fail(reply, new ClusterError('FOREIGN_PAGE', { origin, allow }))
    }
    if (redirect(request, reply) !== undefined) return
    request.clusterUser = identity.user
    noteOfRequest(raw, { user: identity.user, route: routeOptions.url })
    for (const [name, values] of fixed) reply.header(name, values)
    done()
  })
  app.setErrorHandler((err, { raw }, reply) => {
    if (isUnforeseen(err, reply.raw)) logger.error('request failed', { method: raw.method, path: raw.url, err })
    if (reply.raw.headersSent) reply.raw.destroy()
    else fail(reply, err)
  })
  if (deps.answersAll)
    app.setNotFoundHandler((request, reply) => {
      const path = decodeURIComponent(request.url.slice(app.prefix.length).split('?', 1)[0] ?? '')
      if (deps.unmatchedStatus(request.method, path) === 404) return refuse(reply, 404, 'not found')
      for (const [name] of rules().fixed) reply.removeHeader(name)
      return reply.code(405).send()
    })
  return {
    identify: (request, isOpen) => rules().authentication.identify(request, isOpen),
    tokenFor: (user) => rules().authentication.tokenFor(user),
    cookieFor: (user, options) => rules().authentication.cookieFor(user, options),
    get noCookie() {
      return rules().authentication.noCookie
    },
  }
}
