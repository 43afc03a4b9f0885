import { expect, test } from 'vitest'
import { rawRequest } from './raw-request.ts'
import { fakeApi, startServer } from './server-for-test.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'

test('GET /id returns the peer with exactly the same headers as Go', async () => {
  const { port } = await startServer(fakeApi())
  const response = await rawRequest(port, { path: '/id' })
  expect(response.status).toBe(200)
  expect(response.headers.map(([name]) => name).sort()).toEqual(['Content-Length', 'Content-Type', 'Date', 'Vary'])
  expect(JSON.parse(response.body)).toMatchObject({ peername: 'one', error: '' })
})

test('a pin is created, listed and removed', async () => {
  const api = fakeApi()
  const { port } = await startServer(api)
  const made = await rawRequest(port, { method: 'POST', path: `/pins/${CID}?name=a&replication=1` })
  expect(made.status).toBe(200)
  expect(JSON.parse(made.body)).toMatchObject({ cid: CID, name: 'a', replication_factor_min: 1, metadata: {} })
  const listed = await rawRequest(port, { path: '/allocations' })
  expect(listed.trailers).toEqual([['X-Stream-Error', '']])
  expect(JSON.parse(listed.body)).toMatchObject({ cid: CID, metadata: null, origins: [] })
  expect((await rawRequest(port, { method: 'DELETE', path: `/pins/${CID}` })).status).toBe(200)
  expect((await rawRequest(port, { path: '/allocations' })).status).toBe(204)
})
