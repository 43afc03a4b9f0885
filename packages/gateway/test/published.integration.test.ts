import type { GatewaySource } from '@cluster/interface'
import { describe, expect, it, vi } from 'vitest'
import { gatewayInfoOf, gatewaySection } from '../src/section.ts'
import { startGateway } from './support.ts'

describe('a gateway that serves only what is published', () => {
  it('has no path gateway on an unknown host, and tells the source where a root was asked for', async () => {
    const { source, get } = await startGateway({ serve: 'published', public_url: 'https://files.example.org' })
    const openPublished = vi.fn<Required<GatewaySource>['openPublished']>(source.open)
    Object.assign(source, { openPublished })
    const root = source.directory({ 'a.txt': 'a' })
    source.sites.set('blog.', root)
    const statusAt = async (host: string) => (await get(`/ipfs/${root}/a.txt`, { host })).status
    expect(await Promise.all(['www.example.org', 'files.example.org', '127.0.0.1'].map(statusAt))).toEqual([
      404, 200, 200,
    ])
    expect(openPublished.mock.calls.map(([, options]) => options?.site)).toEqual([undefined, undefined])
    expect((await get('/a.txt', { host: 'blog.example.net' })).text).toBe('a')
    expect(openPublished.mock.lastCall?.[1]?.site).toEqual({ subdomain: 'blog' })

    const { text } = await get(`/ipfs/${root}/`)
    expect(text).toContain('a.txt')
    expect(text).not.toContain(`/ipfs/${source.leaf('a')}`)
  })

  it('asks for a block inside a publication only if the client wants nothing but that block', async () => {
    const { source, get } = await startGateway({ serve: 'published' })
    const openPublished = vi.fn<Required<GatewaySource>['openPublished']>(source.open)
    Object.assign(source, { openPublished })
    const root = source.directory({ 'a.txt': 'a' })
    const isSingle = async (rest: string, headers = {}) => {
      await get(`/ipfs/${root}${rest}`, headers)
      return openPublished.mock.lastCall?.[1]?.singleBlock !== undefined
    }
    expect([await isSingle('?format=raw'), await isSingle('', { accept: 'application/vnd.ipld.raw' })]).toEqual([
      true,
      true,
    ])
    for (const rest of ['/', '?format=car', '?format=tar', '/a.txt?format=raw'])
      expect(await isSingle(rest)).toBe(false)
  })

  it("serves CIDs on its own host even if a site has that, apart from the site's origin and from caches", async () => {
    const { source, get } = await startGateway({ serve: 'published', public_url: 'https://www.example.org' })
    Object.assign(source, { openPublished: source.open })
    const site = source.directory({ ipfs: source.directory({ 'guide.txt': 'guide' }) })
    for (const host of ['www.example.org', 'other.example.org']) source.sites.set(host, site)
    const path = `/ipfs/${source.directory({ 'a.html': 'a' })}/a.html`
    const { text, headers } = await get(path, { host: 'www.example.org' })
    expect([text, headers['cache-control']]).toEqual(['a', 'no-cache'])
    expect(headers['content-security-policy']).toMatch(/^sandbox (?!.*same-origin)/)
    expect((await get('/ipfs/guide.txt', { host: 'www.example.org' })).text).toBe('guide')
    expect((await get(path, { host: 'other.example.org' })).status).toBe(404)
  })

  it('lets no cache keep the listing of a folder', async () => {
    const { source, get } = await startGateway({ serve: 'published' })
    Object.assign(source, { openPublished: source.open })
    const { text, headers } = await get(`/ipfs/${source.directory({ 'a.txt': 'a' })}/`)
    expect([text, headers['cache-control']]).toEqual([expect.stringContaining('a.txt'), 'no-cache'])
  })

  it('serves only the sites of a source that does not say what is published', async () => {
    const { source, get } = await startGateway({ serve: 'published' })
    const root = source.directory({ 'index.html': 'home' })
    source.sites.set('www.example.org', root)
    expect((await get('/', { host: 'www.example.org' })).text).toBe('home')
    expect((await get(`/ipfs/${root}/`)).status).toBe(404)
    expect((await get('/', { host: `${root}.ipfs.example.net` })).status).toBe(404)
  })
})

it.each([
  ['a.txt', 90_500, 90],
  ['', 90_500, 90],
  ['', 30 * 86_400_000, 604_800],
])('a cache keeps "%s" of a pin that expires in %i ms for %i s', async (path, lifetimeMs, seconds) => {
  const { source, get } = await startGateway({ serve: 'all' })
  const open: GatewaySource['open'] = source.open.bind(source)
  const expiring: typeof open = async (...args) => Object.assign(await open(...args), { lifetimeMs })
  Object.assign(source, { open: expiring })
  const { headers } = await get(`/ipfs/${source.directory({ 'a.txt': 'a' })}/${path}`)
  expect(headers['cache-control']).toBe(`public, max-age=${seconds}, must-revalidate`)
})

it.each([
  [{}, true],
  [{ serve: 'published' }, true],
  [{ serve: 'all' }, undefined],
])('%j tells `publish` to mark its CIDs: %s', (config, expected) => {
  expect(gatewayInfoOf(gatewaySection.parse(config), ['/ip4/127.0.0.1/tcp/8090']).isPublishedOnly).toBe(expected)
})
