import { isUtf8 } from 'node:buffer'
import type { ObjectHeaders } from '@cluster/interface'
import { quoted, S3Error } from './errors.ts'
import { CONTENT_HEADERS, type Fields, fromHeaderBytes, toHeaderBytes } from './request.ts'

const METADATA_PREFIX = 'x-amz-meta-'
export const CID_HEADER = `${METADATA_PREFIX}cid`

/** S3's limits. Both count the bytes of names and values, but the first not the prefix of the names. */
const METADATA_BYTES_MAX = 2_048
const HEADERS_BYTES_MAX = 8_192

/** A header that came in a query has not been through the HTTP parser. */
function checkHeader(name: string, value: string): void {
  if (!/^[\w!#$%&'*+.^`|~-]+$/.test(name) || /[^\t -~\x80-\xff]/.test(value) || !isUtf8(fromHeaderBytes(value)))
    throw new S3Error(
      'InvalidArgument',
      `the header ${quoted(name)} is not valid: it needs an ASCII name, and a value in UTF-8 without control characters`,
    )
}

function checkSize(what: string, entries: readonly (readonly [string, string])[], limit: number, free = 0): void {
  const bytes = entries.reduce((sum, [name, value]) => sum + name.length - free + value.length, 0)
  if (bytes > limit) throw new S3Error('MetadataTooLarge', `${what}: ${bytes} bytes, and the limit is ${limit}`)
}

/** `aws-chunked` describes the request, and not the object. */
const withoutChunking = (encodings: string): string =>
  encodings
    .split(',')
    .filter((encoding) => encoding.trim().toLowerCase() !== 'aws-chunked')
    .join(',')
    .trim()

/** The headers that a write gives its object. A CID is left out: tools that copy metadata send that of another object. */
export function headersToStore(headers: Fields): ObjectHeaders {
  const metadata = [...headers].filter(([name]) => name.startsWith(METADATA_PREFIX) && name !== CID_HEADER)
  const content = CONTENT_HEADERS.flatMap((name) => {
    const sent = headers.get(name) ?? ''
    const value = name === 'content-encoding' ? withoutChunking(sent) : sent
    return value === '' ? [] : [[name, value] as const]
  })
  const all = [...content, ...metadata]
  checkSize('the metadata is too large', metadata, METADATA_BYTES_MAX, METADATA_PREFIX.length)
  checkSize("the object's headers are too large", all, HEADERS_BYTES_MAX)
  for (const [name, value] of all) checkHeader(name, value)
  return Object.fromEntries(all.map(([name, value]) => [name, fromHeaderBytes(value).toString()]))
}

/** The headers that a read returns, with the overrides in its query. */
export function headersToSend(stored: ObjectHeaders, query: Fields): Record<string, string> {
  const headers: Record<string, string> = { 'content-type': 'binary/octet-stream' }
  for (const [name, value] of Object.entries(stored)) headers[name] = toHeaderBytes(value)
  for (const name of CONTENT_HEADERS) {
    const override = query.get(`response-${name}`)
    if (override === undefined) continue
    headers[name] = toHeaderBytes(override)
    checkHeader(name, headers[name])
  }
  return headers
}
