import type { IncomingHttpHeaders } from 'node:http'
import { namesOf } from '@cluster/exporter/site'
import { ClusterError } from '@cluster/interface'
import { acceptedFormats, CONTENT_TYPES, parseQuery } from '@cluster/rest-api/serving'

export const MEDIA_TYPES = {
  raw: CONTENT_TYPES.raw,
  car: CONTENT_TYPES.car,
  tar: CONTENT_TYPES.tar,
  json: 'application/json',
  cbor: 'application/cbor',
  'dag-json': 'application/vnd.ipld.dag-json',
  'dag-cbor': 'application/vnd.ipld.dag-cbor',
  html: 'text/html',
} as const
export type Format = keyof typeof MEDIA_TYPES

/** The values of `?format`. */
export const QUERY_FORMATS = ['raw', 'car', 'tar', 'json', 'cbor', 'dag-json', 'dag-cbor'] as const
const FORMATS = [...QUERY_FORMATS, 'html'] as const

/** Whether any DAG has this format. Browsers save these formats, and never run them. */
export const isDagFormat = (format: Format | undefined): format is 'raw' | 'car' | 'tar' =>
  format === 'raw' || format === 'car' || format === 'tar'

export interface GatewayRequest {
  readonly scheme: 'http' | 'https'
  /** In lower case, without a final dot. Empty if an HTTP/1.0 client sent none. */
  readonly host: string
  /** Such as `:8090`, or empty. */
  readonly port: string
  readonly names: readonly string[]
  readonly hasFinalSlash: boolean
  /** The query as it was sent, with its question mark, or empty. */
  readonly search: string
  readonly query: ReadonlyMap<string, string>
  /** The formats that the client asks for, the preferred one first. */
  readonly formats: readonly Format[]
  /** Whether the client also takes a format that it does not name. */
  readonly acceptsAny: boolean
  /** The parameters of the CAR type in `Accept`, except for those that the query overrides. */
  readonly carParameters: URLSearchParams | undefined
  readonly headers: IncomingHttpHeaders
}

/** A client may send a whole URL in place of a path, as it does to a proxy. */
const TARGET = /^(?:https?:\/\/([^/?#]*))?([^?#]*)(\?[^#]*)?/i
const AUTHORITY = /^((?:[\w-]+(?:\.[\w-]+)*)?|\[[\da-f:.]+\])\.?(?:(:\d{1,5})|:)?$/
/** The longest DNS name, with a final dot and a port. */
const AUTHORITY_MAX = 260

/** Each proxy appends a value, so the first is the client's. */
const forwarded = (header: string | string[] | undefined): string | undefined =>
  header?.toString().split(',', 1)[0]?.trim().toLowerCase() || undefined

export const isOnlyIfCached = (headers: IncomingHttpHeaders): boolean =>
  /(^|,)\s*only-if-cached\s*(,|$)/i.test(headers['cache-control'] ?? '')

/** Throws BAD_REQUEST. */
export function parseRequest(target: string, headers: IncomingHttpHeaders, isTls: boolean): GatewayRequest {
  const [, targetHost, path = '', search = ''] = TARGET.exec(target) ?? []
  const authority = forwarded(headers['x-forwarded-host']) ?? (targetHost ?? headers.host ?? '').toLowerCase()
  const [, host, port = ''] = (authority.length <= AUTHORITY_MAX && AUTHORITY.exec(authority)) || []
  if (host === undefined) throw new ClusterError('BAD_REQUEST', { why: `invalid host ${JSON.stringify(authority)}` })
  const query = parseQuery(search.slice(1))
  const { accept = '' } = headers
  const accepted = acceptedFormats(accept, FORMATS, MEDIA_TYPES)
  const format = QUERY_FORMATS.find((one) => one === query.get('format'))
  const carParameters = accepted.find((one) => one.format === 'car')?.parameters
  for (const name of ['version', 'order', 'dups']) if (query.has(`car-${name}`)) carParameters?.delete(name)
  return {
    scheme: (forwarded(headers['x-forwarded-proto']) ?? (isTls ? 'https' : 'http')) === 'https' ? 'https' : 'http',
    host,
    port,
    names: namesOf(path),
    hasFinalSlash: path === '' || path.endsWith('/'),
    search,
    query,
    formats: format ? [format] : accepted.map((one) => one.format),
    acceptsAny: format === undefined && (accepted.length === 0 || accept.includes('*/*')),
    carParameters,
    headers,
  }
}
