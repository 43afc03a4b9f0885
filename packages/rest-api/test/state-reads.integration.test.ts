import { ClusterError, PinType, pinOf, type StateAge } from '@cluster/interface'
import type { Route } from '@cluster/interface/api'
import { CONSISTENT, ROUTES } from '@cluster/interface/api'
import { describe, expect, test } from 'vitest'
import { createClient } from '../src/client/index.ts'
import { type RawResponse, rawRequest } from './raw-request.ts'
import { fakeApi, startServer } from './server-for-test.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const AGE: StateAge = { appliedIndex: 2 ** 40, ageMs: 51_000.4 }
const pathOf = ({ path }: Route): string => path.replace(':namespace', 'ipfs').replace('*', CID).replace(/:\w+/, CID)
const READS = Object.values<Route>(ROUTES).filter(({ query }) => query.includes(CONSISTENT))
const header = ({ headers }: RawResponse, name: string) => headers.find(([key]) => key === name)?.[1]

const setUp = async (age = AGE) => {
  const api = fakeApi()
  await api.pin(pinOf(CID))
  api.calls.length = 0
  api.age = age
  Object.assign(api, { resolveName: async (name: string) => ({ name, cid: CID, addedAt: 1_000, hasVersions: false }) })
  // Make the change feed finite, so that there is a complete response to check.
  api.changes = async function* () {
    yield [{ type: 'replaced', index: 1 }]
  }
  return { api, ...(await startServer(api)) }
}

describe.each(READS.map(pathOf))('GET %s', (path) => {
  test('reports the applied index and the age of the pinset', async () => {
    const { port } = await setUp()
    const response = await rawRequest(port, { path })
    expect(response.status).toBe(200)
    expect(header(response, 'X-Cluster-Applied-Index')).toBe(String(2 ** 40))
    expect(header(response, 'X-Cluster-Age-Ms')).toBe('51000')
  })

  test('is consistent on request', async () => {
    const { api, port } = await setUp()
    await rawRequest(port, { path: `${path}?consistent=false` })
    expect(api.calls).not.toContain('readBarrier')
    api.calls.length = 0
    expect((await rawRequest(port, { path: `${path}?consistent=true` })).status).toBe(200)
    expect(api.calls[0]).toBe('readBarrier')
    api.failNext('readBarrier', new ClusterError('NO_CONSISTENT_READ', { leader: 'x' }))
    const refused = await rawRequest(port, { path: `${path}?consistent=true` })
    expect([refused.status, header(refused, 'X-Cluster-Error')]).toEqual([501, 'NO_CONSISTENT_READ'])
    expect((await rawRequest(port, { path: `${path}?consistent=yes` })).status).toBe(400)
  })
})

test('a consistent response is no older than its request', async () => {
  const { api, port, clock } = await setUp()
  api.readBarrier = async () => {
    api.age = { appliedIndex: 2 ** 41, ageMs: 170 }
    await clock.advance(5)
  }
  const response = await rawRequest(port, { path: `/allocations/${CID}?consistent=true` })
  expect(header(response, 'X-Cluster-Applied-Index')).toBe(String(2 ** 41))
  expect(header(response, 'X-Cluster-Age-Ms')).toBe('5')
})

test('an unknown age is omitted', async () => {
  const { port } = await setUp({ appliedIndex: 0, ageMs: undefined })
  const response = await rawRequest(port, { path: '/allocations' })
  expect([header(response, 'X-Cluster-Applied-Index'), header(response, 'X-Cluster-Age-Ms')]).toEqual(['0', undefined])
})

test('error responses for missing pins also have an age', async () => {
  const { api, port } = await setUp()
  api.pinset.clear()
  for (const [path, status] of [
    [`/allocations/${CID}`, 404],
    ['/allocations', 204],
  ] as const) {
    const response = await rawRequest(port, { path })
    expect(response.status).toBe(status)
    expect(header(response, 'X-Cluster-Age-Ms')).toBe('51000')
  }
})

test('other routes have no age headers', async () => {
  const { port } = await setUp()
  for (const path of ['/id', '/peers', '/version', '/health'])
    expect(header(await rawRequest(port, { path }), 'X-Cluster-Age-Ms')).toBeUndefined()
})

test('the client reports the age, even for errors, and can request consistency', async () => {
  const { api, url } = await setUp()
  const client = createClient({ host: url })
  const ages: StateAge[] = []
  const read = { consistent: true, onAge: (age: StateAge) => void ages.push(age) }
  await Array.fromAsync(client.allocations(PinType.all, read))
  await Array.fromAsync(client.statusAll(0, read))
  await Array.fromAsync(client.statusCids([CID], read))
  await client.status(CID, read)
  await client.explain(CID, read)
  await client.pinDryRun(CID, {}, read)
  await client.pinPathDryRun(`/ipfs/${CID}`, {}, read)
  api.pinset.clear()
  await expect(client.allocation(CID, read)).rejects.toMatchObject({ code: 'PIN_NOT_FOUND' })
  expect(ages).toEqual(Array.from({ length: 8 }, () => ({ appliedIndex: 2 ** 40, ageMs: 0 })))
  expect(api.calls.filter((call) => call === 'readBarrier')).toHaveLength(8)
})
