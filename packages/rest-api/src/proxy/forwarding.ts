import type { IncomingMessage } from 'node:http'

/** Headers that are about the connection, and must not be forwarded (RFC 9110, section 7.6.1). */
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
  // The body is read in any case, so the client need not wait for permission to send it.
  'expect',
])

/** The raw headers, except for hop-by-hop headers, the headers that `Connection` names, and `dropped`. */
const endToEnd = ({ rawHeaders, headers }: IncomingMessage, dropped: readonly string[] = []): string[] => {
  const named = (headers.connection ?? '').split(',').map((name) => name.trim().toLowerCase())
  const left = new Set([...HOP_BY_HOP, ...named, ...dropped])
  const kept: string[] = []
  for (let i = 0; i + 1 < rawHeaders.length; i += 2) {
    const [name = '', value = ''] = [rawHeaders[i], rawHeaders[i + 1]]
    if (!left.has(name.toLowerCase())) kept.push(name, value)
  }
  return kept
}

export const hasBody = ({ headers }: IncomingMessage): boolean =>
  headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0

/** The headers for the daemon. `Host` is that of the daemon, and `X-Forwarded-For` has the client. */
export const requestHeaders = (req: IncomingMessage): string[] => {
  const before = req.headers['x-forwarded-for']
  const client = req.socket.remoteAddress
  const chain = [...(before === undefined ? [] : [before].flat()), ...(client === undefined ? [] : [client])]
  const { 'transfer-encoding': encoding, 'content-length': length } = req.headers
  // A client could name `Content-Length` in `Connection`. It must stay, or the daemon would take the body of a GET for
  // the next request.
  const headers = endToEnd(req, ['x-forwarded-for', 'content-length'])
  if (req.headers.host === undefined) headers.push('Host', 'localhost')
  if (chain.length > 0) headers.push('X-Forwarded-For', chain.join(', '))
  if (encoding !== undefined) headers.push('Transfer-Encoding', 'chunked')
  else if (length !== undefined) headers.push('Content-Length', length)
  // Without this, Node would announce a body in chunks.
  else if (req.method !== 'GET' && req.method !== 'HEAD') headers.push('Content-Length', '0')
  return headers
}

/** The headers for the client. `Trailer` is left out if trailers are not possible. */
export const answerHeaders = (answer: IncomingMessage, canHaveTrailers: boolean): string[] => {
  const headers = endToEnd(answer)
  const { trailer } = answer.headers
  if (trailer !== undefined && canHaveTrailers && answer.headers['content-length'] === undefined)
    headers.push('Trailer', trailer)
  return headers
}

/** Removes scheme and host of a target in absolute form, such as `GET http://host/path`. */
export const originForm = (target: string): string => target.replace(/^https?:\/\/[^/?#]*/i, '') || '/'
