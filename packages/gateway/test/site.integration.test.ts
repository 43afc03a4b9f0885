import { applyRules, parseRedirects } from '@cluster/exporter/site'
import * as fc from 'fast-check'
import type { CID } from 'multiformats/cid'
import { describe, expect, it } from 'vitest'
import { checkRedirects } from '../src/check-redirects.ts'
import { startGateway } from './support.ts'

const host = 'site.example'
const SPA = { 'index.html': 'home', _redirects: '/* /index.html 200' }

interface Tree {
  readonly [name: string]: string | Tree
}

/** Serves a site with these versions, the newest first. */
async function start(versions: readonly Tree[], { hasListings = false } = {}) {
  const { source, get } = await startGateway()
  const store = (tree: string | Tree): CID =>
    typeof tree === 'string'
      ? source.leaf(tree)
      : source.directory(Object.fromEntries(Object.entries(tree).map(([name, entry]) => [name, store(entry)])))
  const roots = versions.map(store).map(String)
  source.resolveSite = async (_, options) => {
    options?.onDetails?.({ account: 'admin', name: 'site', hasListings, earlierVersions: () => roots.slice(1) })
    return roots[0]
  }
  const visit = (path: string, headers = {}) => get(path, { host, ...headers })
  /** The status, and the location or the body. */
  const seen = async (path: string, sent = {}) => {
    const { status, headers, text } = await visit(path, sent)
    return `${status} ${headers.location ?? text.replace(/^\/ipns.* does not exist.*/s, 'plain')}`
  }
  return { source, roots, visit, seen }
}

const DOCS = {
  'index.html': 'home',
  '404.html': 'sorry',
  'guide.html': 'guide',
  guide: { 'start.html': 'start', 'v1.2.html': 'release' },
  'both.html': 'page',
  both: { 'index.html': 'index' },
  folder: { 'index.html': 'folder' },
  drafts: { 'a.txt': 'draft' },
  exact: 'exact',
  'exact.html': 'other',
  _redirects: '/guide/start /wrong\n/old /guide 302\n/alias /guide/start 200\n/broken /nothing 200\n/left /nothing 410',
}

it.each([
  ['/guide/start', '200 start'],
  ['/guide/start.html', '200 start'],
  ['/guide/v1.2', '200 release'],
  ['/guide', '200 guide'],
  ['/guide/?a', '301 /guide?a'],
  ['/both', '200 page'],
  ['/both/', '200 index'],
  ['/folder?a', '301 /folder/?a'],
  ['/exact', '200 exact'],
  ['/exact/below', '404 sorry'],
  ['/old?format=car', '302 /guide?format=car'],
  ['/alias', '200 start'],
  ['/broken', '404 sorry'],
  ['/left', '410 sorry'],
  ['/drafts', '404 sorry'],
  ['/drafts/', '404 sorry'],
  ['/_redirects', '404 sorry'],
  ['/missing.js', '404 plain'],
  ['/?format=tar', '200 home'],
  ['/?format=dag-json&%', '200 home'],
  ['/drafts/?format=raw', '404 sorry'],
])('a site answers %s with %s', async (path, expected) => {
  expect(await (await start([DOCS])).seen(path)).toBe(expected)
})

describe('a missing page', () => {
  const LANGUAGES = {
    'index.html': 'home',
    fr: { '404.html': 'perdu', blog: { 'a.html': 'a' }, été: { '404.html': 'fini' } },
    drafts: { '404.html': 'draft' },
    _redirects: '/drafts/:page 404!\n/fr/old /nothing 410',
  }

  it.each([
    ['/fr/nulle/part', '404 perdu'],
    ['/fr/', '404 perdu'],
    ['/fr/blog/a.html/b', '404 perdu'],
    ['/fr/e%CC%81te%CC%81/a', '404 fini'],
    ['/fr/old', '410 perdu'],
    ['/fr/a.js', '404 plain'],
  ])('at %s gets the nearest 404.html: %s', async (path, expected) => {
    for (const tree of [LANGUAGES, { ...LANGUAGES, '404.html': 'sorry' }])
      expect(await (await start([tree])).seen(path)).toBe(expected)
  })

  it.each(['/de/a', '/drafts/a'])('at %s gets no page of another or a hidden directory', async (path) => {
    expect(await (await start([LANGUAGES])).seen(path)).toBe('404 plain')
    expect(await (await start([{ ...LANGUAGES, '404.html': 'sorry' }])).seen(path)).toBe('404 sorry')
  })
})

