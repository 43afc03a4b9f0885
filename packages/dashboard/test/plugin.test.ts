import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { brotliDecompressSync, gunzipSync } from 'node:zlib'
import type { GatewayInfo } from '@cluster/interface'
import { fastify } from 'fastify'
import { expect, onTestFinished, test } from 'vitest'
import { dashboard } from '../src/index.ts'

const SCRIPT = 'console.log("ü")'

const serve = async (prefix = '', gateway?: () => GatewayInfo) => {
  const folder = await mkdtemp(join(tmpdir(), 'page-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  await writeFile(join(folder, 'index.html'), '<script src="main-ABCD2345.js"></script>')
  await writeFile(join(folder, 'main-ABCD2345.js'), SCRIPT)
  await writeFile(join(folder, 'notes.txt'), 'no part of the page')
  const app = fastify()
  app.register(dashboard, { folder, prefix, gateway })
  return app
}

test('the content security policy restricts the page to its own server', async () => {
  const { statusCode, headers } = await (await serve()).inject('/ui/')
  expect(statusCode).toBe(200)
  expect(headers['content-type']).toBe('text/html; charset=utf-8')
  expect(headers['content-security-policy']).toContain("default-src 'none'")
  expect(headers['content-security-policy']).not.toContain('unsafe')
  expect(headers['cache-control']).toBe('no-cache')
})

test.each([
  [undefined, false, undefined],
  ['http://10.0.0.1:8080', false, 'http://10.0.0.1:8080'],
  ['https://example.net/', true, 'https://example.net https://*.ipfs.example.net'],
  ['http://localhost:8080', true, 'http://localhost:8080 http://*.ipfs.localhost:8080'],
  ['http://[::1]:8080', false, undefined],
  ['http://a;sandbox', false, undefined],
])('the only frames that the policy allows are those of the gateway at %s', async (url, hasSubdomains, sources) => {
  const { headers } = await (await serve('', () => ({ url, hasSubdomains }))).inject('/ui/')
  const plain = (await (await serve()).inject('/ui/')).headers['content-security-policy']
  expect(plain).not.toContain('frame-src')
  expect(headers['content-security-policy']).toBe(sources === undefined ? plain : `${plain}; frame-src ${sources}`)
})

test('only the failover worker may contact other servers, and it may do nothing else', async () => {
  const app = await serve()
  const policyOf = async (url: string) => (await app.inject(url)).headers['content-security-policy']
  expect(await policyOf('/ui/reach.js')).toBe("default-src 'none'; connect-src http: https:")
  expect(await policyOf('/ui/main-ABCD2345.js')).toContain("connect-src 'self';")
})

test('all URLs are relative, so that a path prefix works', async () => {
  const app = await serve('/cluster')
  const { statusCode, headers } = await app.inject('/cluster/ui')
  expect([statusCode, new URL(headers.location ?? '', 'http://host/cluster/ui').pathname]).toEqual([
    302,
    '/cluster/ui/',
  ])
})

test('serves files with the best accepted compression and with cache headers', async () => {
  const app = await serve()
  const get = (headers: Record<string, string>) => app.inject({ url: '/ui/main-ABCD2345.js', headers })
  expect((await get({})).body).toBe(SCRIPT)
  const small = await get({ 'accept-encoding': 'gzip, deflate' })
  expect(gunzipSync(small.rawPayload).toString()).toBe(SCRIPT)
  const smallest = await get({ 'accept-encoding': 'gzip, deflate, br' })
  expect(brotliDecompressSync(smallest.rawPayload).toString()).toBe(SCRIPT)
  expect(smallest.headers['cache-control']).toContain('immutable')
  expect((await get({ 'if-none-match': String(small.headers.etag) })).statusCode).toBe(304)
})

test.each(['/ui/notes.txt', '/ui/other.js', '/ui/..%2Fpackage.json', '/ui/%2e%2e%2findex.html'])(
  'nothing else is served: %s',
  async (url) => {
    expect((await (await serve()).inject(url)).statusCode).toBe(404)
  },
)

test('no route takes a body, since none has a check of credentials', async () => {
  const methods = new Set<unknown>()
  const app = fastify().addHook('onRoute', ({ method }) => void methods.add(method))
  await app.register(dashboard).ready()
  expect(methods).toEqual(new Set(['GET', 'HEAD']))
})
