import type { IncomingMessage } from 'node:http'

interface RequestInfo {
  /** The authenticated user. */
  readonly user: string | undefined
  /** The route pattern, such as `/pins/:hash`. */
  readonly route: string | undefined
}

/** Stored on the request itself: with a WeakMap, every garbage collection would have to visit all recent requests. */
const INFO = Symbol('request info')
type Request = IncomingMessage & { [INFO]?: RequestInfo }

/** Records the user and route of a request, for the access log and for traces. */
export const setRequestInfo = (request: Request, info: RequestInfo): void => {
  request[INFO] = info
}
export const userOf = (request: Request): string | undefined => request[INFO]?.user
export const routeOf = (request: Request): string | undefined => request[INFO]?.route
