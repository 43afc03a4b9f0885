import type { Arguments, CONSISTENT, Options, Route, ValueIn } from '@cluster/interface/api'
import { ROUTES, type RouteName } from '@cluster/interface/api'
import { pathParams } from './content-calls.ts'
import type { Call, CallOptions, Exchange, ReadOptions } from './exchange.ts'
import type { Results } from './results.ts'
import { optionEntries, queryText, requiredOf } from './to-query.ts'

type Result<Kind, Value, Method> = Kind extends 'one'
  ? Promise<Value>
  : Kind extends 'nothing'
    ? Promise<void>
    : [Kind, Method] extends ['stream', Exclude<Route['method'], 'GET'>]
      ? Results<Value>
      : AsyncIterable<Kind extends 'text' ? Uint8Array : Value>

type Routes = typeof ROUTES

type CallOf<R extends Routes[RouteName]> = (
  ...args: [
    ...Arguments<R, 'sent'>,
    options?: Options<R['query'][number], 'sent'> &
      ([Extract<R['query'][number], typeof CONSISTENT>] extends [never] ? CallOptions : ReadOptions),
  ]
) => Result<R['answer']['kind'], ValueIn<R['answer']>, R['method']>

/**
 * A method for each route, derived from its declaration. It takes the placeholders of the path, the required parameters,
 * the JSON body if the route has a schema for it, and then an object with the other parameters.
 */
export type RouteCalls = {
  [N in keyof Routes as Routes[N] extends { as: infer Name extends string } ? Name : N]: CallOf<Routes[N]>
}

/** Throws TypeError for a name that would select another route, because servers decode and normalize paths. */
export function segment(name: string): string {
  if (/\/|^\.\.?$/.test(name))
    throw new TypeError(`invalid name ${JSON.stringify(name)}: it cannot contain "/", or be "." or ".."`)
  return name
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
    Object.assign(
      params,
      name === 'namespace' ? pathParams(value) : { [name]: name === 'hash' ? value : segment(value) },
    )
  }
  const required = Object.fromEntries(requiredOf(route).map(({ option }) => [option, args.shift()]))
  const body = route.bodySchema && {
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(args.shift(), rejectNaN),
  }
  const options = (args.shift() ?? {}) as ReadOptions
  const { signal, onAge } = options
  return { signal, onAge, params, query: queryText(optionEntries(route, { ...options, ...required })), ...body }
}

export function routeCalls(exchange: Exchange): RouteCalls {
  // The casts are safe: there is one method for each route, and it returns what the kind of its answer says.
  const methods = (Object.entries(ROUTES) as [RouteName, Route][]).map(([name, route]) => {
    const { kind } = route.answer
    const send = kind === 'one' || kind === 'nothing' ? 'one' : kind === 'text' ? 'text' : 'stream'
    const call = (...args: unknown[]) => exchange[send](name, callOf(route, args))
    return [route.as ?? name, send === 'one' ? async (...args: unknown[]) => call(...args) : call]
  })
  return Object.fromEntries(methods) as RouteCalls
}
