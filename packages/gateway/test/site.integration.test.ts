import fc from 'fast-check'
import type { CID } from 'multiformats/cid'
import { describe, expect, it } from 'vitest'
import { checkRedirects } from '../src/check-redirects.ts'
import { applyRules, parseRedirects } from '../src/redirects.ts'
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
    const { source, roots, visit, seen } = await start([SPA, { 'a.js': 'two' }, { 'a.js': 'one', b: { 'c.css': 'c' } }])
    expect([await seen('/a.js'), await seen('/b/c.css')]).toEqual(['200 two', '200 c'])
    expect(JSON.stringify((await visit('/a.js')).headers)).not.toContain(roots[1])
    source.blocks.delete(roots[1] ?? '')
    expect(await seen('/a.js')).toBe('200 one')
  })

  it.each(['a.html', 'a.pdf', 'a.png', 'a.svg', 'a.json', 'a.js.map', 'a'])('%s is gone', async (name) => {
    const { seen } = await start([{ 'index.html': '' }, { [name]: 'old' }])
    expect(await seen(`/${name}`)).toBe('404 plain')
  })

  it('a missing script is no page, unless a visitor navigates to it', async () => {
    const { seen } = await start([SPA, { 'sw.js': 'worker', 'node.js': { 'index.html': 'old' } }])
    expect(await seen('/node.js')).toBe('404 plain')
    expect(await seen('/node.js', { accept: 'text/html,*/*' })).toBe('200 home')
    expect(await seen('/sw.js', { 'service-worker': 'script' })).toBe('404 plain')
  })

  it('a rule can move or withdraw a script', async () => {
    const _redirects = '/a.js /new.js 302\n/b.js / 410\n/v/* /:splat 200'
    const { seen } = await start([
      { ...SPA, _redirects },
      { 'a.js': 'a', 'b.js': 'b', 'c.js': 'c' },
    ])
    expect([await seen('/a.js'), await seen('/b.js'), await seen('/v/c.js')]).toEqual([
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
  ['/old.js', 'script', ['/old.js']],
])('a takedown of %s, or of its CID, covers every URL of the file', async (path, text, urls) => {
  const { source, visit } = await start([DOCS, { 'old.js': 'script' }])
  for (const rule of [`/ipns/${host}${path}`, `/ipfs/${source.leaf(text)}`]) {
    source.rules.clear()
    source.rules.add(rule)
    for (const url of urls) expect((await visit(url)).status, `${rule} ${url}`).toBe(410)
    expect((await visit('/')).status).toBe(200)
  }
})

describe('an unsupported rule', () => {
  const PROXY = '/api/* https://api.example/:splat 200'

  it.each([PROXY, '/api/* /b 301!', '/api/* /b 302 Country=nz'])('fails only its own paths: %s', async (line) => {
    const _redirects = `${line}\n${SPA._redirects}`
    const { seen } = await start([{ ...SPA, _redirects }])
    expect(await seen('/api/a')).toMatch(/^501 .*line 1/)
    expect(await seen('/route')).toBe('200 home')
    expect(checkRedirects(1, () => _redirects)).toEqual({ warnings: [expect.stringContaining('line 1')] })
  })

  it('that the specification allows does the same on the host of a CID', async () => {
    const { roots, seen } = await start([{ ...SPA, _redirects: `${PROXY}\n${SPA._redirects}` }])
    const headers = { host: `${roots[0]}.ipfs.localhost` }
    expect(await seen('/api/a', headers)).toMatch(/^501 /)
    expect(await seen('/route', headers)).toBe('200 home')
  })

  it('never disables the next rule', () => {
    fc.assert(
      fc.property(fc.constantFrom('/other', 'https://'), fc.string(), (from, rest) => {
        expect(applyRules(parseRedirects(`${from}${rest}\n/a /b`).rules ?? [], ['a'])?.to).toBe('/b')
      }),
    )
  })
})
