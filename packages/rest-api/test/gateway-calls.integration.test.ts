import { text } from 'node:stream/consumers'
import { ClusterError } from '@cluster/interface'
import { expect, test, vi } from 'vitest'
import { createClient as createBrowserClient } from '../src/client/browser.ts'
import { createClient } from '../src/client/index.ts'
import { BLOCK, busyGateway, GRANT, LIST, SITE } from './busy-gateway.ts'
import { rawRequest } from './raw-request.ts'
import { fakeApi, startServer } from './server-for-test.ts'

async function setUp() {
  const api = Object.assign(fakeApi(), busyGateway())
  const { url, port } = await startServer(api)
  return { api, port, url, client: createClient({ host: url }) }
}

test('the client returns the gateway, sites and takedowns unchanged', async () => {
  const { client } = await setUp()
  expect(await client.gateway()).toEqual({ url: 'https://example.net', hasSubdomains: true, checksContent: true })
  expect(await client.sites()).toEqual([SITE, GRANT])
  expect(await client.takedowns()).toEqual([BLOCK, LIST])
})

test('a peer without a gateway has no URL', async () => {
  const { url } = await startServer(fakeApi())
  expect(await createClient({ host: url }).gateway()).toEqual({
    url: undefined,
    hasSubdomains: false,
    checksContent: true,
  })
})

test('the cluster receives the arguments of the client', async () => {
  const { api, client } = await setUp()
  const spies = [
    ...(['set', 'remove', 'grant'] as const).map((name) => vi.spyOn(api.sites, name)),
    ...(['block', 'unblock', 'removeList'] as const).map((name) => vi.spyOn(api.takedowns, name)),
  ]
  await client.setSite({ name: 'a b&c', label: 'blog' }, { isDryRun: true })
  await client.removeSite(SITE)
  await client.grantHost('example.org', 'a+b@c')
  await client.blockPath('/ipns/a/b%20c;', { reason: 'a & b' })
  await client.unblockPath('/ipns/a')
  await client.removeDenylist('abuse')
  expect(spies.map(({ mock }) => mock.calls[0])).toMatchObject([
    [{ name: 'a b&c', label: 'blog' }, { isDryRun: true }],
    [{ subdomain: 'blog.acme' }, {}],
    ['example.org', 'a+b@c', {}],
    ['/ipns/a/b%20c;', { reason: 'a & b' }],
    ['/ipns/a', {}],
    ['abuse', {}],
  ])
})

test.each([createClient, createBrowserClient])('a denylist is uploaded from a string or a stream', async (create) => {
  const { api, url } = await setUp()
  const received: string[] = []
  api.takedowns.importList = async (name, bytes) => {
    received.push(`${name} ${await text(bytes)}`)
    return LIST
  }
  for (const body of ['ü\n', ReadableStream.from([Buffer.from('ü\n')])])
    expect(await create({ host: url }).importDenylist('abuse', body)).toEqual(LIST)
  expect(received).toEqual(['abuse ü\n', 'abuse ü\n'])
})

test('a failed import reports its cause, on either side', async () => {
  const { api, client } = await setUp()
  async function* unreadable() {
    yield Buffer.from('#\n')
    throw new RangeError('the disk has failed')
  }
  await expect(client.importDenylist('abuse', unreadable())).rejects.toThrow(RangeError)
  api.takedowns.importList = () => Promise.reject(new ClusterError('BAD_REQUEST', { why: 'line 1' }))
  await expect(client.importDenylist('abuse', '#'.repeat(8 << 20))).rejects.toMatchObject({ code: 'BAD_REQUEST' })
})

test.each([
  ['POST', '/sites?label=a'],
  ['POST', '/sites?name=a&host='],
  ['DELETE', '/sites'],
  ['DELETE', '/sites?host=a&subdomain=b'],
  ['POST', '/sites/grants?host=a'],
  ['POST', '/denylist'],
  ['DELETE', '/denylist?path=/ipns/a&dry-run=true'],
])('%s %s is refused', async (method, path) => {
  const { port } = await setUp()
  expect((await rawRequest(port, { method, path })).status).toBe(400)
})
