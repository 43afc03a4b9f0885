import type { IncomingMessage } from 'node:http'

interface Known {
  /** Who sends it. */
  readonly user: string | undefined
  /** The pattern of its route, such as `/pins/:hash`. */
  readonly route: string | undefined
}

/** A property of the request. With a WeakMap, each search for garbage would have to look at all requests since the last. */
const KNOWN = Symbol('known')
type Request = IncomingMessage & { [KNOWN]?: Known }

/** Notes user and route of a request, for the access log and for traces. */
export const noteOfRequest = (request: Request, what: Known): void => {
  request[KNOWN] = what
}
export const userOf = (request: Request): string | undefined => request[KNOWN]?.user
export const routeOf = (request: Request): string | undefined => request[KNOWN]?.route
