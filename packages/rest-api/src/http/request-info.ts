import type { IncomingMessage } from 'node:http'

interface RequestInfo {
  /** The authenticated user. */
  readonly user: string | undefined
  /** The route pattern, such as `/pins/:hash`. */
  readonly route: string | undefined
}

/**
 * The key under which the user and route are stored on a request. A WeakMap would be slower, because every garbage
 * collection would have to visit all recent requests.
 */
const INFO = Symbol('request info')
type Request = IncomingMessage & { [INFO]?: RequestInfo }

/** Records the user and route of a request, for the access log and for traces. */
export const setRequestInfo = (request: Request, info: RequestInfo): void => {
  request[INFO] = info
}
export const userOf = (request: Request): string | undefined => request[INFO]?.user
export const routeOf = (request: Request): string | undefined => request[INFO]?.route
