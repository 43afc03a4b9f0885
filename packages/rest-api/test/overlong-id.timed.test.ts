import { expect, test } from 'vitest'
import { rawRequest } from './raw-request.ts'
import { fakeApi, startServer } from './server-for-test.ts'

test('POST /peers rejects an overlong id without decoding it, which would take half a minute', async () => {
  const api = fakeApi()
  const { port } = await startServer(api)
  const long = '1'.repeat(3_000)
  const body = JSON.stringify({ peer_id: long.repeat(20) })
  const started = performance.now()
  expect((await rawRequest(port, { method: 'POST', path: '/peers', body })).status).toBe(400)
  expect(performance.now() - started).toBeLessThan(5_000)
  expect(api.calls).toEqual([])
})
