import { applyRules, parseRedirects, REDIRECTS_BYTES_MAX, unicodeFormsOf } from '@cluster/exporter/site'
import { type CostCase, checkCost, distinct, filled, nested, unsortedMarks } from '@cluster/testkit'
import { CID } from 'multiformats/cid'
import { expect, test } from 'vitest'
import { withDefaultCharset } from '../src/charset.ts'
import { acceptsCoding } from '../src/compression.ts'
import { hasContentHash } from '../src/hashed-names.ts'
import { HEADERS_BYTES_MAX, headersFor, parseHeaders } from '../src/headers/rules.ts'
import { SNIFF_BYTES, sniffType } from '../src/media-type.ts'
import { isOnlyIfCached, parseRequest } from '../src/request.ts'

const RULES = REDIRECTS_BYTES_MAX.site - 100
/** Far above the default of `max_header_bytes`, which has no maximum. */
const HEADERS = 256 << 10

const visit = { scheme: 'http', host: 'a', port: '', hasFinalSlash: false, search: '', headers: {} } as const
const redirect = (file: string, name = 'a', search = '') =>
  applyRules(parseRedirects(file).rules ?? expect.fail('the file is refused'), [name], { ...visit, search })
const headers = (file: string) => headersFor(parseHeaders(Buffer.from(file)).rules, 'a', ['a'])

function charsetOf(html: string) {
  const bytes = Buffer.from(html)
  const file = { name: '', type: '', etag: '', bytes, size: bytes.length, read: () => ReadableStream.from([bytes]) }
  return withDefaultCharset('text/html', CID.parse('bafkqaaa'), file)
}

test.each<CostCase>([
  ['_redirects with many placeholders', () => redirect(`/${distinct(RULES, (id) => `:a${id}`, '.')} /b`), 'read'],
  [
    '_redirects with many hyphens',
    () => redirect(`/:a${filled(RULES / 2, '-a')} /:a${filled(RULES / 2, '-')}`),
    'read',
  ],
  ['_redirects with many words', () => redirect(`/a ${filled(RULES, 'a=b ')}/b`), 'read'],
  ['_redirects with combining marks', () => redirect(`/${unsortedMarks(RULES / 2)} /b`), 'read'],
  ['_redirects with too many rules', () => redirect(filled(RULES, '/ /\n')), /the file is refused/],
  [
    '_redirects that search a long name',
    () => redirect(`/:a${'.'.repeat(30)}~:b /:a:b\n`.repeat(5_000), filled(HEADERS / 4, '.')),
    'read',
  ],
  [
    '_redirects that lead a long URL to itself',
    () => redirect('/* /:splat\n'.repeat(5_000), 'a', `?${distinct(16 << 10, (id) => id, '&')}`),
    /more than 100 rules that lead this URL to itself/,
  ],
  ['_headers with many headers', () => headers(filled(HEADERS_BYTES_MAX, `/*\n${'! a\n'.repeat(1_600)}`)), 'read'],
  ['_headers with quotes and comments', () => headers(`/*\n a: ${filled(HEADERS_BYTES_MAX - 9, '" #')}\n`), 'read'],
  ['_headers with a long name', () => headers(`/*\n ${filled(HEADERS_BYTES_MAX - 9, 'sendfil')}: a\n`), 'read'],
  ['a name with combining marks', () => unicodeFormsOf(unsortedMarks(HEADERS)), 'read'],
  ['a name that resembles a hash', () => hasContentHash([filled(HEADERS, '.md.0a-')]), 'read'],
  ['a path with dot segments', () => parseRequest(`/${filled(HEADERS, 'a/../')}`, {}, false), 'read'],
  ['a path with many names', () => parseRequest(filled(HEADERS, '/a'), {}, false), /at most 256/],
  ['a host', () => parseRequest('/', { host: filled(HEADERS, 'a.') }, false), /invalid host/],
  ['Accept-Encoding', () => acceptsCoding('gzip', filled(HEADERS, ' ;q=,')), 'read'],
  ['Cache-Control', () => isOnlyIfCached({ 'cache-control': filled(HEADERS, ',    ') }), 'read'],
  ['a file of nested JSON', () => sniffType(Buffer.from(nested(SNIFF_BYTES, '[', ']')), SNIFF_BYTES), 'read'],
  ['a page with many charsets', () => charsetOf(`<meta content="${filled(HEADERS, 'charset ')}`), 'read'],
])('%s costs no more than its size', checkCost)

test('a name with several placeholders matches up to the length of a file name, and one placeholder any length', () => {
  const rules = '/:a.:b /two/:a/:b\n/:a /one'
  const targets = [255, 256].map((length) => redirect(rules, 'a.'.padEnd(length, 'b'))?.to)
  expect(targets).toEqual([`/two/a/${'b'.repeat(253)}`, '/one'])
})
