import type { IncomingMessage, OutgoingHttpHeader } from 'node:http'
import { type Headers, TrackedResponse } from './tracked-response.ts'

/** Maximum cached header names. Bounded because the daemon behind the IPFS proxy can send arbitrary names. */
const CACHE_MAX = 500
const cache = new Map<string, string>()

/** Converts `content-type` to `Content-Type`. */
const canonical = (name: string): string => {
  const known = cache.get(name)
  if (known !== undefined) return known
  const written = name.toLowerCase().replace(/(^|-)[a-z]/g, (start) => start.toUpperCase())
  if (cache.size < CACHE_MAX) cache.set(name, written)
  return written
}

/** Flattens headers to alternating names and values, the form that Node needs for repeated headers. */
const flat = (headers: Headers): OutgoingHttpHeader[] => {
  if (Array.isArray(headers)) return headers.map((text, i) => (i % 2 === 0 ? canonical(String(text)) : text))
  const list: OutgoingHttpHeader[] = []
  // A plain loop is used for speed, because this runs for every response.
  for (const name in headers) {
    const value = headers[name]
    if (Array.isArray(value)) for (const each of value) list.push(canonical(name), each)
    else if (value !== undefined) list.push(canonical(name), value)
  }
  return list
}

/**
 * A response whose headers look like those of Go's server, because users' scripts may depend on that. Header names have
 * canonical case (`Content-Type`), and keep-alive headers are omitted.
 */
export class GoResponse<Request extends IncomingMessage = IncomingMessage> extends TrackedResponse<Request> {
  override setHeader(name: string, value: number | string | readonly string[]): this {
    return super.setHeader(canonical(name), value)
  }

  override writeHead(status: number, text?: string, headers?: Headers): this
  override writeHead(status: number, headers?: Headers): this
  override writeHead(status: number, second?: string | Headers, third?: Headers): this {
    const isKeepAlive = this.shouldKeepAlive && this.req.httpVersionMinor > 0 && !this.hasHeader('connection')
    // Suppress the `Connection: keep-alive` header that Node would add by default. Go does not send it.
    if (isKeepAlive) this.removeHeader('connection')
    const headers = typeof second === 'object' ? second : third
    return headers === undefined ? super.writeHead(status) : super.writeHead(status, flat(headers))
  }
}
