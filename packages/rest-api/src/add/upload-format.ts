import type { IncomingMessage } from 'node:http'
import { endWithTrailers, type ListFormat, resetConnection, trailerFormat } from '../http/list-format.ts'

/** Go's clients find the cause only in a trailer, and would decode an error line as one more result. */
const isGoClient = ({ headers }: IncomingMessage): boolean =>
  headers['user-agent']?.startsWith('Go-http-client/') === true

const PROXY_HEADERS = ['via', 'forwarded', 'x-forwarded-for', 'x-forwarded-proto', 'x-real-ip']

/** By default, nginx sets none of these headers, but it uses HTTP/1.0. */
export const mayBeProxied = ({ headers, httpVersion }: IncomingMessage): boolean =>
  httpVersion === '1.0' || PROXY_HEADERS.some((name) => name in headers)

/** Many reverse proxies drop trailers. Browsers send `TE: trailers` although they show a page none. */
const readsTrailers = (req: IncomingMessage): boolean =>
  (isGoClient(req) || /\btrailers\b/i.test(String(req.headers.te))) &&
  !mayBeProxied(req) &&
  !('sec-fetch-mode' in req.headers)

/**
 * The framing of the streamed response to an upload, whose status is sent before the outcome is known. A failure is a
 * trailer only for a client that reads trailers. For any other, it is the last line, and the response is left
 * incomplete, so that even a client that does not look at the lines fails.
 */
export const uploadFormat = (headers: readonly string[], errorLine: (err: unknown) => string): ListFormat => ({
  ...trailerFormat(headers, false),
  end(res, errors) {
    if (errors.length === 0 || readsTrailers(res.req)) return endWithTrailers(res, errors, false)
    res.write(isGoClient(res.req) ? '\n' : errors.map(errorLine).join(''), () => {
      // Without chunks, as in HTTP/1.0, a normal close would mark the response as complete.
      if (res.chunkedEncoding) closeConnection(res.req)
      else resetConnection(res)
    })
  },
})

/** Closes the connection after what has been written. A libp2p stream has no `destroySoon`. */
export function closeConnection({ socket }: IncomingMessage): void {
  if (socket.destroySoon === undefined) socket.end(() => socket.destroy())
  else socket.destroySoon()
}
