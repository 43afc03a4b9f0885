import { pinOf } from '@cluster/interface'
import { systemClock } from '@cluster/runtime'
import { FakeClusterApi, FakeKubo } from '@cluster/testkit'
import { type FastifyInstance, fastify } from 'fastify'
import { expect, onTestFinished, test } from 'vitest'
import { restApi } from '../src/index.ts'
import { pinningService } from '../src/pinning-service/index.ts'
import { ipfsProxy } from '../src/proxy/index.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'

const application = (): { app: FastifyInstance; cluster: FakeClusterApi } => {
  const app = fastify()
  onTestFinished(() => app.close())
  app.get('/', () => 'mine')
  return { app, cluster: new FakeClusterApi({ clock: systemClock }) }
}

test('the REST API is served under its prefix, and leaves other routes alone', async () => {
  const { app, cluster } = application()
  app.register(restApi, { cluster, prefix: '/cluster' })
  expect((await app.inject('/')).body).toBe('mine')
  expect((await app.inject('/cluster/id')).json()).toMatchObject({ peername: 'one' })
  expect((await app.inject({ method: 'POST', url: `/cluster/pins/${CID}?name=a` })).json()).toMatchObject({ name: 'a' })
  expect((await app.inject('/cluster/allocations')).json()).toMatchObject({ cid: CID })
  expect((await app.inject(`/cluster/pins/${CID}/`)).headers.location).toBe(`/cluster/pins/${CID}`)
  expect((await app.inject('/cluster/nothing')).json()).toEqual({ code: 404, message: 'not found' })
  expect((await app.inject({ method: 'PUT', url: '/cluster/id' })).statusCode).toBe(405)
  expect((await app.inject('/nothing')).json()).toMatchObject({ error: 'Not Found' })
})

test('without a prefix it leaves unknown paths to the application', async () => {
  const { app, cluster } = application()
  app.register(restApi, { cluster })
  app.setNotFoundHandler((_request, reply) => reply.code(404).send('nobody knows'))
  expect((await app.inject('/version')).statusCode).toBe(200)
  expect((await app.inject('/nothing')).body).toBe('nobody knows')
})

test('hooks of the application apply to every kind of response', async () => {
  const { app, cluster } = application()
  const seen: string[] = []
  app.addHook('onRequest', async (request, reply) => {
    reply.header('x-application', 'mine')
    if (request.headers['x-too-many'] !== undefined) return reply.code(429).send('too many')
  })
  app.addHook('onResponse', async ({ url }, { statusCode }) => void seen.push(`${url} ${statusCode}`))
  app.register(restApi, { cluster })
  await cluster.pin(pinOf(CID))
  for (const url of ['/id', '/allocations', `/pins/${CID}`, '/health'])
    expect((await app.inject(url)).headers).toMatchObject({ 'x-application': 'mine' })
  expect((await app.inject({ url: '/id', headers: { 'x-too-many': '1' } })).statusCode).toBe(429)
  expect(seen).toEqual(['/id 200', '/allocations 200', `/pins/${CID} 200`, '/health 204', '/id 429'])
})

test('users, headers and CORS come from the plugin options', async () => {
  const { app, cluster } = application()
  const config = {
    basic_auth_credentials: { me: 'secret' },
    headers: { 'X-Mine': ['1'] },
    cors_allowed_origins: ['http://a'],
  }
  app.register(restApi, { cluster, config, prefix: '/cluster' })
  const authorization = `Basic ${Buffer.from('me:secret').toString('base64')}`
  expect((await app.inject('/cluster/id')).statusCode).toBe(401)
  expect((await app.inject('/cluster/health')).statusCode).toBe(204)
  const { headers } = await app.inject({ url: '/cluster/id', headers: { authorization, origin: 'http://a' } })
  expect(headers).toMatchObject({ 'x-mine': '1', 'access-control-allow-origin': 'http://a' })
})

test('a file can be added through the plugin', async () => {
  const { app, cluster } = application()
  cluster.added = () => [{ name: 'a.txt', cid: CID, bytes: 5n, size: 13n, allocations: [] }]
  app.register(restApi, { cluster })
  const part = 'Content-Disposition: form-data; name="file"; filename="a.txt"\r\nContent-Type: text/plain\r\n\r\nhello'
  const { headers, body } = await app.inject({
    method: 'POST',
    url: '/add',
    headers: { 'content-type': 'multipart/form-data; boundary=b' },
    payload: `--b\r\n${part}\r\n--b--\r\n`,
  })
  expect(headers['content-type']).toBe('application/json')
  expect(JSON.parse(body)).toMatchObject({ name: 'a.txt' })
})

test('the pinning service works as a plugin', async () => {
  const { app, cluster } = application()
  app.register(pinningService, { cluster, prefix: '/psa' })
  const made = await app.inject({ method: 'POST', url: '/psa/pins', payload: { cid: CID, name: 'a' } })
  expect(made.statusCode).toBe(202)
  expect((await app.inject(`/psa/pins?cid=${CID}`)).json()).toMatchObject({ count: 1 })
  expect((await app.inject('/psa/nothing')).json()).toEqual({ error: { reason: 'not found' } })
})

test('the IPFS proxy works as a plugin, and forwards other commands', async () => {
  const { app, cluster } = application()
  const kubo = await FakeKubo.start()
  onTestFinished(() => kubo[Symbol.asyncDispose]())
  app.register(ipfsProxy, { cluster, config: { node_multiaddress: kubo.api }, prefix: '/ipfs-rpc' })
  const pinned = await app.inject({ method: 'POST', url: `/ipfs-rpc/api/v0/pin/add?arg=${CID}` })
  expect(pinned.json()).toEqual({ Pins: [CID] })
  expect((await cluster.pinGet(CID)).cid).toBe(CID)
  expect((await app.inject({ method: 'POST', url: '/ipfs-rpc/api/v0/id' })).json()).toHaveProperty('ID')
})
