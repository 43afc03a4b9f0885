import { type CostCase, checkCost, distinct, filled, nested } from '@cluster/testkit'
import { expect, test } from 'vitest'
import { AwsChunkedDecoder } from '../src/aws-chunked.ts'
import { conditionOf } from '../src/conditions.ts'
import { headersToStore } from '../src/object-headers.ts'
import { parseRequest } from '../src/request.ts'
import { signatureOf } from '../src/signature.ts'
import { decodeXml, XML_BYTES_MAX } from '../src/xml.ts'

const BODY = XML_BYTES_MAX - 100
/** Far above the default of `max_header_bytes`, which has no maximum. */
const HEADERS = 256 << 10

const decode = (text: string) => decodeXml(Buffer.from(text), 'a')
const inRoot = (text: string) => decode(`<a>${text}</a>`)
const request = (url: string, ...rawHeaders: string[]) => parseRequest({ method: 'PUT', url, rawHeaders }, ['s3.test'])
const unchunk = (text: string) => [...new AwsChunkedDecoder(undefined).decode(Buffer.from(text))]

test.each<CostCase>([
  ['XML with CR LF', () => inRoot(filled(BODY, '\r\n')), 'read'],
  ['XML with CR in CDATA', () => inRoot(`<![CDATA[${filled(BODY, '\r]')}]]>`), 'read'],
  ['XML with CR in an instruction', () => inRoot(`<?b c${filled(BODY, '\rc')}?>`), 'read'],
  ['XML with CR in an attribute', () => decode(`<a b="${filled(BODY, 'c\r')}"/>`), 'read'],
  ['XML with many attributes', () => decode(`<a ${distinct(1 << 20, (id) => `b${id}=""`, ' ')}/>`), 'read'],
  ['XML with many entities', () => inRoot('&amp;&#13;'.repeat(99_000)), 'read'],
  ['XML with a long character reference', () => inRoot(`&#${filled(BODY, '0')}65;`), 'read'],
  ['XML with many comments and CDATA sections', () => inRoot('<!----><![CDATA[b]]>'.repeat(99_000)), 'read'],
  ['XML with astral characters between elements', () => inRoot('<b/>😀😀😀😀'.repeat(199_000)), 'read'],
  ['XML with brackets in its DTD', () => decode(`<!DOCTYPE a [${filled(BODY, '] ')}]><a/>`), 'read'],
  ['XML that defines entities', () => decode('<!DOCTYPE a [<!ENTITY b "&b;&b;">]><a>&b;</a>'), /isn't defined/],
  ['XML with too many elements', () => inRoot(filled(BODY, '<b/>')), /more than 200000 tags/],
  [
    'XML with nested elements',
    () => decode(nested(600_000, '<a>', '</a>')),
    /XML body is not valid: .*nested too deeply/,
  ],
  ['XML with an error at the end of a long line', () => inRoot(`${filled(BODY, 'b')}\0`), /Invalid character/],
  ['aws-chunked with chunks of one byte', () => unchunk(filled(512 << 10, '1\r\na\r\n')), 'read'],
  ['aws-chunked with an endless header', () => unchunk(filled(BODY, '0')), /exceeds 1024 bytes/],
  ['aws-chunked with an endless trailer', () => unchunk(`0\r\n${filled(BODY, '\r\n')}`), /exceeds 1024 bytes/],
  ['a query with many names', () => request(`/b?${distinct(HEADERS, (id) => `x-amz-${id}`, '&')}`), 'read'],
  ['a host with many ports', () => request('/', 'host', `${filled(HEADERS, '.:1')}a`), 'read'],
  ['a repeated header', () => request('/', ...Array<string>(50_000).fill('a')), 'read'],
  ['a list of ETags', () => conditionOf(new Map([['if-none-match', filled(HEADERS, ' W/"",')]])), 'read'],
  ['an ETag of quotes', () => conditionOf(new Map([['if-match', `${filled(HEADERS, '" ')}a`]])), 'read'],
  ['metadata', () => headersToStore(new Map([['x-amz-meta-a', filled(HEADERS, 'a')]])), /too large/],
  [
    'an Authorization header',
    () => signatureOf(request('/', 'authorization', `AWS4-HMAC-SHA256 ${filled(HEADERS, ' ,=')}`), 0),
    /x-amz-content-sha256 is missing/,
  ],
])('%s costs no more than its size', checkCost)

test('a line end in XML is read as LF, unless it is a character reference', () => {
  expect(inRoot('a\r\nb\rc\r\r\n<![CDATA[d\r\n]]>&#13;&#10;').text).toBe('a\nb\nc\n\nd\n\r\n')
})
