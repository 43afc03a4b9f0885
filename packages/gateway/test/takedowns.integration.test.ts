import { finished } from 'node:stream/promises'
import { ClusterError } from '@cluster/interface'
import { expect, it } from 'vitest'
import { startGateway } from './support.ts'

async function start() {
  const gateway = await startGateway()
  const { source, get } = gateway
  const part = source.leaf('part')
  const secret = source.file([source.leaf('first'), part])
  const folder = source.directory({ 'index.html': secret, other: 'other' })
  const root = source.directory({ d: folder, _redirects: '/alias /d/index.html 200\n/* /d 404' })
  source.sites.set('blog.', root)
  const statuses = (paths: string[], host = '127.0.0.1') =>
    Promise.all(paths.map(async (path) => (await get(path, { host })).status))
  return { ...gateway, statuses, part, secret, folder, root }
}

const WAYS = [
  '/d/index.html',
  '/%64/index%2Ehtml',
  '//d//index.html/',
  '/d/x/%2e%2e/./index.html',
  '/d%2Findex.html',
  '/d/',
  '/alias',
  '/missing',
  '/d/index.html?format=car',
  '/d?format=car',
  '/?format=car',
  '/?format=tar',
]

it.each(['site', 'site on another domain', 'root', 'folder', 'file', 'part'] as const)(
  'blocks every way to a file, by a rule for its %s',
  async (kind) => {
    const { source, statuses, part, secret, folder, root } = await start()
    // This also fills the caches.
    expect(await statuses(WAYS, 'blog.localhost')).toEqual(WAYS.map((path) => (path === '/missing' ? 404 : 200)))
    const rules = {
      site: '/ipns/blog.localhost/d/index.html',
      'site on another domain': '/ipns/blog.example.net/d/index.html',
      root: `/ipfs/${root}/d/index.html`,
      folder: `/ipfs/${folder}/index.html`,
      file: `/ipfs/${secret}`,
      part: `/ipfs/${part}`,
    }
    source.rules.add(rules[kind])
    expect(await statuses(WAYS, 'blog.localhost')).toEqual(WAYS.map(() => 410))
    expect(await statuses(['/d/other', '/d?format=raw', '/d?format=car&dag-scope=entity'], 'blog.localhost')).toEqual([
      200, 200, 200,
    ])
  },
)

it('serves a path through a blocked CID, but never that block', async () => {
  const { source, statuses, root } = await start()
  source.rules.add(`/ipfs/${root}`)
  const paths = ['/d/other', '/d/other?format=car', '/', '?format=raw']
  expect(await statuses(paths.map((path) => `/ipfs/${root}${path}`))).toEqual([200, 410, 410, 410])
})

it('answers 410 for content that is no longer pinned, and in place of 304', async () => {
  const { source, get, secret } = await start()
  source.rules.add(`/ipfs/${secret}`)
  source.blocks.clear()
  expect((await get(`/ipfs/${secret}`, { 'if-none-match': '*' })).status).toBe(410)
})

it('breaks a long archive before a blocked block', async () => {
  const { source, get, secret } = await start()
  source.rules.add(`/ipfs/${secret}`)
  const root = source.directory({ a: source.leaf(Buffer.alloc(1 << 20)), b: secret })
  await expect(get(`/ipfs/${root}?format=car`)).rejects.toMatchObject({ code: 'ECONNRESET' })
  expect(source.reads).not.toContain(String(secret))
})

it('ends a running download when its path is blocked', async () => {
  const { source, begin } = await startGateway()
  const root = source.directory({ large: source.file(Array(200).fill(source.leaf(Buffer.alloc(1 << 20)))) })
  const download = await begin(`/ipfs/${root}/large`)
  source.rules.add(`/ipfs/${root}/large`)
  await expect(finished(download.resume())).rejects.toThrow('aborted')
})

it('serves nothing while the denylist cannot be read', async () => {
  const { source, get, root } = await start()
  source.denylist = () => Promise.reject(new ClusterError('CONTENT_UNAVAILABLE', { cid: String(root), why: 'down' }))
  expect((await get(`/ipfs/${root}/d/other`)).status).toBe(504)
})
