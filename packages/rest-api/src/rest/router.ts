import type { AccountView, Clock, Logger, StateChange } from '@cluster/interface'
import { PATH_NAMESPACES } from '@cluster/interface'
import type { Route } from '@cluster/interface/api'
import { ROUTES } from '@cluster/interface/api'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { sendJson, sendNothing } from '../http/api-scope.ts'
import { IN_BAND } from '../http/list-format.ts'
import { ListParameters } from '../http/list-parameters.ts'
import { parsePeer } from '../http/peer-parameters.ts'
import { hijackReply } from '../http/raw-response.ts'
import { RestRequest } from '../http/rest-request.ts'
import { knownPeersOf, type ServedCluster } from '../http/served-cluster.ts'
import { sendStream, sendText } from '../http/stream.ts'
import { WriteParameters } from '../http/write-parameters.ts'
import type { Adapters, UploadRoute } from './adapter-types.ts'
import { type Download, sendDownload } from './download.ts'
import { sendEvents } from './events.ts'

export type AllAdapters = Adapters & Readonly<Record<UploadRoute, Responder>>

export interface RouteDeps {
  /** The adapters for an account's view or, without one, for the whole cluster. */
  readonly adaptersOf: (view: AccountView | undefined) => AllAdapters
  readonly cluster: ServedCluster
  readonly clock: Clock
  readonly logger: Logger
  /** Aborts on shutdown, to end the responses that stream indefinitely. */
  readonly ended: AbortSignal
}

/** An untyped adapter. In a loop over all routes, TypeScript cannot correlate an adapter with its codec. */
type AnyAdapter = (request: RestRequest, signal: AbortSignal) => unknown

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

const responderOf = (name: string, { answer }: Route, adapter: AnyAdapter, deps: RouteDeps): Responder => {
  const { adaptersOf, clock, ended } = deps
  switch (answer.kind) {
    case 'add':
      // The cast is safe: only the uploads have this kind of answer.
      return (request, reply) => adaptersOf(request.view)[name as UploadRoute](request, reply)
    case 'stream':
      return (request, reply) => {
        // The cast is safe: the adapter of a `stream` route yields arrays of items.
        const items = adapter(request, ended) as AsyncIterable<readonly unknown[]>
        return sendStream(reply, clock, items, answer.codec.encode, answer.isAlwaysNdjson ? IN_BAND : undefined)
      }
    case 'text':
      // The cast is safe: the adapter of a `text` route yields strings.
      return async (request, reply) => sendText(reply, clock, adapter(request, ended) as AsyncIterable<string>)
    case 'events':
      return async (request, reply) => {
        const signal = AbortSignal.any([request.signal, ended])
        // The cast is safe: the adapter of an `events` route yields arrays of changes.
        const items = (await adapter(request, signal)) as AsyncIterable<readonly StateChange[]>
        return sendEvents(hijackReply(reply), clock, items, ended)
      }
    case 'file':
      // The cast is safe: the adapter of a `file` route returns a download.
      return async (request, reply) => sendDownload(reply, deps, (await adapter(request, ended)) as Download)
    case 'nothing':
      return async (request, reply) => {
        await adapter(request, ended)
        return sendNothing(reply)
      }
    case 'one':
      return async (request, reply) => {
        const value = await adapter(request, ended)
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
    request.resolvePeersIn('peers')
    return respond(request, reply)
  }
}

/** Wraps the responder of a write or a list, so that request parameters are validated before it runs. */
const withValidation = (route: Route, respond: Responder, { cluster }: RouteDeps): Responder => {
  if (route.method === 'GET')
    return route.isStrict || STREAMED_LISTS.includes(route.answer.kind) ? withFilters(route, respond) : respond
  const parameters = new WriteParameters(route.query)
  const checked = route.isStrict ? withFilters(route, respond) : respond
  const ignoresBody = route.body === undefined && !route.hasOptionsInBody
  return async (request, reply) => {
    request.checkQuery(parameters)
    if (cluster.isDistrusted === true) request.setHeader('X-Cluster-Untrusted', 'true')
    if (ignoresBody && request.hasBody)
      parameters.rejectInBody(new TextDecoder().decode(await request.body(BODY_LIMIT)))
    return checked(request, reply)
  }
}

/** Creates the requests of a route. Their `:peer` is a full ID, however the client wrote it. */
const requestsOf = (route: Route, { cluster, clock }: RouteDeps, fixed?: Params) => {
  const isRemoval = route.removesPeer === true
  return (request: FastifyRequest, reply: FastifyReply): RestRequest => {
    const caller = request.clusterCaller
    const knownPeers = knownPeersOf(cluster, caller?.view)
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
    // The casts are safe: `Adapters` has an adapter for each route name.
    const adapter: AnyAdapter = (request, signal) =>
      (deps.adaptersOf(request.view)[name as keyof Adapters] as AnyAdapter)(request, signal)
    const respond = withValidation(route, responderOf(name, route, adapter, deps), deps)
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