it('the host of a CID has neither clean URLs nor 404.html', async () => {
  const { roots, seen } = await start([DOCS])
  expect(await seen('/guide/v1.2', { host: `${roots[0]}.ipfs.localhost` })).toMatch(/^404 .* does not exist/)
})

it.each([false, true])('the query belongs to the page, with listings: %s', async (hasListings) => {
  const { visit, seen } = await start([SPA], { hasListings })
  expect((await visit('/?download=true&filename=a')).headers).not.toHaveProperty('content-disposition')
  expect(await seen('/report?format=raw')).toBe('200 home')
})

it('a site without listings gives away neither an archive nor the CID of a directory', async () => {
  const { roots, visit } = await start([DOCS])
  const { text, headers } = await visit('/', { accept: 'application/vnd.ipld.car' })
  expect(text).toBe('home')
  expect(JSON.stringify(headers)).not.toContain(roots[0])
})

it.each([
  ['asks for them', DOCS, true],
  ['has no index page', { drafts: DOCS.drafts }, false],
])('a site has listings and archives if it %s', async (_, tree, hasListings) => {
  const { visit, seen } = await start([tree], { hasListings })
  expect(await seen('/drafts/')).toMatch(/^200 .*a\.txt/s)
  expect((await visit('/?format=tar')).headers['content-type']).toBe('application/x-tar')
  expect((await visit('/drafts/a.txt?download=true')).headers['content-disposition']).toMatch(/^attachment/)
})

describe('after a redeploy', () => {
  it('an open page finds its assets in the newest version that has them, before a catch-all rule', async () => {
    const { source, roots, visit, seen } = await start([
      SPA,
      { 'a.3f9a1c2b.js': 'two' },
      { 'a.3f9a1c2b.js': 'one', b: { 'c.3f9a1c2b.css': 'c' } },
    ])
    expect([await seen('/a.3f9a1c2b.js'), await seen('/b/c.3f9a1c2b.css')]).toEqual(['200 two', '200 c'])
    expect(JSON.stringify((await visit('/a.3f9a1c2b.js')).headers)).not.toContain(roots[1])
    source.blocks.delete(roots[1] ?? '')
    expect(await seen('/a.3f9a1c2b.js')).toBe('200 one')
  })

  const removed = async (path: string, rules = {}) => {
    const tree = path.split('/').reduceRight<string | Tree>((entry, name) => ({ [name]: entry }), 'old') as Tree
    return (await start([{ 'index.html': '' }, { ...tree, ...rules }])).seen(`/${path}`)
  }

  it.each([
    'assets/index-BxK3fA9z.js',
    'assets/index-DiwrgTda.js',
    'assets/vendor-C_-x9kQe.css',
    'assets/index.4e2a91bc.js',
    'static/js/main.3f9a1c2b.chunk.js',
    '8e0d62a9c1f4b7d35a20.woff2',
    '_next/static/chunks/main-app-0a1b2c3d4e5f6071.js',
    '_next/static/k2Yx8-QwErTy1uIoP0aSd/_buildManifest.js',
    `css/main.min.${'5d41402abc4b2a76'.repeat(4)}.css`,
    '_astro/hoisted.DkfoPqrs.js',
    '_app/immutable/chunks/DkfoPqrs.js',
    'chunk-QWERTYUI.js',
    'assets/guide_start.md.zt17qhgv.js',
    'assets/index.md.COl-sAky.lean.js',
    'app-5FQGJX7Z.js',
  ])('%s has a content hash, and stays', async (path) => {
    expect(await removed(path)).toBe('200 old')
  })

  it.each([
    ...['config.js', 'passwords.js', 'assets/config.js', 'assets/app-settings.js', 'assets/app-Settings.js'],
    ...['config-20260105.js', 'config-20260105a.js', 'keys-internal.js', 'keys-INTERNAL.js', 'keys-PROD2026.js'],
    ...['userData.js', 'app.apiKeys2.js', 'env-prod-eu1.js', 'jquery-3.7.1.min.js', 'Roboto-SemiBold.woff2'],
    ...['config-v2Backup.js', 'assets/user-myConfig.js'],
    ...['report-2026.pdf', 'invoice-20260105.pdf', 'IMG_12345678.jpg', 'scan-3f9a1c2b.pdf', 'a.3f9a1c2b.js.map'],
    ...['a.html', 'a.json', 'a', '3f9a1c2b/config.js'],
  ])('%s is gone', async (path) => {
    expect(await removed(path)).toBe('404 plain')
  })

  it('a script that a forced rule has hidden does not appear when both are removed', async () => {
    expect(await removed('admin/a.3f9a1c2b.js', { _redirects: '/admin/* /login 302!' })).toBe('404 plain')
  })

  it('a missing script is no page, unless a visitor navigates to it', async () => {
    const { seen } = await start([SPA, { 'sw.3f9a1c2b.js': 'worker', 'node.js': { 'index.html': 'old' } }])
    expect(await seen('/node.js')).toBe('404 plain')
    expect(await seen('/node.js', { accept: 'text/html,*/*' })).toBe('200 home')
    expect(await seen('/sw.3f9a1c2b.js', { 'service-worker': 'script' })).toBe('404 plain')
  })

  it('a rule can move or withdraw a script', async () => {
    const _redirects = '/a.3f9a1c2b.js /new.js 302\n/b.3f9a1c2b.js / 410\n/v/* /:splat 200'
    const { seen } = await start([
      { ...SPA, _redirects },
      { 'a.3f9a1c2b.js': 'a', 'b.3f9a1c2b.js': 'b', 'c.3f9a1c2b.js': 'c' },
    ])
    expect([await seen('/a.3f9a1c2b.js'), await seen('/b.3f9a1c2b.js'), await seen('/v/c.3f9a1c2b.js')]).toEqual([
      '302 /new.js',
      '410 plain',
      '200 c',
    ])
  })
})

