/** The adapters that derive from the table of operations. */

import { ClusterError, errorText, isClusterError, type Operations } from '@cluster/interface'
import { CONSISTENT, handlerName, isOption, type Operation, ROUTES, type Route } from '@cluster/interface/api'
import { parseCidText, parseIpfsPath } from '../http/ids.ts'
import type { RestRequest } from '../http/rest-request.ts'
import type { Adapters, DerivedRoute } from './adapter-types.ts'
import { bodyOf } from './json-body.ts'
import { optionsOf } from './options.ts'
import type { StateReads } from './state-reads.ts'

/** Parses a CID, and names it in the error as Go does. */
export function cidIn(text: string, parse = parseCidText): string {
  try {
    return parse(text)
  } catch (cause) {
    if (!isClusterError(cause, 'BAD_REQUEST')) throw cause
    throw new ClusterError('BAD_REQUEST', { why: `error decoding Cid: ${errorText(cause)}` }, { cause })
  }
}

export const cidOf = ({ params }: RestRequest): string => cidIn(params.hash ?? '')
export const ipfsPathOf = ({ params }: RestRequest): string => parseIpfsPath(params.namespace ?? '', params['*'] ?? '')

const placeholderOf = (name: string): ((request: RestRequest) => string) =>
  name === 'hash' ? cidOf : name === 'namespace' ? ipfsPathOf : ({ params }) => params[name] ?? ''

const missing = (name: string): never => {
  throw new ClusterError('BAD_REQUEST', { why: `parameter ${name} is required` })
}

/** Returns a function that reads the arguments of a handler from a request, except for a JSON body, and its options. */
function inputOf(route: Route & Operation) {
  const placeholders = Array.from(route.path.matchAll(/:(\w+)/g), ([, name = '']) => placeholderOf(name))
  const query = route.query.filter(isOption).filter(({ isForHttp }) => !isForHttp)
  const required = query.filter(({ isArgument }) => isArgument)
  const optional = { query: query.filter(({ isArgument }) => !isArgument) }
  const callOf = (request: RestRequest) => {
    if (route.method === 'GET') return { signal: request.signal }
    return route.isCancellable || route.answer.kind === 'stream'
      ? { signal: request.signal, by: request }
      : request.write
  }
  return (request: RestRequest) => {
    const values: Record<string, unknown> = optionsOf({ query: required }, request.query)
    return {
      args: [
        ...placeholders.map((parse) => parse(request)),
        ...required.map(({ name, option }) => values[option] ?? missing(name)),
      ],
      options: route.returns === 'value' ? [] : [{ ...optionsOf(optional, request.query), ...callOf(request) }],
    }
  }
}

const DERIVED = Object.entries<Route>(ROUTES)
  .filter((entry): entry is [string, Route & Operation] => 'returns' in entry[1] && !('signature' in entry[1]))
  .map(([name, route]) => ({ name, route, read: inputOf(route) }))

type Handler = (...args: unknown[]) => unknown

export function derivedAdapters(api: Operations, reads: StateReads): Pick<Adapters, DerivedRoute> {
  // The casts are safe: the types of the handlers and of the adapters derive from the same declarations.
  const adapters = DERIVED.map(({ name, route, read }) => {
    const path = handlerName(name, route).split('.')
    const handler = path.reduce((owner: unknown, key) => (owner as Record<string, unknown>)[key], api) as Handler
    const readsState = route.query.includes(CONSISTENT)
    const call = (request: RestRequest, ...body: unknown[]) => {
      const { args, options } = read(request)
      const run = () => handler(...args, ...body, ...options)
      return readsState ? reads.one(request, async () => run()) : run()
    }
    const { answer, bodySchema } = route
    const result = bodySchema
      ? async (request: RestRequest) => call(request, await bodyOf(route, request))
      : (request: RestRequest) => call(request)
    async function* items(request: RestRequest) {
      const value = await result(request)
      yield* 'isCollected' in answer ? [value] : (value as AsyncIterable<unknown>)
    }
    return [name, answer.kind === 'stream' || answer.kind === 'text' ? items : result]
  })
  return Object.fromEntries(adapters)
}
