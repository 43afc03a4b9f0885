import type { AccountView, Clock, Logger, StateChange } from '@cluster/interface'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { Route } from '../contract/route.ts'
import { PATH_NAMESPACES, ROUTES } from '../contract/routes.ts'
import { sendJson, sendNothing } from '../http/api-scope.ts'
import type { CompleteApi } from '../http/complete-api.ts'
import { IN_BAND } from '../http/list-format.ts'
import { ListParameters } from '../http/list-parameters.ts'
import { parsePeer } from '../http/peer-parameters.ts'
import { errorBody, hijackReply } from '../http/raw-response.ts'
import { RestRequest } from '../http/rest-request.ts'
import { sendStream, sendText } from '../http/stream.ts'
import { WriteParameters } from '../http/write-parameters.ts'
import { type Download, sendDownload } from './download.ts'
import { sendEvents } from './events.ts'
import type { Handlers, UploadRoute } from './handler-types.ts'

export type AllHandlers = Handlers & Readonly<Record<UploadRoute, Responder>>

export interface RouteDeps {
  /** The handlers for an account's view or, without one, for the whole cluster. */
  readonly handlersOf: (view: AccountView | undefined) => AllHandlers
  readonly api: CompleteApi
  readonly clock: Clock
  readonly logger: Logger
  /** Aborts on shutdown, to end the responses that stream indefinitely. */
  readonly ended: AbortSignal
}

/** An untyped handler. In a loop over all routes, TypeScript cannot correlate a handler with its codec. */
type AnyHandler = (request: RestRequest, signal: AbortSignal) => unknown

type Params = Readonly<Record<string, string | undefined>>

/**
 * Whether there is another route that accepts IPFS paths and has the same method and first path segment. For example,
 * this is true for `POST /pins/:hash`, because `POST /pins/:namespace/*` exists.
 */
const takesPaths = ({ method, path }: Route): boolean => {
  const [, first] = path.split('/')
  return Object.values<Route>(ROUTES).some(
    (other) => other.method === method && other.path === `/${first}/:namespace/*`,
  )
}

/**
 * Returns the fastify path patterns of a route. Some patterns have a literal in place of a parameter, such as `ipfs` in
 * place of `:namespace`. Each such pattern is paired with the value of that parameter.
 */
const patternsOf = (route: Route): readonly (readonly [string, Params?])[] => {
  const { path } = route
  if (path.includes(':namespace')) {
    return (route.namespaces ?? PATH_NAMESPACES).map((namespace) => [
      path.replace(':namespace', namespace),
      { namespace },
    ])
  }
  if (path.includes(':hash') && !takesPaths(route)) return [[path], [path.replace(':hash', 'ipfs/:hash')]]
  // Register `/pins/ipfs/recover` and the like explicitly, because Go matches them as `/pins/{hash}/recover`. Fastify
  // would prefer `/pins/ipfs/*`, since `ipfs` is a static segment.
  const shadowed = path === ROUTES.recover.path ? PATH_NAMESPACES : []
  return [[path], ...shadowed.map((hash) => [path.replace(':hash', hash), { hash }] as const)]
}

type Responder = (request: RestRequest, reply: FastifyReply) => Promise<unknown>

const responderOf = (name: string, { answer }: Route, handler: AnyHandler, deps: RouteDeps): Responder => {
  const { handlersOf, clock, ended } = deps
  switch (answer.kind) {
    case 'add':
      // The cast is safe: only the uploads have this kind of answer.
      return (request, reply) => handlersOf(request.view)[name as UploadRoute](request, reply)
    case 'stream':
      return (request, reply) => {
        // The cast is safe: the handler of a `stream` route yields arrays of items.
        const items = handler(request, ended) as AsyncIterable<readonly unknown[]>
        return sendStream(reply, clock, items, answer.codec.encode, answer.isAlwaysNdjson ? IN_BAND : undefined)
      }
    case 'text':
      // The cast is safe: the handler of a `text` route yields strings.
      return async (request, reply) => sendText(reply, clock, handler(request, ended) as AsyncIterable<string>)
    case 'events':
      return async (request, reply) => {
        const signal = AbortSignal.any([request.signal, ended])
        // The cast is safe: the handler of an `events` route yields arrays of changes.
        const items = (await handler(request, signal)) as AsyncIterable<readonly StateChange[]>
        return sendEvents(hijackReply(reply), clock, items, ended)
      }
    case 'file':
      // The cast is safe: the handler of a `file` route returns a download.
      return async (request, reply) => sendDownload(reply, deps, (await handler(request, ended)) as Download)
    case 'nothing':
      return async (request, reply) => {
        await handler(request, ended)
        return sendNothing(reply)
      }
    case 'one':
      return async (request, reply) => {
        const value = await handler(request, ended)
        sendJson(reply, answer.status?.(value) ?? 200, `${answer.codec.encode(value)}\n`)
        // Fastify only needs to await the reply if an application hook is still processing it.
        return reply.sent ? undefined : reply
      }
  }
}

