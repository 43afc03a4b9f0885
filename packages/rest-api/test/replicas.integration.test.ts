import { once } from 'node:events'
import { PinType, pinOf, pinReader } from '@cluster/interface'
import { expect, onTestFinished, test, vi } from 'vitest'
import { createClient } from '../src/client/index.ts'
import { BLOCKED, busyCluster, CID, OTHER, OVERVIEW, PEER_CHECK, PROGRESS } from './busy-cluster.ts'
import { rawRequest } from './raw-request.ts'
import { fakeApi, startServer } from './server-for-test.ts'

const LOST = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
const HEALTHY = 'bafkqabtimvwgy3yk'

test('replica counts, sizes, peer states and peer checks reach the client', async () => {
  const api = await busyCluster()
  const client = createClient({ host: (await startServer(api)).url })
  expect(await client.replicaHealth()).toEqual({ underReplicated: 3, unavailable: 1 })
  expect(await client.peerCheck(OTHER)).toEqual(PEER_CHECK)
  expect(await client.status(CID)).toMatchObject({ replicas: { confirmed: 1, required: 2 }, size: 2 ** 50 })
  expect(await client.allocation(CID)).toMatchObject({ size: 2 ** 50 })
  expect(await Array.fromAsync(client.allocations(PinType.all))).toEqual([...api.pinset.values()])
  expect(await client.overview()).toEqual(OVERVIEW)
  expect(await client.ready()).toEqual(api.readiness)
})

test('the progress of moves reaches the client', async () => {
  const api = await busyCluster()
  const client = createClient({ host: (await startServer(api)).url })
  expect(await client.moves()).toMatchObject({
    ...PROGRESS,
    waiting: { pins: 3, bytes: 4 },
    limit: 5,
  })
  const streams: AsyncIterable<object>[] = [client.peerRemoval(OTHER), client.peerDrain(OTHER), client.rebalance()]
  for (const stream of streams) expect((await Array.fromAsync(stream))[0]).toMatchObject({ progress: PROGRESS })
  for (const limit of [0, -1, 1.5, 1e15, Number.NaN])
    await expect(client.movesLimit(limit)).rejects.toThrow('parameter bytes-per-second invalid')
})

test('the blockers of a removal, a drain or a rebalance reach the client', async () => {
  const client = createClient({ host: (await startServer(await busyCluster())).url })
  expect(await Array.fromAsync(client.peerRemoval(OTHER))).toMatchObject([
    { stuck: BLOCKED, waitingFor: 'a <quorum>' },
    { lastReplicas: BLOCKED },
  ])
  expect(await Array.fromAsync(client.peerDrain(OTHER))).toMatchObject([{ stuck: BLOCKED }])
  expect(await Array.fromAsync(client.rebalance())).toMatchObject([{ stuck: BLOCKED }])
  expect((await Array.fromAsync(client.adminStates())).map(({ isLeaving }) => isLeaving)).toEqual([true, undefined])
})

test('under-replicated pins do not make a peer unready', async () => {
  const res = await rawRequest((await startServer(await busyCluster())).port, { path: '/health/ready' })
  expect(res.status).toBe(200)
  expect(JSON.parse(res.body)).toMatchObject({ replicas: { under_replicated: 3, unavailable: 1 } })
})

test.each([
  ['under-replicated=true', [CID, LOST]],
  ['unavailable=true', [LOST]],
  ['unavailable=true&under-replicated=true', [LOST]],
  [`under-replicated=true&limit=1&cursor=${CID}`, [LOST]],
])('GET /pins?%s selects by replicas', async (query, cids) => {
  const api = await busyCluster()
  for (const cid of [LOST, HEALTHY]) await api.pin(pinOf(cid))
  api.replicas.set(LOST, { confirmed: 0, required: 2 })
  const { body } = await rawRequest((await startServer(api)).port, { path: `/pins?${query}` })
  const lines = body.trim().split('\n')
  expect(lines.map((line) => JSON.parse(line).cid)).toEqual(cids)
})

test('a pin with its size can be sent back and imported', async () => {
  const { body } = await rawRequest((await startServer(await busyCluster())).port, { path: `/allocations/${CID}` })
  expect(JSON.parse(body).size).toBe(2 ** 50)
  const other = fakeApi()
  const res = await rawRequest((await startServer(other)).port, { method: 'POST', path: `/pins/${CID}`, body })
  expect(res.status).toBe(200)
  const imported = pinReader({ cid: String, peer: String, address: String })(JSON.parse(body))
  for (const pin of [other.pinset.get(CID), imported]) {
    expect(pin).toMatchObject({ name: 'n', metadata: { k: 'v' } })
    expect(pin).not.toHaveProperty('size')
  }
})

test('DELETE /peers/{peer} stops waiting when its client disconnects', async () => {
  const api = fakeApi()
  const { url } = await startServer(api)
  const client = new AbortController()
  const left = Promise.withResolvers<unknown>()
  Object.assign(api, {
    peerRemove: async (_: string, { signal }: { signal: AbortSignal }) => {
      client.abort()
      left.resolve(await once(signal, 'abort'))
    },
  })
  await expect(fetch(`${url}/peers/${OTHER}`, { method: 'DELETE', signal: client.signal })).rejects.toThrow()
  await left.promise
})

test('a timeout in the middle of a stream is reported as one', async () => {
  const api = Object.assign(fakeApi(), {
    async *rebalance({ signal = AbortSignal.abort() } = {}) {
      yield [{ moved: 0, left: 1, peers: [] }]
      await once(signal, 'abort')
    },
  })
  const timeout = new AbortController()
  const timeouts = vi.spyOn(AbortSignal, 'timeout').mockReturnValueOnce(timeout.signal)
  onTestFinished(() => timeouts.mockRestore())
  const client = createClient({ host: (await startServer(api)).url, timeoutMs: 1 })
  const watching = async () => {
    for await (const _ of client.rebalance()) timeout.abort(new DOMException('', 'TimeoutError'))
  }
  await expect(watching()).rejects.toThrow('timeout: the response took too long')
})
