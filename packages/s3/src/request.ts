import { isBucketName, KEY_BYTES_MAX, type ObjectName } from '@cluster/interface'
import { quoted, S3Error } from './errors.ts'
import { styleOf } from './style.ts'

export type Fields = ReadonlyMap<string, string>

/** The headers that an object keeps besides its metadata. A read can override each with `response-NAME`. */
export const CONTENT_HEADERS = [
  'cache-control',
  'content-disposition',
  'content-encoding',
  'content-language',
  'content-type',
  'expires',
]

export interface S3Request {
  readonly method: string
  readonly isRead: boolean
  /** As it was sent, with percent escapes. */
  readonly path: string
  /** `bucket` is empty in a request for the service, and `key` also in one for a bucket. */
  readonly name: ObjectName
  /** The buckets that the client may mean, if it has put one into a host that `domains` lacks. */
  readonly hostBuckets: readonly string[]
  readonly query: Fields
  /** The headers as they were sent, by their lower-case names. Each character of a value is one byte. */
  readonly sentHeaders: Fields
  /** The same, with the headers that a presigned URL has moved into its query. */
  readonly headers: Fields
}

/** Unlike a URL parser, this keeps `..`, `//` and `+`, which are all part of a key. */
export function decodePath(path: string): string {
  try {
    return decodeURIComponent(path)
  } catch {
    throw new S3Error('InvalidURI', `${quoted(path)} is not percent-encoded UTF-8`)
  }
}

const percent = (char: string): string => `%${char.charCodeAt(0).toString(16).toUpperCase()}`

/** Escapes all but unreserved characters and slashes, as signatures and `encoding-type=url` do. */
export const encodePath = (text: string): string =>
  encodeURIComponent(text)
    .replace(/[!'()*]/g, percent)
    .replaceAll('%2F', '/')

/** Node gives and takes the value of a header as one character for each byte. */
export const toHeaderBytes = (text: string): string => Buffer.from(text).toString('latin1')
export const fromHeaderBytes = (value: string): Buffer => Buffer.from(value, 'latin1')

export function splitAtFirst(text: string, separator: string): readonly [before: string, after: string] {
  const at = text.indexOf(separator)
  return at < 0 ? [text, ''] : [text.slice(0, at), text.slice(at + 1)]
}

export function checkKey(key: string): void {
  const bytes = Buffer.byteLength(key)
  if (bytes > KEY_BYTES_MAX)
    throw new S3Error('KeyTooLongError', `the key has ${bytes} bytes, and the limit is ${KEY_BYTES_MAX}`)
}

export function checkName({ bucket, key }: ObjectName): void {
  if (!isBucketName(bucket))
    throw new S3Error(
      'InvalidBucketName',
      `${quoted(bucket)} is not a bucket name: use 3 to 63 lower-case letters, digits, hyphens and dots, as in a host name`,
    )
  checkKey(key)
}

/** Parses `BUCKET/KEY`, with an optional slash in front. */
export function nameInPath(path: string): ObjectName {
  const [bucket, key] = splitAtFirst(decodePath(path).replace(/^\//, ''), '/')
  return { bucket, key }
}

function parseQuery(search: string): Fields {
  const query = new Map<string, string>()
  for (const [name, value] of new URLSearchParams(search)) {
    if (query.has(name)) throw new S3Error('InvalidArgument', `the parameter ${quoted(name)} is given more than once`)
    query.set(name, value)
  }
  return query
}

/** Joins repeated headers as a signature does. Node's own `headers` would drop some, and add spaces to others. */
function parseHeaders(raw: readonly string[]): Fields {
  const headers = new Map<string, string>()
  for (let i = 0; i < raw.length; i += 2) {
    const name = (raw[i] ?? '').toLowerCase()
    const value = raw[i + 1] ?? ''
    headers.set(name, headers.has(name) ? `${headers.get(name)},${value}` : value)
  }
  return headers
}

/** The SDK for JavaScript presigns every upload with the CRC of no bytes, since it does not know the body. */
const isPlaceholder = (name: string, value: string): boolean => name === 'x-amz-checksum-crc32' && value === 'AAAAAA=='

/** Whether a parameter of the query stands for a header. */
export const isHoisted = (name: string): boolean =>
  /^(x-amz-|content-md5$)/i.test(name) || CONTENT_HEADERS.includes(name.toLowerCase())

function headersInQuery(query: Fields): [string, string][] {
  return [...query]
    .map(([name, value]): [string, string] => [name.toLowerCase(), value])
    .filter(([name, value]) => isHoisted(name) && !isPlaceholder(name, value))
    .map(([name, value]) => [name, toHeaderBytes(value)])
}

/** `prefix` is the part of the path under which the plugin is registered. */
export function parseRequest(
  { method, url, rawHeaders }: { method: string; url: string; rawHeaders: readonly string[] },
  domains: readonly string[],
  prefix = '',
): S3Request {
  const [path, search] = splitAtFirst(url, '?')
  if (!path.startsWith('/')) throw new S3Error('InvalidURI', `the path ${quoted(path)} must start with a slash`)
  const query = parseQuery(search)
  const sentHeaders = parseHeaders(rawHeaders)
  const { bucket, candidates } = styleOf(sentHeaders.get('host') ?? '', domains)
  const rest = path.slice(prefix.length)
  const name = bucket === undefined ? nameInPath(rest) : { bucket, key: decodePath(rest.slice(1)) }
  // The query wins, since it is signed. The holder of a presigned URL can send any Content-Type.
  const headers = new Map([...sentHeaders, ...headersInQuery(query)])
  return {
    method,
    isRead: method === 'GET' || method === 'HEAD',
    path,
    name,
    hostBuckets: candidates,
    query,
    sentHeaders,
    headers,
  }
}

/** Parses a whole number from `min` to `max`. */
export function integerIn(fields: Fields, name: string, min = 0, max = Number.MAX_SAFE_INTEGER): number | undefined {
  const text = fields.get(name)
  if (text === undefined) return undefined
  const value = Number(text)
  if (/^\d+$/.test(text) && value >= min && value <= max) return value
  const range = max === Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`
  throw new S3Error('InvalidArgument', `${name} is ${quoted(text)}, but must be a whole number ${range}`)
}

export function oneOf<T extends string>(fields: Fields, name: string, values: readonly T[]): T | undefined {
  const text = fields.get(name)
  const value = values.find((each) => each.toLowerCase() === text?.toLowerCase())
  if (text === undefined || value !== undefined) return value
  throw new S3Error('InvalidArgument', `${name} is ${quoted(text)}, but must be ${values.join(' or ')}`)
}

/** Every object has one version, which S3 calls `null`. */
export function checkVersion(id: string | undefined): void {
  if (id !== undefined && id !== 'null')
    throw new S3Error('NotImplemented', `versioning is not implemented, so there is no version ${quoted(id)}`)
}
