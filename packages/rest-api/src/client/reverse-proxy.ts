/** Explains the failures that a reverse proxy causes (docs/operations/troubleshooting.md#an-upload-fails-behind-a-reverse-proxy). */

import { RestError, responseError } from './rest-error.ts'
import type { TransportResponse } from './transport.ts'

const SIZE_LIMITS = 'nginx: client_max_body_size 0; Caddy: max_size in request_body'
const RESPONSE_LIMITS = 'nginx: proxy_read_timeout and proxy_send_timeout; Caddy: the timeouts in transport http'
const REQUEST_LIMITS = 'nginx: client_body_timeout; Caddy: read_body and write in timeouts'

const NO_RESPONSE = `A reverse proxy stopped waiting for the peer. Fix: if the peer is running, raise the proxy's time limits (${RESPONSE_LIMITS})`
const ADVICE: Readonly<Record<number, string>> = {
  408: `A reverse proxy stopped waiting for the request. Fix: raise its time limits (${REQUEST_LIMITS})`,
  413: `A reverse proxy limits the size of requests. Fix: raise its limit for all paths, including /add/blocks (${SIZE_LIMITS}), or connect to the peer directly`,
  502: "A reverse proxy got no response from the peer. Fix: start the peer, or correct the proxy's upstream address",
  504: NO_RESPONSE,
  // Cloudflare's own status for 504.
  524: NO_RESPONSE,
}

/** Builds the error for a response that lacks the API's marks. Of an HTML page, only the title is kept. */
export function foreignError(status: number, body: string): RestError {
  const isPage = /^\s*<(!doctype|html)/i.test(body)
  const err = responseError(status, isPage ? (/<title>([^<]{1,200})</i.exec(body)?.[1] ?? '') : body, undefined)
  const advice = ADVICE[status]
  return advice === undefined ? err : new RestError(status, `${err.message}. ${advice}`, err.code)
}

/** The API always names the type of a result. Caddy answers like this when its time for reading a request is over. */
export const isEmptySuccess = ({ status, header }: TransportResponse): boolean =>
  status === 200 && header('content-type') === undefined && header('content-length') === '0'

/** Keeps the page of another server, such as the login form of a proxy, from being taken for a result. */
export function checkType({ header }: TransportResponse, expected: string, from = ''): void {
  const [type = ''] = (header('content-type') ?? '').split(';')
  if (type.trim() === expected) return
  const why = `the response${from && ` of ${from}`} has the type ${JSON.stringify(type)} instead of ${expected}`
  throw new RestError(502, `${why}: check that the address is that of a peer's REST API`)
}

/** Peers send neither of these headers. */
export const isThroughProxy = ({ header }: TransportResponse): boolean =>
  header('server') !== undefined || header('via') !== undefined

/** Whether an upload ended without a word from the peer, and not on the client's own timeout. */
export const isCutOff = (err: unknown): err is RestError =>
  err instanceof RestError &&
  err.code === undefined &&
  [0, 502].includes(err.status) &&
  !err.message.includes('timeout:')

/** Replaces the error of an upload that was cut off, once the peer has answered another request through a proxy. */
export function cutByProxy(err: RestError, elapsedMs: number): RestError {
  const what = err.message.replace(`. ${ADVICE[502]}`, '')
  const why = `The peer is running, so the reverse proxy probably ended the upload, after ${Math.round(elapsedMs / 1_000)} s`
  const fix = `if this recurs, raise its limits on time (${REQUEST_LIMITS}) and on size (${SIZE_LIMITS})`
  return new RestError(err.status, `${what}. ${why}. Fix: ${fix}`, undefined, { cause: err })
}
