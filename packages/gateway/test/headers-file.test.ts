import { validateHeaderName, validateHeaderValue } from 'node:http'
import { namesOf } from '@cluster/exporter/site'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { checkHeaders } from '../src/check-headers.ts'
import { headersFor, parseHeaders } from '../src/headers/rules.ts'

function applied(file: string | Uint8Array, path = '/') {
  const headers = headersFor(parseHeaders(Buffer.from(file)).rules, 'blog.example.net', namesOf(path))
  return headers && Object.fromEntries(headers)
}
const problems = (file: string) => checkHeaders(Buffer.from(file))

it.each([
  ['/*', '/', '|:id'],
  ['/a/*', '/a/b/c', 'b/c|:id'],
  ['/a/*', '/ab', undefined],
  ['/*.js', '/a/b.js', 'a/b|:id'],
  ['/*.js', '/a.json', undefined],
  ['/ab*ba', '/aba', undefined],
  ['/*/:id.html', '/a/b/c.html', 'a/b|c'],
  ['/:name-:id.js', '/a-b-c.js', ':splat|c'],
  ['https://:id-og.example.net/', '/', undefined],
  ['/:id', '/a/b', undefined],
  ['/:id', '/', undefined],
  ['/caf%C3%A9/:id/', '/café/%0D%0A;', ':splat|%0D%0A%3B'],
  ['https://:id.Example.net/*', '/a', 'a|blog'],
  ['https://example.net/*', '/a', undefined],
  ['/a/* # note', '/a/b', 'b|:id'],
  ['*.js', '/a/b.js', 'a/b|:id'],
  ['/e\u0301/*', '/é/a', 'a|:id'],
  ['/é/*', '/e\u0301/a', 'a|:id'],
])('matches %s against %s', (pattern, path, value) => {
  expect(applied(`${pattern}\n  X: :splat|:id`, path)).toEqual(value === undefined ? {} : { x: [value] })
})

it('combines the rules that match, in any encoding and with any line ends', () => {
  const file = '/*\n  A: 1\n  # note\n\n  B: 1\n  C: 1\n/\na: 2\n\t! B\nC: 1'
  const utf16 = Buffer.from(`\ufeff${file}`, 'utf16le')
  for (const form of [`\ufeff${file}`, file.replaceAll('\n', '\r\n'), file.replaceAll('\n', '\r'), utf16])
    expect(applied(form)).toEqual({ a: ['1', '2'], b: [], c: ['1'] })
})

it.each([
  'Content-Length: 1',
  '! content-length',
  'Transfer_Encoding: chunked',
  'Content-Encoding: gzip, br',
  'Clear-Site-Data: "cookies"',
  'Alt-Svc: clear',
  'NEL: {}',
  'Ipfs-Uri: ipfs://other',
  'X-Accel-Redirect: /private',
  'X-Sendfile: /private',
  'Basic-Auth: user:password',
  '! Vary',
  'X: café',
  'X-Frame-Options DENY',
])('ignores and names %s, and keeps the other lines', (line) => {
  const file = `/*\n  ${line}\n  A: 1`
  expect([applied(file), problems(file)]).toEqual([{ a: ['1'] }, [expect.stringMatching(/^line 2: /)]])
})

it('lets a later rule override a header that has one value, and joins the lines of one rule', () => {
  const all = '/*\n Cache-Control: public\n Cache-Control: max-age=9\n X-Frame-Options: DENY\n Link: </a>'
  const file = `${all}\n/b\n Cache-Control: no-cache\n Cache-Control: private\n X-Frame-Options: SAMEORIGIN\n Link: </b>`
  expect(applied(file)).toMatchObject({ 'cache-control': ['public', 'max-age=9'] })
  expect(applied(file, '/b')).toEqual({
    'cache-control': ['no-cache', 'private'],
    'x-frame-options': ['SAMEORIGIN'],
    link: ['</a>', '</b>'],
  })
})

it.each([
  ['max-age=9 # a "short" time', 'max-age=9'],
  ['"a # b" </c#d> #fff', '"a # b" </c#d> #fff'],
])('reads the value %s as %s', (written, value) => {
  expect(applied(`/*\n X: ${written}`)).toEqual({ x: [value] })
})

it('confines cookies and HSTS to the host', () => {
  const file =
    '/*\n Set-Cookie: domain=1; DOMAIN =example.net; :splat=example.net\n Strict-Transport-Security: max-age=9; includeSubDomains; preload'
  expect(applied(file, '/Domain')).toEqual({
    'set-cookie': ['domain=1; :splat=example.net'],
    'strict-transport-security': ['max-age=9'],
  })
  expect(problems(file)).toHaveLength(2)
})

it.each(['assets/*', '/*/*', '/a?b', 'https://a:1/'])('applies the headers below %s to no other path', (path) => {
  const file = `/*\n  A: 1\n${path}\n  B: 1`
  expect([applied(file), problems(file).length]).toEqual([{ a: ['1'] }, 2])
})

it('bounds the file, its rules and their result', () => {
  const large = `/*\n A: 1\n B: ${'b'.repeat(70_000)}`
  expect([applied(large), problems(large)]).toEqual([{ a: ['1'] }, [expect.stringMatching(/^line 3 and all after/)]])
  expect(problems('/\n'.repeat(1001))).toEqual(['line 1001: the file has more than 1000 paths'])
  expect(applied('/*\n A: :splat :splat', `/${'a'.repeat(5000)}`)).toBeUndefined()
  expect(applied(`/*\n A: ${':splat'.repeat(33)}`)).toBeUndefined()
})

it('yields only valid headers for any file and path', async () => {
  const text = fc.string({ unit: 'binary', maxLength: 3 })
  const word = fc.constantFrom('\n/', '\nhttps://', '*', ':splat', '\n X: ', '\n! X', '%', '%F0%9F', '\r', '\0', ';')
  await fc.assert(
    fc.property(fc.array(fc.oneof(word, word, text)), fc.array(text), (words, names) => {
      const { rules } = parseHeaders(Buffer.from(`/*\n A: :splat\n B: ${words.join('')}`))
      const headers = headersFor(rules, 'a.example', names)
      expect(headers?.has('a')).toBe(true)
      for (const [name, values] of headers ?? []) {
        validateHeaderName(name)
        validateHeaderValue(name, values.join())
      }
    }),
  )
})
