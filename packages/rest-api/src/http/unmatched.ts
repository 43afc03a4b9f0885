import { PATH_NAMESPACES } from '@cluster/interface'
import type { Route } from '@cluster/interface/api'
import { ROUTES } from '@cluster/interface/api'

const patternOf = (path: string): RegExp =>
  new RegExp(
    `^${path
      .replace(':namespace', `(${PATH_NAMESPACES.join('|')})`)
      .replace('*', '.+')
      .replace(/:\w+/g, '[^/]+')}$`,
  )

export type RouteTable = readonly { readonly method: string; readonly pattern: RegExp }[]

export const routeTable = (routes: readonly { readonly method: string; readonly path: string }[]): RouteTable =>
  routes.map(({ method, path }) => ({ method, pattern: patternOf(path) }))

const ALL = Object.values<Route>(ROUTES)
const TABLE = routeTable(ALL)
/** The routes up to the last one that Go has. Later routes must not turn one of Go's 405 responses into a 404. */
const GO_TABLE = TABLE.slice(0, ALL.indexOf(ROUTES.health) + 1)

const tableFor = (path: string): RouteTable => (GO_TABLE.some(({ pattern }) => pattern.test(path)) ? GO_TABLE : TABLE)

/**
 * Returns the status for a request that matches no route: 405 if the path exists with another method, otherwise 404.
 * This function also reproduces a quirk of Go's router (docs/internals/go/rest.md#routing). If a later route in the table has the
 * request's method but a different path, the status is 404 instead of 405.
 */
export const unmatchedStatus = (method: string, path: string, table = tableFor(path)): 404 | 405 => {
  let mismatch = false
  for (const route of table) {
    if (route.method === method) mismatch = false
    else if (route.pattern.test(path)) mismatch = true
  }
  return mismatch ? 405 : 404
}
