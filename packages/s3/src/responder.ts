import type { ServerResponse } from 'node:http'
import type { Clock, Logger, Timer } from '@cluster/interface'
import { sendBody } from '@cluster/rest-api/serving'
import type { S3Error } from './errors.ts'
import { encodeXml, XML_DECLARATION, type XmlFields } from './xml.ts'

export type Headers = Readonly<Record<string, string>>

export interface Answer {
  /** Default: 200. */
  readonly status?: number
  readonly headers?: Headers
  readonly xml?: readonly [root: string, fields: XmlFields]
  /** An object's bytes. There are no `chunks` in the answer to HEAD. */
  readonly content?: { readonly name: string; readonly size: number; readonly chunks?: AsyncIterable<Uint8Array> }
}

/** All accounts share this origin, and its host with the dashboard. So a stored page must not run scripts or send forms. */
const SANDBOX = { 'content-security-policy': 'sandbox', 'x-content-type-options': 'nosniff' }
const XML_TYPE = { 'content-type': 'application/xml' }
/** Clients and proxies commonly give up after 30 or 60 s of silence. */
const SILENCE_MS = 20_000

/** Some clients search for `ETag:` in this case, and take the keys of metadata from the names as they arrive. */
function spelled(name: string): string {
  if (name.startsWith('x-amz-')) return name
  return name === 'etag' ? 'ETag' : name.replace(/(^|-)[a-z]/g, (start) => start.toUpperCase())
}

/** Starts a response, with the names of its headers as S3 spells them. */
export const writeHead = (res: ServerResponse, status: number, headers: Headers): ServerResponse =>
  res.writeHead(status, Object.fromEntries(Object.entries(headers).map(([name, value]) => [spelled(name), value])))

interface ResponderDeps {
  readonly clock: Clock
  readonly logger: Logger
  /** Aborts on shutdown. */
  readonly ended: AbortSignal
}

/** Writes the response to one request. */
export class Responder {
  readonly #deps: ResponderDeps
  readonly #res: ServerResponse
  readonly #requestId: string
  readonly #common: Headers
  #keepAlive: Timer | undefined

  constructor(deps: ResponderDeps, res: ServerResponse, requestId: string, cors: Headers) {
    this.#deps = deps
    this.#res = res
    this.#requestId = requestId
    this.#common = { ...cors, ...SANDBOX, 'x-amz-request-id': requestId }
  }

  /**
   * If the answer takes long, starts a response with status 200 and fills it with spaces, as S3 does. The answer then
   * loses its headers, and a failure shows only in the body. Use it only where clients expect that.
   */
  keepAlive(): void {
    const res = this.#res
    this.#keepAlive = this.#deps.clock.schedule(SILENCE_MS, () => {
      if (res.destroyed) return
      if (res.headersSent) res.write(' ')
      else writeHead(res, 200, { ...this.#common, ...XML_TYPE }).write(XML_DECLARATION)
      this.keepAlive()
    })
  }

  async send({ status = 200, headers = {}, xml, content }: Answer): Promise<void> {
    if (xml !== undefined) return this.#sendXml(status, headers, encodeXml(...xml))
    // The length comes last, because Node garbles the non-ASCII bytes of a Content-Disposition that follows it.
    const length = status === 204 || status === 304 ? {} : { 'content-length': String(content?.size ?? 0) }
    const start = () => writeHead(this.#res, status, { ...headers, ...this.#common, ...length })
    if (content?.chunks === undefined) start().end()
    else await sendBody(this.#deps, { name: content.name, chunks: content.chunks, hasLength: true }, start)
  }

  fail({ status, headers, code, message, fields }: S3Error): void {
    const error = { Code: code, Message: message, ...fields, RequestId: this.#requestId }
    if (this.#res.headersSent && this.#keepAlive === undefined) this.#res.destroy()
    else this.#sendXml(status, headers, encodeXml('Error', error))
  }

  #sendXml(status: number, headers: Headers, xml: string): void {
    this.#keepAlive?.cancel()
    const res = this.#res
    if (res.headersSent) return void res.end(xml)
    const body = Buffer.from(XML_DECLARATION + xml)
    writeHead(res, status, { ...headers, ...this.#common, ...XML_TYPE, 'content-length': String(body.length) }).end(
      body,
    )
  }
}
