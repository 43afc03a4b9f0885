import type { CidText, PeerId } from '@cluster/interface'
import type * as z from 'zod'
import type { BodySchema } from '../contract/body-schema.ts'
import type { CONSISTENT, Option } from '../contract/parameters.ts'
import type { Route } from '../contract/route.ts'
import { ROUTES, type RouteName, type ValueOf } from '../contract/routes.ts'
import { pathParams } from './content-calls.ts'
import type { Call, CallOptions, Exchange, ReadOptions } from './exchange.ts'
import { optionEntries, queryText } from './to-query.ts'

/** The arguments for the placeholders of a path. The tuples give them the names that editors show. */
type PathArguments<Path> = Path extends `${string}/:${infer Name}/${infer Rest}`
  ? [...Placeholder<Name>, ...PathArguments<`/${Rest}`>]
  : Path extends `${string}/:${infer Name}`
    ? Placeholder<Name>
    : []
type Placeholder<Name> = Name extends keyof Placeholders ? Placeholders[Name] : [name: string]
interface Placeholders {
  hash: [cid: CidText]
  peer: [peer: PeerId]
  id: [id: string]
  operation: [operation: string]
  /** Together with the `*` that follows it. */
  namespace: [path: string]
}

type BodyArgument<R> = R extends { bodySchema?: BodySchema<infer Body> }
  ? [Body] extends [never]
    ? []
    : [body: z.input<Body>]
  : []

/** The options that the query parameters `P` stand for. */
type Options<P> = {
  readonly [Each in P as Each extends { option: infer Name extends string } ? Name : never]?:
    | (Each extends Option<string, infer T, unknown> ? T : never)
    | undefined
} & ([Extract<P, typeof CONSISTENT>] extends [never] ? CallOptions : ReadOptions)

type Result<Kind, Value> = Kind extends 'one'
  ? Promise<Value>
  : Kind extends 'nothing'
    ? Promise<void>
    : AsyncIterable<Kind extends 'text' ? Uint8Array : Value>

type Routes = typeof ROUTES

/**
 * A method for each route, derived from its definition. It takes the placeholders of the path, then the JSON body if the
 * route has a schema for it, and then an object with the options among its query parameters.
 */
export type RouteCalls = {
  [N in keyof Routes]: (
    ...args: [
      ...PathArguments<Routes[N]['path']>,
      ...BodyArgument<Routes[N]>,
      options?: Options<Routes[N]['query'][number]>,
    ]
  ) => Result<Routes[N]['answer']['kind'], ValueOf<N>>
}

/** JSON would turn NaN into null, which means "no limit" in a quota. */
const rejectNaN = (key: string, value: unknown): unknown => {
  if (typeof value === 'number' && !Number.isFinite(value)) throw new TypeError(`${key} cannot be ${value}`)
  return value
}

/** Turns the arguments of a method of `RouteCalls` into a request. The casts are safe: that type lists them. */
function callOf(route: Route, args: unknown[]): Call {
  const params: Record<string, string> = {}
  for (const [, name = ''] of route.path.matchAll(/:(\w+)/g)) {
    const value = args.shift() as string
    Object.assign(params, name === 'namespace' ? pathParams(value) : { [name]: value })
  }
  const body = route.bodySchema && {
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(args.shift(), rejectNaN),
  }
  const options = (args.shift() ?? {}) as ReadOptions
  const { signal, onAge } = options
  return { signal, onAge, params, query: queryText(optionEntries(route, options)), ...body }
}

export function routeCalls(exchange: Exchange): RouteCalls {
  // The casts are safe: there is one method for each route, and it returns what the kind of its answer says.
  const methods = (Object.entries(ROUTES) as [RouteName, Route][]).map(([name, route]) => {
    const { kind } = route.answer
    const send = kind === 'one' || kind === 'nothing' ? 'one' : kind === 'text' ? 'text' : 'stream'
    return [name, (...args: unknown[]) => exchange[send](name, callOf(route, args))]
  })
  return Object.fromEntries(methods) as RouteCalls
}
