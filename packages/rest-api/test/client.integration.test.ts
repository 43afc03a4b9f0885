import { Readable } from 'node:stream'
import { ClusterError, PinType, revivePin } from '@cluster/interface'
import { FAKE_PEER_ID } from '@cluster/testkit'
import { expect, test, vi } from 'vitest'
import { createFetchTransport } from '../src/client/fetch-transport.ts'
import { createClient, createRestClient, RestError } from '../src/client/index.ts'
import { fakeApi, startServer } from './server-for-test.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'

test('values round-trip', async () => {
  const api = fakeApi()
  const { url } = await startServer(api)
  const client = createClient({ host: url })
  expect(await client.id()).toEqual(api.self)
  expect(await client.version()).toBe('1.1.6')
  const made = await client.pin(CID, {
    name: 'a <b>',
    metadata: { k: 'v' },
    origins: [],
    replicationFactorMin: 1,
    replicationFactorMax: 1,
  })
  expect(made).toMatchObject({ cid: CID, name: 'a <b>', metadata: { k: 'v' }, allocations: [FAKE_PEER_ID] })
  expect(await Array.fromAsync(client.allocations(PinType.all))).toEqual([...api.pinset.values()])
  expect((await client.status(CID)).peerMap.get(FAKE_PEER_ID)?.status).toBe(16)
  expect(await client.ready()).toEqual(api.readiness)
  await client.health()
})

test('results survive JSON.stringify', async () => {
  const { url } = await startServer(fakeApi())
  const client = createClient({ host: url })
  const viaJson = (value: unknown) => JSON.parse(JSON.stringify(value))
  const made = await client.pin(CID, { expireAt: 4_000_000_000_000_000_001n })
  expect(revivePin(viaJson(made))).toEqual(made)
  const pins = await Array.fromAsync(client.allocations(PinType.all))
  expect(viaJson(pins).map(revivePin)).toEqual(pins)
  const statuses = [await client.status(CID), ...(await Array.fromAsync(client.statusAll(0)))]
  const status = { cid: CID, peerMap: { [FAKE_PEER_ID]: { status: 16 } } }
  expect(viaJson(statuses)).toMatchObject([status, status])
})

test('an error has a code and a status', async () => {
  const api = fakeApi()
  const { url } = await startServer(api)
  const client = createClient({ host: url })
  await expect(client.allocation(CID)).rejects.toMatchObject({ status: 404, code: 'PIN_NOT_FOUND' })
  api.failNext('pin', new ClusterError('NO_LEADER', { waitedMs: 1, missing: [] }))
  await expect(client.pin(CID)).rejects.toMatchObject({ status: 500, code: 'NO_LEADER' })
})

test('an error at the end of a stream is thrown after its items', async () => {
  const api = fakeApi()
  const { url } = await startServer(api)
  const client = createClient({ host: url })
  api.failNext('peers', new Error('broken\nin two'), 1)
  const seen: string[] = []
  const reading = (async () => {
    for await (const { id } of client.peers()) seen.push(id)
  })()
  await expect(reading).rejects.toThrow(new RestError(500, 'broken\nin two'))
  expect(seen).toEqual([FAKE_PEER_ID])
})

test.each([`/ipfs/${CID}/`, `/ipfs//${CID}`, `/ipfs/${CID}/a/../.`])('%s is pinned and unpinned', async (path) => {
  const api = fakeApi()
  const { url } = await startServer(api)
  const client = createClient({ host: url })
  expect((await client.pinPath(path)).cid).toBe(CID)
  expect((await client.unpinPath(path)).cid).toBe(CID)
})

test('fails over to the next host when one is unreachable', async () => {
  const { url } = await startServer(fakeApi())
  const client = createClient({ host: ['http://127.0.0.1:1', url] })
  expect(await client.version()).toBe('1.1.6')
  await expect(createClient({ host: 'http://127.0.0.1:1' }).version()).rejects.toMatchObject({ status: 0 })
})

test('an upload goes to a reachable host', async () => {
  const api = fakeApi()
  const added = { name: 'a', cid: CID, bytes: undefined, size: undefined, allocations: undefined }
  api.added = () => [added]
  const { url } = await startServer(api)
  const client = createClient({ host: ['http://127.0.0.1:1', url] })
  const content = Readable.from([Buffer.from('text')])
  expect(await Array.fromAsync(client.add([{ type: 'file', path: 'a', content }]))).toMatchObject([{ cid: CID }])
})

test('a metric name is sent intact', async () => {
  const api = fakeApi()
  const { url } = await startServer(api)
  await createClient({ host: url }).metrics('tag:a*b c')
  expect(api.calls).toEqual(['metrics tag:a*b c'])
})

test('rejects unknown options and an empty CID', async () => {
  const misspelt: object = { url: 'http://peer.example' }
  expect(() => createClient(misspelt)).toThrow('unknown client option: url. Valid options: host, tls')
  const asText: object = Object('http://peer.example')
  expect(() => createClient(asText)).toThrow(TypeError)
  await expect(createClient().status('')).rejects.toThrow('the hash of GET /pins/:hash is empty')
})

test('a CORS rejection is reported as such', async () => {
  const opaque = new Response()
  const browser = vi.fn(async (_: string, { mode }: RequestInit) => {
    if (mode !== 'no-cors') throw new TypeError('Failed to fetch')
    return opaque
  })
  vi.stubGlobal('fetch', browser)
  vi.stubGlobal('location', { origin: 'http://page.example' })
  try {
    const client = createRestClient({ transport: createFetchTransport() })
    await expect(client.pin(CID)).rejects.toThrow(
      'CORS: the peer does not allow this request from origin http://page.example',
    )
  } finally {
    vi.unstubAllGlobals()
  }
})