const BODY_LIMIT = 64 * 1024

const STREAMED_LISTS: readonly Route['answer']['kind'][] = ['stream', 'events', 'text']

const withFilters = (route: Route, respond: Responder): Responder => {
  const parameters = new ListParameters(route.query, { hasMetadata: route.hasMetadataFilter === true })
  return async (request, reply) => {
    await request.checkFilters(parameters)
    request.resolvePeerIn('holder')
    return respond(request, reply)
  }
}

/** Wraps the responder of a write or a list, so that request parameters are validated before it runs. */
const withValidation = (route: Route, respond: Responder, { api }: RouteDeps): Responder => {
  if (route.method === 'GET')
    return route.isStrict || STREAMED_LISTS.includes(route.answer.kind) ? withFilters(route, respond) : respond
  const parameters = new WriteParameters(route.query)
  const checked = route.isStrict ? withFilters(route, respond) : respond
  const ignoresBody = route.body === undefined && !route.hasOptionsInBody
  return async (request, reply) => {
    request.checkQuery(parameters)
    if (api.isDistrusted) request.setHeader('X-Cluster-Untrusted', 'true')
    if (ignoresBody && request.hasBody)
      parameters.rejectInBody(new TextDecoder().decode(await request.body(BODY_LIMIT)))
    return checked(request, reply)
  }
}

/** Responds like a peer without the route, so that the client falls back to a plain upload. */
const ifIncremental =
  (respond: Responder, deps: RouteDeps): Responder =>
  async (request, reply) => {
    if (deps.api.within(request.view).hasIncrementalUploads) return respond(request, reply)
    return sendJson(reply, 404, errorBody(404, 'not found'))
  }

/** Creates the requests of a route. Their `:peer` is a full ID, however the client wrote it. */
const requestsOf = (route: Route, { api, clock }: RouteDeps, fixed?: Params) => {
  const isRemoval = route.removesPeer === true
  return (request: FastifyRequest, reply: FastifyReply): RestRequest => {
    const caller = request.clusterCaller
    // An account's view has no peers, so that no error can reveal one.
    const knownPeers = () => api.within(caller?.view).knownPeers()
    // Path parameters and wildcards are always strings.
    let params = request.params as Params
    if (fixed !== undefined) params = { ...params, ...fixed }
    if (params.peer !== undefined)
      params = { ...params, peer: parsePeer('error decoding Peer ID', params.peer, knownPeers, { isRemoval }) }
    return new RestRequest(reply.raw, clock, { params, caller, reply, knownPeers })
  }
}

/** Registers all routes of `ROUTES` with fastify. */
export const addRoutes = (app: FastifyInstance, deps: RouteDeps): void => {
  for (const [name, route] of Object.entries<Route>(ROUTES)) {
    // The casts are safe: `Handlers` has a handler for each route name.
    const handler: AnyHandler = (request, signal) =>
      (deps.handlersOf(request.view)[name as keyof Handlers] as AnyHandler)(request, signal)
    const validated = withValidation(route, responderOf(name, route, handler, deps), deps)
    const respond = route.isIncremental ? ifIncremental(validated, deps) : validated
    for (const [url, fixed] of patternsOf(route)) {
      const requestOf = requestsOf(route, deps, fixed)
      app.route({
        method: route.method,
        url,
        exposeHeadRoute: route.answer.kind === 'file',
        config: {
          access: route.access,
          managesAccounts: route.managesAccounts === true,
        },
        handler: (request, reply) => respond(requestOf(request, reply), reply),
      })
    }
  }
}
