import type { Clock, ContentFile, StateChange } from '@cluster/interface'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { Route } from '../contract/route.ts'
import { PATH_NAMESPACES, ROUTES } from '../contract/routes.ts'
import { sendJson, sendNothing } from '../http/api-scope.ts'
import { takeOver } from '../http/raw-answer.ts'
import { RestRequest } from '../http/rest-request.ts'
import { sendStream, sendText } from '../http/stream.ts'
import { WriteParameters } from '../http/write-parameters.ts'
import { sendFile } from './download.ts'
import { sendEvents } from './events.ts'
import type { Handlers } from './handlers.ts'

export interface RouteDeps {
  readonly handlers: Handlers
  readonly add: (request: RestRequest, reply: FastifyReply) => Promise<unknown>
  readonly clock: Clock
  /** Fires when answers without an end must end. */
  readonly ended: AbortSignal
}

/** Any handler. In a loop over all routes, TypeScript cannot infer that a handler belongs to its codec. */
type AnyHandler = (request: RestRequest, signal: AbortSignal) => unknown

type Params = Readonly<Record<string, string | undefined>>

/** Whether a method takes paths of content here, in which a name may be behind the CID. */
const takesPaths = ({ method, path }: Route): boolean => {
  const [, first] = path.split('/')
  return Object.values<Route>(ROUTES).some(
    (other) => other.method === method && other.path === `/${first}/:namespace/*`,
  )
}

/** The patterns of a route for fastify. Some parameters are fixed by the pattern. */
const patternsOf = (route: Route): readonly (readonly [string, Params?])[] => {
  const { path } = route
  if (path.includes(':namespace')) {
    return PATH_NAMESPACES.map((namespace) => [path.replace(':namespace', namespace), { namespace }])
  }
  if (path.includes(':hash') && !takesPaths(route)) return [[path], [path.replace(':hash', 'ipfs/:hash')]]
  // Go tries `/pins/{hash}/recover` before `/pins/ipfs/…`. This router would prefer the latter, since `ipfs` is a fixed
  // part.
  const shadowed = path === ROUTES.recover.path ? PATH_NAMESPACES : []
  return [[path], ...shadowed.map((hash) => [path.replace(':hash', hash), { hash }] as const)]
}

type Answerer = (request: RestRequest, reply: FastifyReply) => Promise<unknown>

const answererOf = ({ answer }: Route, handler: AnyHandler, { add, clock, ended }: RouteDeps): Answerer => {
  switch (answer.kind) {
    case 'add':
      return add
    case 'stream':
      return (request, reply) => {
        // The handler of such a route gives chunks of items.
        const items = handler(request, ended) as AsyncIterable<readonly unknown[]>
        return sendStream(reply, clock, items, answer.codec.encode)
      }
    case 'text':
      // The handler of such a route gives text.
      return async (request, reply) => sendText(reply, clock, handler(request, ended) as AsyncIterable<string>)
    case 'events':
      return async (request, reply) => {
        const signal = AbortSignal.any([request.signal, ended])
        // The handler of this route gives chunks of changes.
        const items = (await handler(request, signal)) as AsyncIterable<readonly StateChange[]>
        return sendEvents(takeOver(reply), clock, items, ended)
      }
    case 'file':
      // The handler of this route gives a file.
      return async (request, reply) => sendFile(reply, clock, (await handler(request, ended)) as ContentFile)
    case 'nothing':
      return async (request, reply) => {
        await handler(request, ended)
        return sendNothing(reply)
      }
    case 'one':
      return async (request, reply) => {
        const value = await handler(request, ended)
        sendJson(reply, answer.status?.(value) ?? 200, `${answer.codec.encode(value)}\n`)
        // Fastify must wait for the reply only if a hook of the application still works on it.
        return reply.sent ? undefined : reply
      }
  }
}

/** These routes read options from a body that the table does not mention. */
const READ_OPTIONS: ReadonlySet<Route> = new Set([ROUTES.pin, ROUTES.pinPath])
const BODY_LIMIT = 64 * 1024

/** Checks the parameters of every route that may change data, before its handler runs. */
const checked = (route: Route, answer: Answerer): Answerer => {
  if (route.method === 'GET') return answer
  const parameters = new WriteParameters(route.query)
  const ignoresBody = route.body === undefined && !READ_OPTIONS.has(route)
  return async (request, reply) => {
    request.checkQuery(parameters)
    if (ignoresBody && request.hasBody)
      parameters.refuseInBody(new TextDecoder().decode(await request.body(BODY_LIMIT)))
    return answer(request, reply)
  }
}

const requestOf = (request: FastifyRequest, reply: FastifyReply, clock: Clock, fixed?: Params): RestRequest => {
  // Named parts of the path and wildcards, which are texts.
  const params = request.params as Params
  const facts = { params: fixed === undefined ? params : { ...params, ...fixed }, user: request.clusterUser, reply }
  return new RestRequest(reply.raw, clock, facts)
}

/** Adds the routes of the contract to a scope of fastify. */
export const addRoutes = (app: FastifyInstance, deps: RouteDeps): void => {
  for (const [name, route] of Object.entries<Route>(ROUTES)) {
    // `Handlers` has a handler for each name.
    const answer = checked(route, answererOf(route, deps.handlers[name as keyof Handlers] as AnyHandler, deps))
    for (const [url, fixed] of patternsOf(route)) {
      app.route({
        method: route.method,
        url,
        exposeHeadRoute: false,
        ...(route.open && { config: { isOpen: route.open } }),
        handler: (request, reply) => answer(requestOf(request, reply, deps.clock, fixed), reply),
      })
    }
  }
}
