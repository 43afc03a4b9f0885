import type { IncomingMessage } from 'node:http'
import { ACCOUNT_HEADER } from '@cluster/interface/api'
import { userOf } from '../http/request-info.ts'

/** Hop-by-hop headers, which must not be forwarded (RFC 9110, section 7.6.1). */
const HOP_BY_HOP = new Set([
  'connection',
  'proxy-connection',
  'keep-alive',
  'proxy-authenticate',
  'proxy-authorization',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
  // `Expect` is dropped too: the proxy always reads the body, so the client need not wait for `100 Continue` from the
  // daemon.
  'expect',
])

/**
 * Returns the raw headers to forward. Omits hop-by-hop headers, the headers listed in `Connection`, and those in
 * `dropped`.
 */
const endToEnd = ({ rawHeaders, headers }: IncomingMessage, dropped: readonly string[] = []): string[] => {
  const named = (headers.connection ?? '').split(',').map((name) => name.trim().toLowerCase())
  const omitted = new Set([...HOP_BY_HOP, ...named, ...dropped])
  const kept: string[] = []
  for (let i = 0; i + 1 < rawHeaders.length; i += 2) {
    const [name = '', value = ''] = [rawHeaders[i], rawHeaders[i + 1]]
    if (!omitted.has(name.toLowerCase())) kept.push(name, value)
  }
  return kept
}

/** Browsers send the session cookie of the REST API to every port of its host. */
const CREDENTIALS = ['authorization', 'cookie', ACCOUNT_HEADER]

/** Whether the request's credentials are meant for the daemon. Those that the proxy has accepted are not. */
export const forwardsCredentials = (req: IncomingMessage): boolean => userOf(req) === undefined

export const hasBody = ({ headers }: IncomingMessage): boolean =>
  headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0

/** The request headers for the daemon, with the client's address appended to `X-Forwarded-For`. */
export const requestHeaders = (req: IncomingMessage): string[] => {
  const before = req.headers['x-forwarded-for']
  const client = req.socket.remoteAddress
  const chain = [...(before === undefined ? [] : [before].flat()), ...(client === undefined ? [] : [client])]
  const { 'transfer-encoding': encoding, 'content-length': length } = req.headers
  // `Content-Length` must survive even if the client lists it in `Connection`. Otherwise the daemon would parse the
  // body of a GET as the next request (request smuggling).
  const headers = endToEnd(req, ['x-forwarded-for', 'content-length', ...(forwardsCredentials(req) ? [] : CREDENTIALS)])
  if (req.headers.host === undefined) headers.push('Host', 'localhost')
  if (chain.length > 0) headers.push('X-Forwarded-For', chain.join(', '))
  if (encoding !== undefined) headers.push('Transfer-Encoding', 'chunked')
  else if (length !== undefined) headers.push('Content-Length', length)
  // Declare an empty body explicitly, because Node would otherwise default to chunked encoding.
  else if (req.method !== 'GET' && req.method !== 'HEAD') headers.push('Content-Length', '0')
  return headers
}

/** The response headers for the client. `Trailer` is omitted if the response cannot have trailers. */
export const responseHeaders = (response: IncomingMessage, canHaveTrailers: boolean): string[] => {
  const headers = endToEnd(response)
  const { trailer } = response.headers
  if (trailer !== undefined && canHaveTrailers && response.headers['content-length'] === undefined)
    headers.push('Trailer', trailer)
  return headers
}

/** Removes scheme and host of a target in absolute form, such as `GET http://host/path`. */
export const originForm = (target: string): string => target.replace(/^https?:\/\/[^/?#]*/i, '') || '/'