it.each([
  ['/guide/start.html', 'start', ['/guide/start', '/guide/start/', '/alias']],
  ['/guide/start', 'start', ['/guide/start.html', '/alias']],
  ['/folder', 'folder', ['/folder/', '/folder/index', '/folder/index.html']],
  ['/404.html', 'sorry', ['/404', '/missing']],
  ['/old.3f9a1c2b.js', 'script', ['/old.3f9a1c2b.js']],
])('a takedown of %s, or of its CID, covers every URL of the file', async (path, text, urls) => {
  const { source, visit } = await start([DOCS, { 'old.3f9a1c2b.js': 'script' }])
  for (const rule of [`/ipns/${host}${path}`, `/ipfs/${source.leaf(text)}`]) {
    source.rules.clear()
    source.rules.add(rule)
    for (const url of urls) expect((await visit(url)).status, `${rule} ${url}`).toBe(410)
    expect((await visit('/')).status).toBe(200)
  }
})

describe('the rules of Netlify and Cloudflare Pages', () => {
  const FILES = { 'index.html': 'home', 'a.html': 'a', dir: { 'index.html': 'dir' }, '404.html': 'sorry' }
  const HTTP = { 'x-forwarded-proto': 'http' }
  const HTTPS = { 'x-forwarded-proto': 'https' }
  const UPGRADE = `http://${host}/* https://${host}/:splat 301!`

  it.each<[string, string, string, Record<string, string>?]>([
    ['/a /b 301', '/a', '200 a'],
    ['/a /b 301!', '/a?c', '301 /b?c'],
    ['/a /dir 200! # note', '/a', '200 dir'],
    ['/a /a 200\n/* /b 302!', '/a', '200 a'],
    ['/a /nothing 200!', '/a', '404 sorry'],
    ['/* /a 503!', '/', '503 a'],
    ['/a 410!', '/a.html', '410 sorry'],
    ['/a.html /404.html 404!', '/a', '404 sorry'],
    ['/dir/index.html /404.html 404!', '/dir/', '404 sorry'],
    ['/dir /404.html 404!', '/dir/index', '404 sorry'],
    ['/a.html /b 302!', '/a', '302 /b'],
    ['/dir/ /b 302!', '/dir/index.html', '302 /b'],
    ['/a.html /a 301!', '/a', '200 a'],
    ['/index.html / 301!\n/* /index.html 200', '/', '200 home'],
    ['/index.html / 301!\n/* /index.html 200', '/route', '200 home'],
    ['/:lang /:lang/home 302!', '/', '200 home'],
    ['/blog/:slug.html /posts/:slug 301', '/blog/hello.html', '301 /posts/hello'],
    ['/:page.html /login 302!', '/a', '302 /login'],
    ['/:page.html /:page 301!', '/a', '200 a'],
    ['/dir/* 404!\n/en/* /:splat 200', '/en/dir/index.html', '404 sorry'],
    ['/dir/* 404!\n/en/* /:splat 200', '/en/a', '200 a'],
    ['/en/* /:splat 200\n/a.html 410!', '/en/a', '410 sorry'],
    ['/dir/* /login 302!\n/en/* /:splat 200!', '/en/dir/', '302 /login'],
    ['/dir/* /a 200!\n/en/* /:splat 404', '/en/dir/', '200 a'],
    ['/dir/* 404!\n/get f=:f /:f 200', '/get?f=dir', '404 sorry'],
    ['/dir/* 404!\n/b /dir/index.html 200', '/b', '404 sorry'],
    ['/b /a.html 200\n/* 404!', '/b', '200 a'],
    ['/404.html 404!\n/* /404.html 404', '/b', '404 sorry'],
    ['/ /en/ 302!\n/en/* /:splat 200', '/en/', '200 home'],
    ['/* /dir/:splat 200!', '/', '200 dir'],
    ['https://Site.example/* https://www.site.example/:splat 301!', '/a', '301 https://www.site.example/a', HTTPS],
    [`https://${host}/* https://www.site.example/:splat 301!`, '/a', '301 https://www.site.example/a'],
    ['https://other.example/* /b 301!', '/a', '200 a'],
    [UPGRADE, '/a', `301 https://${host}/a`, HTTP],
    [UPGRADE, '/a', '200 a', HTTPS],
    [UPGRADE, '/a', '200 a'],
    [`/* https://${host}/:splat 301!`, '/a?b', '200 a', HTTPS],
    ['/dir/ /dir 301!', '/dir/', '200 dir'],
    ['/b /b/ 301\n/* /a 200', '/b', '301 /b/'],
    ['/b /b/ 301\n/* /a 200', '/b/', '200 a'],
    ['/shop id=:id /item/:id 302', '/shop?id=a+b', '302 /item/a%20b'],
    ['/shop id=:id /item/:id 302', '/shop?id=1&c', '404 sorry'],
    ['/shop?id=1 /one\n/shop /all', '/shop?id=2', '301 /all?id=2'],
    ['/shop?id=1 /one\n/shop /all', '/shop?id=1', '301 /one'],
    ['/ /de 302! Language=fr,de', '/', '302 /de', { 'accept-language': 'de-CH,en;q=0.8' }],
    ['/ /de 302! Language=de', '/', '200 home', { 'accept-language': 'en,de' }],
    ['/ /de 302! Language=de', '/', '200 home', { 'accept-language': 'de', cookie: 'nf_lang=en' }],
    ['/ /a 200! Cookie=beta', '/', '200 a', { cookie: 'a=1; Beta=1' }],
    ['/b /nz 302 Country=nz\n/b /all 302', '/b', '302 /all'],
    ['/b /nz 302 Country=NZ', '/b', '302 /nz', { cookie: 'nf_country=nz' }],
  ])('%j answers %s with %s', async (_redirects, path, expected, headers = {}) => {
    expect(await (await start([{ ...FILES, _redirects }])).seen(path, headers)).toBe(expected)
  })

  it('may be larger on a site than on the host of a CID', async () => {
    const { roots, seen } = await start([{ _redirects: `${'# padding\n'.repeat(10_000)}/b /c` }])
    expect(await seen('/b')).toBe('301 /c')
    expect(await seen('/b', { host: `${roots[0]}.ipfs.localhost` })).toMatch(/^500 .* cannot exceed 65536 bytes/)
  })

  it('tell caches which paths depend on a condition', async () => {
    const { visit } = await start([{ ...FILES, 'index.html': 'x'.repeat(2000), _redirects: '/ /de 302! Language=de' }])
    expect((await visit('/')).headers.vary).toBe('Accept, Cookie, Accept-Language, Accept-Encoding')
    expect((await visit('/a')).headers.vary).toBe('Accept')
  })

  it.each(['/a /b 301!', '/a /b 301 # note', `https://${host}/a /b`, '/a c=:c /b', '/*.php /b', '/a /b 403'])(
    'do not apply on the host of a CID: %s',
    async (_redirects) => {
      const { roots, seen } = await start([{ a: 'a', _redirects }])
      const headers = { host: `${roots[0]}.ipfs.localhost` }
      expect(await seen('/a', headers)).toBe('200 a')
      expect(await seen('/c', headers)).toMatch(/^500 could not parse _redirects: line 1/)
    },
  )

  it.each([
    ['/ /en/ 302', '302 /en/', '404 plain'],
    ['/* /200.html 200', '200 app', '200 app'],
  ])('%s gives a site its home page, and so no listings', async (_redirects, home, directory) => {
    const { seen } = await start([{ '200.html': 'app', data: { a: 'a' }, _redirects }])
    expect([await seen('/'), await seen('/data/')]).toEqual([home, directory])
    expect(await seen('/?format=tar')).toContain(home)
  })

  it('go before the listings that a site asks for, and leave none that shows a hidden file', async () => {
    const tree = { a: { f: 'f' }, b: { f: 'f' } }
    const moved = await start([{ ...tree, _redirects: '/a /b/ 302' }], { hasListings: true })
    expect([await moved.seen('/a/'), await moved.seen('/b')]).toEqual(['302 /b/', '301 /b/'])
    const hidden = await start([{ ...tree, _redirects: '/a/* 404!' }], { hasListings: true })
    for (const path of ['/a/f', '/a/f?format=raw', '/', '/?format=tar'])
      expect(await hidden.seen(path)).toBe('404 plain')
  })

  it.each(['/a/* /login 302!', '/a/f /login 302! Language=de', '/a/* /b/f 200!', '/ / 200\n/* /login 302!'])(
    'leave no listing, archive or block that has a file behind %j',
    async (_redirects) => {
      const { visit } = await start([{ a: { f: 'f' }, b: { f: 'g' }, _redirects }], { hasListings: true })
      for (const path of ['/', '/?format=tar', '/?format=car', '/?format=raw'])
        expect((await visit(path)).status, path).toBe(404)
    },
  )

  it.each(['/old/* /a/:splat 301!', 'https://other.example/* /a 301!', `/* https://${host}/:splat 301!`])(
    'keep the archives if %j hides no file',
    async (_redirects) => {
      const { visit } = await start([{ a: { f: 'f' }, _redirects }])
      expect((await visit('/?format=tar', HTTPS)).headers['content-type']).toBe('application/x-tar')
    },
  )

  it('stop applying after their takedown, and leave the site up', async () => {
    const { source, seen } = await start([{ ...FILES, _redirects: '/a /b 301!' }])
    source.rules.add(`/ipns/${host}/_redirects`)
    expect(await seen('/a')).toBe('200 a')
  })
})

