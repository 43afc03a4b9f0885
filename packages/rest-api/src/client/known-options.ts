/**
 * The client throws TypeError for an option that it does not know. Ignoring one would change what a call means: a
 * misspelled `host` selects the local peer, a misspelled filter every pin, and a misspelled dry run applies the change.
 */

import type { PinOptions } from '@cluster/interface'
import type { Route } from '@cluster/interface/api'
import { CONSISTENT, isOption, ROUTES } from '@cluster/interface/api'
import { requiredOf } from './to-query.ts'

/** `K` is invariant, so the list fits a type only if it has all of its keys, and no others. */
export interface Keys<in out K> extends ReadonlyArray<K> {}

export const keys = <const K extends string>(...names: readonly K[]): Keys<K> => names

/** Marks pin and add options. `rejectUnknownPinOptions` checks them, since they may also be a pin that was returned. */
export const PIN_OPTIONS = 'pin options'

type KeyOf<T> = T extends unknown ? keyof T : never
type Data = string | number | Iterable<unknown> | AsyncIterable<unknown>
type Known<Argument> = [Extract<Argument, Data>] extends [never]
  ? keyof PinOptions extends KeyOf<Argument>
    ? typeof PIN_OPTIONS
    : Keys<KeyOf<Argument>>
  : undefined
type KnownOf<Arguments> = { readonly [At in keyof Arguments]-?: Known<NonNullable<Arguments[At]>> }

/** For each method, what it knows at each of its arguments. */
export type MethodOptions<Calls> = {
  readonly [Name in keyof Calls]: Calls[Name] extends (...args: infer Arguments) => unknown ? KnownOf<Arguments> : never
}

type Row = readonly (readonly string[] | typeof PIN_OPTIONS | undefined)[]

/** `owner` is what takes the options. One whose value is undefined counts as absent. */
export function rejectUnknown(owner: string, options: unknown, known: readonly string[]): void {
  if (options === undefined || options === null) return
  const valid = `Valid options: ${known.join(', ')}`
  if (typeof options !== 'object')
    throw new TypeError(`${owner} options must be an object, not a ${typeof options}. ${valid}`)
  const unknown = Object.entries(options).filter(([name, value]) => value !== undefined && !known.includes(name))
  if (unknown.length > 0)
    throw new TypeError(`unknown ${owner} option: ${unknown.map(([name]) => name).join(', ')}. ${valid}`)
}

/** The arguments of a method of `RouteCalls`. The peer checks the keys of a body. */
function rowOf(route: Route): Row {
  const { path, bodySchema, query } = route
  const leading = (path.match(/:\w+/g)?.length ?? 0) + requiredOf(route).length + (bodySchema === undefined ? 0 : 1)
  const options = query.filter(isOption).flatMap(({ option, isArgument }) => (isArgument ? [] : option))
  return [...Array(leading), ['signal', ...options, ...(query.includes(CONSISTENT) ? ['onAge'] : [])]]
}

/** Makes each method check its arguments: by its row in `declared`, or else by its route. */
export function withKnownOptions<Client extends object>(
  client: Client,
  declared: Readonly<Record<string, Row>>,
): Client {
  const routes = new Map(Object.entries<Route>(ROUTES).map(([name, route]) => [route.as ?? name, route]))
  const calls = Object.entries(client).map(([name, call]) => {
    // The cast is safe: a method that is not declared derives from the route of its name.
    const row = declared[name] ?? rowOf(routes.get(name) as Route)
    const checked = (...args: unknown[]) => {
      if (args.slice(row.length).some((arg) => arg !== undefined))
        throw new TypeError(`${name} got ${args.length} arguments, but takes at most ${row.length}`)
      for (const [at, known] of row.entries()) if (typeof known === 'object') rejectUnknown(name, args[at], known)
      return call(...args)
    }
    return [name, checked]
  })
  return Object.fromEntries(calls)
}
