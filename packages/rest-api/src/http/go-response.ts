import { type IncomingMessage, type OutgoingHttpHeader, type OutgoingHttpHeaders, ServerResponse } from 'node:http'

type Headers = OutgoingHttpHeaders | OutgoingHttpHeader[]

/** How many names are remembered. The limit is needed because a daemon behind the IPFS proxy can send any names. */
const KEPT_MAX = 500
const kept = new Map<string, string>()

/** Writes `content-type` as `Content-Type`. */
const canonical = (name: string): string => {
  const known = kept.get(name)
  if (known !== undefined) return known
  const written = name.toLowerCase().replace(/(^|-)[a-z]/g, (start) => start.toUpperCase())
  if (kept.size < KEPT_MAX) kept.set(name, written)
  return written
}

/** Gives names and values in turn. Node needs this form for headers that are repeated. */
const flat = (headers: Headers): OutgoingHttpHeader[] => {
  if (Array.isArray(headers)) return headers.map((text, i) => (i % 2 === 0 ? canonical(String(text)) : text))
  const list: OutgoingHttpHeader[] = []
  // A loop, since each answer takes this way.
  for (const name in headers) {
    const value = headers[name]
    if (Array.isArray(value)) for (const each of value) list.push(canonical(name), each)
    else if (value !== undefined) list.push(canonical(name), value)
  }
  return list
}

/**
 * An answer whose headers are written as by Go's server: `Content-Type` with capitals, and nothing about connections
 * that stay open. Scripts of users may search for exactly that. It also counts the bytes of the body for the log.
 */
export class GoResponse<Request extends IncomingMessage = IncomingMessage> extends ServerResponse<Request> {
  bodyBytes = 0
  #begun: (() => void) | undefined

  /** Calls `begun` when the headers are sent, or when there will be none. */
  onceBegun(begun: () => void): void {
    this.#begun = begun
    this.on('close', this.#begins)
  }

  #begins(): void {
    const begun = this.#begun
    this.#begun = undefined
    begun?.()
  }

  override setHeader(name: string, value: number | string | readonly string[]): this {
    return super.setHeader(canonical(name), value)
  }

  override writeHead(status: number, text?: string, headers?: Headers): this
  override writeHead(status: number, headers?: Headers): this
  override writeHead(status: number, second?: string | Headers, third?: Headers): this {
    this.#begins()
    const staysOpen = this.shouldKeepAlive && this.req.httpVersionMinor > 0 && !this.hasHeader('connection')
    // This removes the header that Node would add by itself.
    if (staysOpen) this.removeHeader('connection')
    const headers = typeof second === 'object' ? second : third
    return headers === undefined ? super.writeHead(status) : super.writeHead(status, flat(headers))
  }

  override write(chunk: unknown, ...rest: never[]): boolean {
    this.#count(chunk)
    return super.write(chunk, ...rest)
  }

  override end(...args: never[]): this {
    this.#count(args[0])
    return super.end(...args)
  }

  #count(chunk: unknown): void {
    if (typeof chunk === 'string') this.bodyBytes += Buffer.byteLength(chunk)
    else if (chunk instanceof Uint8Array) this.bodyBytes += chunk.length
  }
}

export type GoListener = (req: IncomingMessage, res: GoResponse) => void