describe('a name with an accent', () => {
  const [composed, decomposed] = ['%C3%A9', 'e%CC%81']
  const TREE = { 'index.html': '', é: { 'e\u0301.html': 'page' }, 'é.svg': 'one', 'e\u0301.svg': 'two' }

  it('is found in either Unicode form, the exact one first, but not on the host of a CID', async () => {
    const { roots, seen } = await start([TREE])
    for (const path of [`/${composed}/${composed}`, `/${decomposed}/${composed}.html`])
      expect(await seen(path)).toBe('200 page')
    expect([await seen(`/${composed}.svg`), await seen(`/${decomposed}.svg`)]).toEqual(['200 one', '200 two'])
    expect(await seen(`/${composed}/${composed}.html`, { host: `${roots[0]}.ipfs.localhost` })).toMatch(/^404/)
  })

  it('is taken down in both forms', async () => {
    const { source, visit } = await start([TREE])
    source.rules.add(`/ipns/${host}/é/é.html`)
    expect((await visit(`/${decomposed}/${decomposed}`)).status).toBe(410)
  })
})

describe('an unsupported rule', () => {
  const PROXY = '/api/* https://api.example/:splat 200'

  it.each([PROXY, '/api/* /b 304', '/api/* /b 302 Role=admin'])('fails only its own paths: %s', async (line) => {
    const _redirects = `${line}\n${SPA._redirects}`
    const { seen } = await start([{ ...SPA, _redirects }])
    expect(await seen('/api/a')).toMatch(/^501 .*line 1/)
    expect(await seen('/route')).toBe('200 home')
    expect(checkRedirects(1, () => _redirects).warnings).toEqual([expect.stringContaining('line 1')])
  })

  it('that the specification allows does the same on the host of a CID', async () => {
    const { roots, seen } = await start([{ ...SPA, _redirects: `${PROXY}\n${SPA._redirects}` }])
    const headers = { host: `${roots[0]}.ipfs.localhost` }
    expect(await seen('/api/a', headers)).toMatch(/^501 /)
    expect(await seen('/route', headers)).toBe('200 home')
  })

  it('never disables the next rule', async () => {
    await fc.assert(
      fc.property(fc.constantFrom('/other', 'https://'), fc.string(), (from, rest) => {
        expect(applyRules(parseRedirects(`${from}${rest}\n/a /b`).rules ?? [], ['a'])?.to).toBe('/b')
      }),
    )
  })
})
