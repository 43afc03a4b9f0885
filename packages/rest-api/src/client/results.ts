/** A call that changes something, and streams its results, must not do nothing if it is awaited in place of iterated. */

import { isObject } from '@cluster/interface'
import type { Route } from '@cluster/interface/api'
import { ROUTES } from '@cluster/interface/api'
import { RestError } from './rest-error.ts'

/** Iterate over the results as they come, or await all of them. Awaiting throws if any of them has an `error`. */
export interface Results<T> extends AsyncIterable<T>, Pick<Promise<readonly T[]>, 'then' | 'catch' | 'finally'> {}

/** The methods of `Calls`, with results that can only be iterated. */
export type Iterated<Calls> = {
  [Name in keyof Calls]: Calls[Name] extends (...args: infer Arguments) => Results<infer T>
    ? (...args: Arguments) => AsyncIterable<T>
    : Calls[Name]
}

const STREAMED_WRITES: ReadonlySet<string> = new Set([
  'addCar',
  ...Object.entries<Route>(ROUTES)
    .filter(([, { method, answer }]) => method !== 'GET' && (answer.kind === 'stream' || answer.kind === 'add'))
    .map(([name, { as }]) => as ?? name),
])

const errorOf = (result: unknown): string => (isObject(result) && typeof result.error === 'string' ? result.error : '')

async function allOf<T>(name: string, items: AsyncIterable<T>): Promise<readonly T[]> {
  const results = await Array.fromAsync(items)
  const errors = results.map(errorOf).filter((error) => error !== '')
  if (errors.length === 0) return results
  const why = `${errors.length} of ${results.length} results of ${name} failed, the first with: ${errors[0]}`
  throw new RestError(500, `${why}. To see each result, iterate over the call with "for await"`)
}

function awaitable<T>(name: string, items: AsyncIterable<T>): Results<T> {
  let all: Promise<readonly T[]> | undefined
  const started = (): Promise<readonly T[]> => {
    all ??= allOf(name, items)
    return all
  }
  const then: Results<T>['then'] = (onResults, onError) => started().then(onResults, onError)
  const caught: Results<T>['catch'] = (onError) => started().catch(onError)
  const settled: Results<T>['finally'] = (onEnd) => started().finally(onEnd)
  return Object.assign(items, { then, catch: caught, finally: settled })
}

const isStream = (value: unknown): value is AsyncIterable<unknown> => isObject(value) && Symbol.asyncIterator in value

export function withAwaitableWrites<Calls>(calls: Iterated<Calls>): Calls {
  // The casts are safe: all members are methods, and those that return `Results` are the streamed writes.
  const methods = Object.entries(calls as Record<string, (...args: unknown[]) => unknown>).map(([name, call]) => {
    const write = (...args: unknown[]) => {
      const result = call(...args)
      return isStream(result) ? awaitable(name, result) : result
    }
    return [name, STREAMED_WRITES.has(name) ? write : call]
  })
  return Object.fromEntries(methods) as Calls
}
