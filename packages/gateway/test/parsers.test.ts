import { validateHeaderValue } from 'node:http'
import { brotliCompressSync } from 'node:zlib'
import {
  applyRules,
  capturesOf,
  encodePath,
  locationOf,
  namesOf,
  parseRedirects,
  patternOf,
} from '@cluster/exporter/site'
import { isClusterError } from '@cluster/interface'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { isEncoded } from '../src/codings.ts'
import { sniffType } from '../src/media-type.ts'
import { parseRequest } from '../src/request.ts'
import { gatewayInfoOf, gatewaySection } from '../src/section.ts'

const textOf = (...pieces: string[]) => fc.string({ unit: fc.constantFrom(...pieces), maxLength: 12 })
const name = fc
  .oneof(fc.string({ unit: 'binary', minLength: 1 }), textOf('\\', '%', '?', '#', ':', '@', '.', 'a.example', '\n'))
  .filter((text) => !text.includes('/') && !['', '.', '..'].includes(text))

describe('a request', () => {
  it('has the names that were encoded in its path', async () => {
    await fc.assert(fc.property(fc.array(name), (names) => void expect(namesOf(encodePath(names))).toEqual(names)))
  })

  it('is refused, or has a plain host and plain names', async () => {
    const target = textOf('/', '.', '%2e', '%2F', '%', '%ff', 'a', '?', '#', 'http://', '\\')
    const host = textOf('a', 'B', '.', ':', '80', '/', '@', '[', ']', '-', ',')
    await fc.assert(
      fc.property(target, fc.oneof(host, fc.domain()), fc.string(), (target, host, accept) => {
        try {
          const request = parseRequest(target, { host, accept }, false)
          expect(request.host).toMatch(/^([a-z\d_.-]*|\[.*\])$/)
          for (const one of request.names) expect(one).not.toMatch(/^\.{0,2}$|\//)
        } catch (err) {
          if (!isClusterError(err, 'BAD_REQUEST')) throw err
        }
      }),
      { numRuns: 1000 },
    )
  })

  it('may have a whole URL as its target', () => {
    expect(parseRequest('http://A.example:81/b?c', { host: 'other' }, false)).toMatchObject({
      host: 'a.example',
      port: ':81',
      names: ['b'],
      search: '?c',
    })
  })
})

it('a pattern matches and captures what its regular expression would', async () => {
  const text = fc.string({ unit: fc.constantFrom('a', '-'), maxLength: 2 })
  const part = fc.array(text, { minLength: 1, maxLength: 4 }).map((texts) => texts.join(':P') || 'a')
  const splat = fc.tuple(text, text).map((texts) => texts.join('*'))
  const names = fc.array(fc.string({ unit: fc.constantFrom('a', '-'), minLength: 1, maxLength: 6 }), {
    minLength: 2,
    maxLength: 3,
  })
  const parts = fc.oneof(fc.tuple(part, part), fc.tuple(splat, part), fc.tuple(part, splat))
  await fc.assert(
    fc.property(parts, names, (parts, names) => {
      const written = parts.join('/')
      const pattern = patternOf(written, '/', /:(P)/g)
      if (typeof pattern === 'string') return expect.unreachable(pattern)
      const expression = new RegExp(`^${written.replace('*', '(.*)').replaceAll(':P', '([^/]+)')}$`)
      const values = capturesOf(pattern, names)?.map(([, value]) => value())
      expect(values?.sort()).toEqual(expression.exec(names.join('/'))?.slice(1).sort())
    }),
    { numRuns: 3_000 },
  )
})

describe('_redirects', () => {
  const apply = (text: string, names: readonly string[]) => {
    const parsed = parseRedirects(text)
    return parsed.warnings?.[0] ?? applyRules(parsed.rules ?? [], names)?.to
  }

  it.each([
    ['\ufeff# note\r\n\r\n\t/a\t/b  302 \r\n', '/a', '/b'],
    ['/a/ /b', '/a', '/b'],
    ['/a /b', '/a/c', undefined],
    ['/:y/:m /:m/:y-:m/:other', '/1/2', '/2/1-2/:other'],
    ['/:post-id /p/:post-id.html', '/1', '/p/1.html'],
    ['/blog/:slug.html /posts/:slug', '/blog/a.b.html', '/posts/a.b'],
    ['/blog/:slug.html /posts/:slug', '/blog/hello', undefined],
    ['/post-:slug /posts/:slug', '/post-hello', '/posts/hello'],
    ['/post-:slug /posts', '/post-hello', '/posts'],
    ['/post-:slug /posts/:slug', '/post-', undefined],
    ['/:file.:type /:type/:file', '/a.b.c', '/c/a.b'],
    ['/:slug-old /:slug-new', '/a-old', '/a-new'],
    ['/:slug-old /:slug', '/a', undefined],
    ['/v:number /docs/:number', '/v2', '/docs/2'],
    ['/Help:Cats /cats\n/Help:Dogs /dogs', '/Help:Dogs', '/dogs'],
    ['/%3Aa /b', '/c', undefined],
    ['/*/:page.php /:page/:splat', '/a/b/c.php', '/c/a/b'],
    ['/é-:a /:a', '/e\u0301-b', '/b'],
    ['/:path* /b', '/', expect.stringContaining('an asterisk and a placeholder in the same name')],
    ['/a/* /b/:splat', '/a', '/b/'],
    ['/v* https://a.example:81/:splat', '/v1/x', 'https://a.example:81/1/x'],
    ['/:q /find?q=:q', '/a&b', '/find?q=a%26b'],
    ['/é /ü%20', '/%C3%A9', '/%C3%BC%20'],
    ['/:a/:a /b', '/', 'line 1: "from" has the same placeholder twice'],
    ['\n/*/* /b', '/', expect.stringContaining('line 2: "from" may have only one asterisk')],
    ['/*/index.php /:splat', '/a/b/index.php', '/a/b'],
    ['/ab*ba /:splat', '/aba', undefined],
    ['# note\r/a /b#c 301 # moved\r', '/a', '/b#c'],
    ['/a\u00a0/b\u00a0302', '/a', '/b'],
    ['* index.html 200', '/a', '/index.html'],
    ['/a/* 200!', '/a/b', '/a/b'],
    ['/e\u0301/* /:splat', '/é/e\u0301', '/e%CC%81'],
    ['/a https://a.example 200', '/', expect.stringContaining('"to" must start with a slash')],
    ['/a javascript:x', '/', expect.stringContaining('"to" must start with a slash')],
  ])('%j sends %s to %s', (text, path, expected) => {
    expect(apply(text, namesOf(path))).toEqual(expected)
  })

  it('gives a valid header for any file and path', async () => {
    const field = textOf('/', ':a', ':splat', '*', 'é', '%', '\ud800', '\0', '?', '#', '\r')
    await fc.assert(
      fc.property(fc.constantFrom('/*', '/:a/*'), field, fc.array(name, { minLength: 1 }), (from, to, names) => {
        const parsed = parseRedirects(`${from} /${to}`)
        if (parsed.problem === undefined)
          validateHeaderValue('location', locationOf(applyRules(parsed.rules ?? [], names) ?? { to: '\n' }, '?a'))
        parseRedirects(`${to} ${from}`)
      }),
    )
  })

  it('never lets a visitor choose the host', async () => {
    await fc.assert(
      fc.property(fc.array(name, { minLength: 1 }), fc.constantFrom('/:splat', '/:splat/:a', '/:a'), (names, to) => {
        expect(new URL(apply(`/:a/* ${to}`, names) ?? '', 'http://site.example').host).toBe('site.example')
      }),
    )
  })

  it('reads the same rules in any encoding and with any line ends', async () => {
    const word = fc.constantFrom('/é', '/*', '301!', '# a', 'a=:b', 'https://a.example/', 'Language=de', '')
    const line = fc.array(word, { maxLength: 4 }).map((words) => words.join(' '))
    await fc.assert(
      fc.property(fc.array(line), fc.constantFrom('\r', '\r\n'), (lines, end) => {
        const text = `\ufeff${lines.join(end)}`
        for (const bytes of [Buffer.from(text), Buffer.from(text, 'utf16le'), Buffer.from(text, 'utf16le').swap16()])
          expect(parseRedirects(bytes)).toEqual(parseRedirects(lines.join('\n')))
      }),
    )
  })

  it('never lets the query choose the host, or leave the directory of the destination', async () => {
    const { rules = [] } = parseRedirects('/ a=:a /:a\n/ b=:b /open/:b 200')
    await fc.assert(
      fc.property(textOf('/', '..', '\\', '%2e', '%2F', '%5C', 'a.example', '%09', '%ff'), (value) => {
        const to = (name: string) => applyRules(rules, [], parseRequest(`/?${name}=${value}`, { host: 'h' }, false))?.to
        expect(new URL(to('a') ?? '', 'http://site.example').host).toBe('site.example')
        expect(namesOf(to('b') ?? '/open')[0]).toBe('open')
      }),
    )
  })

  it('never lets a part of a name leave the directory of the destination', async () => {
    const { rules = [] } = parseRedirects('/a-:x-:y /open/:x:y 200\n/a-:x /open/:x 200\n/b* /open/:splat 200')
    await fc.assert(
      fc.property(fc.constantFrom('/a-', '/b'), textOf('.', '..', '-', '/c'), (start, rest) => {
        expect(namesOf(applyRules(rules, namesOf(start + rest))?.to ?? '/open')[0]).toBe('open')
      }),
      { examples: ['..', '.-.'].map((rest) => ['/a-', rest] as ['/a-', string]) },
    )
  })

  it.each([
    ['/pub/%2e:a/x', '..html'],
    ['/pub/:a%2E/x', '..html'],
    ['/pub%2F:a/x', '...html'],
    ['/pub/:a%2fx', '...html'],
  ])('does not let a name complete an encoded dot segment in %s', (to, name) => {
    const { rules = [] } = parseRedirects(`/p/:a.html ${to} 200`)
    expect(applyRules(rules, ['p', name])).toBeUndefined()
    expect(namesOf(applyRules(rules, ['p', 'b.html'])?.to ?? '')).toEqual(['pub', expect.stringContaining('b'), 'x'])
  })

  it('bounds the destination', () => {
    expect(() => apply(`/* /${':splat'.repeat(32)}`, ['a'.repeat(300)])).toThrow('more than 8192 characters')
  })
})

it('gives any bytes a media type', async () => {
  await fc.assert(
    fc.property(fc.uint8Array(), async (head) => void expect(await sniffType(head, head.length)).toMatch(/^\w+\/\w/)),
  )
})

it('tells Brotli, which has no signature, from the text that it holds', async () => {
  await fc.assert(
    fc.property(fc.string({ minLength: 1, maxLength: 200 }), (text) => {
      expect([isEncoded('br', brotliCompressSync(text)), isEncoded('br', Buffer.from(text))]).toEqual([true, false])
    }),
  )
})

describe('the section', () => {
  it.each([
    [{}, ['/unix/a', '/ip4/0.0.0.0/tcp/81'], 'http://localhost:81', true],
    [{ ssl_cert_file: 'a' }, ['/ip6/fd00::1/tcp/81'], 'https://[fd00::1]:81', false],
    [{ public_url: 'https://Example.net/' }, [], 'https://example.net', false],
    [{ public_url: 'https://example.net', domains: ['Example.NET'] }, [], 'https://example.net', true],
    [{}, ['/unix/a'], undefined, false],
  ])('%j with the listeners %j has the URL %s', (config, addresses, url, hasSubdomains) => {
    expect(gatewayInfoOf(gatewaySection.parse(config), addresses)).toMatchObject({ url, hasSubdomains })
  })

  it.each([
    ...['example.net', 'https://example.net/a', 'ftp://example.net'].map((public_url) => ({ public_url })),
    ...['*.example.net', 'example.net:80', 'example.net/a', '127.0.0.1', ''].map((domain) => ({ domains: [domain] })),
  ])('refuses %j', (config) => {
    expect(gatewaySection.safeParse(config).success).toBe(false)
  })
})
