import { CID } from 'multiformats/cid'
import { expect, it } from 'vitest'
import { startGateway } from './support.ts'

it('sandboxes pages on the origin that roots share, and only there', async () => {
  const { source, get } = await startGateway()
  const root = source.directory({ 'index.html': 'page', 'worker.js': '' })
  for (const host of ['127.0.0.1', '[::1]:80', 'unknown.example']) {
    const policy = (await get(`/ipfs/${root}/`, { host })).headers['content-security-policy']
    expect(policy).toMatch(/^sandbox allow-scripts /)
    expect(policy).not.toContain('allow-same-origin')
  }
  const host = `${root}.ipfs.Example.NET.:8090`
  expect((await get('/', { host })).headers).not.toHaveProperty('content-security-policy')
  expect((await get(`/ipfs/${root}/worker.js`, { 'service-worker': 'script' })).status).toBe(400)
  expect((await get('/worker.js', { host, 'service-worker': 'script' })).status).toBe(200)
})

it('serves no other root on the origin of a CID', async () => {
  const { source, get } = await startGateway()
  const [host, other] = [`${source.directory({})}.ipfs.localhost`, source.leaf('other')]
  for (const path of [`/ipfs/${other}`, `/../${other}`, `/%2e%2e%2f${other}`])
    expect((await get(path, { host })).status).toBe(404)
})

it('redirects the path form on a gateway domain to a subdomain, except for downloads', async () => {
  const { source, get } = await startGateway()
  const root = source.directory({})
  const path = `/ipfs/${CID.createV0({ ...root.multihash, code: 0x12 })}/a%20b?c`
  expect((await get(path, { host: 'localhost:8090' })).headers.location).toBe(
    `http://${root}.ipfs.localhost:8090/a%20b?c`,
  )
  expect(
    (await get(path, { 'x-forwarded-host': 'example.net, inner', 'x-forwarded-proto': 'https' })).headers,
  ).toMatchObject({
    location: `https://${root}.ipfs.example.net/a%20b?c`,
    vary: 'Accept, x-forwarded-host, x-forwarded-proto',
  })
  expect((await get(`/ipfs/${root}?format=car`, { host: 'localhost' })).status).toBe(200)
})

it('finds a site by its host, and then by its subdomain', async () => {
  const { source, get } = await startGateway({ public_url: 'https://files.example.net' })
  for (const address of ['blog.alice.', 'blog.alice.localhost', 'own.example', 'files.', 'x.ipns.'])
    source.sites.set(address, source.directory({ 'index.html': address }))
  expect((await get('/', { host: 'blog.alice.example.net' })).text).toBe('blog.alice.')
  expect((await get('/', { host: 'blog.alice.localhost' })).text).toBe('blog.alice.localhost')
  expect((await get('/?format=rss', { host: 'own.example' })).text).toBe('own.example')
  expect((await get('/ipfs/bafkqaaa?format=raw', { host: 'unknown.example.net' })).status).toBe(404)
  expect((await get('/ipfs/bafkqaaa?format=raw', { host: 'files.example.net' })).status).toBe(200)
  expect((await get('/', { host: 'x.ipns.example.net' })).status).toBe(501)
})

it('lets caches notice a new version of a site', async () => {
  const { source, get } = await startGateway()
  const host = 'own.example'
  const publish = (text: string) =>
    source.sites.set(
      host,
      source.directory({ 'a.txt': text, d: source.directory({}), _redirects: '/old /a.txt\n/* /a.txt 404' }),
    )
  publish('1')
  const { headers } = await get('/a.txt', { host })
  expect(headers).toMatchObject({
    'cache-control': 'public, no-cache',
    'x-ipfs-path': '/ipns/own.example/a.txt',
    'ipfs-uri': 'ipns://own.example/a.txt',
  })
  const again = () => get('/a.txt', { host, 'if-none-match': headers.etag })
  expect((await again()).status).toBe(304)
  publish('2')
  expect(await again()).toMatchObject({ status: 200, text: '2' })
  for (const path of ['/old', '/d', '/missing'])
    expect((await get(path, { host })).headers['cache-control']).toBe('no-store')
})

it('applies _redirects to missing paths on an origin of their own', async () => {
  const { source, get } = await startGateway()
  const _redirects = '/kept /x\n/old/* /new/:splat?a=1&b=1 302\n/app/* /app 200\n/loop /loop 200\n/* /404.html 404'
  const root = source.directory({
    _redirects,
    kept: 'kept',
    '404.html': 'sorry',
    app: source.directory({ 'index.html': 'app' }),
  })
  const host = `${root}.ipfs.localhost`
  expect((await get('/kept', { host })).text).toBe('kept')
  expect(await get('/old/a/b?b=2', { host })).toMatchObject({ status: 302, headers: { location: '/new/a/b?a=1&b=2' } })
  expect(await get('/app/route', { host })).toMatchObject({ status: 200, text: 'app' })
  expect(await get('/x', { host, range: 'bytes=0-0', 'if-none-match': '*' })).toMatchObject({
    status: 404,
    text: 'sorry',
  })
  expect((await get('/loop', { host })).status).toBe(404)
  expect((await get('/app/route?format=car', { host })).status).toBe(404)
  expect((await get(`/ipfs/${root}/app/route`)).status).toBe(404)
})

it.each([
  ['/a /b 301!', 'line 1: the status is "301!"'],
  ['#'.repeat(65_537), 'cannot exceed 65536 bytes'],
  ['/a /b\n'.repeat(5001), 'more than 5000 rules'],
])('says what is wrong with a _redirects file: %#', async (_redirects, problem) => {
  const { source, get } = await startGateway()
  const host = `${source.directory({ _redirects })}.ipfs.localhost`
  expect(await get('/a', { host })).toMatchObject({ status: 500, text: expect.stringContaining(problem) })
})

it('a download that resumes with If-Match does not go on in the next version of a site', async () => {
  const { source, get } = await startGateway()
  const host = 'own.example'
  const _headers = '/*\n Cache-Control: max-age=600'
  const publish = (text: string) => source.sites.set(host, source.directory({ 'app.apk': text, _headers }))
  publish('first')
  const { etag } = (await get('/app.apk', { host })).headers
  const resume = () => get('/app.apk', { host, range: 'bytes=2-', 'if-match': etag })
  expect(await resume()).toMatchObject({ status: 206, text: 'rst' })
  publish('second')
  expect(await resume()).toMatchObject({ status: 412, text: '', headers: { 'cache-control': 'no-store' } })
})
